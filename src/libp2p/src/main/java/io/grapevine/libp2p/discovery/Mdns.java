package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import javax.jmdns.JmDNS;
import javax.jmdns.ServiceEvent;
import javax.jmdns.ServiceInfo;
import javax.jmdns.ServiceListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Multicast DNS on all of this machine's network interfaces (libp2p specification "mDNS", revision
 * 2): announces this peer under a random name as {@code _p2p._udp.local} and reports the peers that
 * others announce. A peer is reported again whenever its announcement is refreshed.
 */
final class Mdns implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Mdns.class);

  static final String SERVICE = "_p2p._udp.local.";

  /** Maximum number of network interfaces used, since each one needs its own threads. */
  private static final int MAX_LINKS = 8;

  private final PeerId self;
  private final Supplier<List<Multiaddr>> addresses;
  private final Supplier<Set<InetAddress>> links;
  private final Consumer<DialCandidate> found;
  private final String name;
  private final Map<InetAddress, Responder> responders = new LinkedHashMap<>();

  /**
   * The JmDNS instance of one network interface.
   *
   * @param own the addresses that it announces
   */
  private record Responder(JmDNS service, List<Multiaddr> own) {}

  /**
   * @param links one local address for each network interface to use
   * @param found a callback that receives each announced peer, on one of this class's threads
   */
  Mdns(
      PeerId self,
      Supplier<List<Multiaddr>> addresses,
      Supplier<Set<InetAddress>> links,
      Consumer<DialCandidate> found,
      RandomGenerator random) {
    this.self = self;
    this.addresses = addresses;
    this.links = links;
    this.found = found;
    this.name = randomName(random);
  }

  /**
   * Generates a random instance name. The peer id is not used, because future id formats may be too
   * long for a DNS label.
   */
  static String randomName(RandomGenerator random) {
    return "%016x%016x".formatted(random.nextLong(), random.nextLong());
  }

  /** Returns one IPv4 address for each interface on which other machines can be discovered. */
  static Set<InetAddress> multicastLinks() {
    Set<InetAddress> addresses = new LinkedHashSet<>();
    try {
      NetworkInterface.networkInterfaces()
          .filter(Mdns::isShared)
          .flatMap(link -> link.inetAddresses().filter(Inet4Address.class::isInstance).limit(1))
          .limit(MAX_LINKS)
          .forEach(addresses::add);
    } catch (SocketException e) {
      LOG.debug("the network interfaces cannot be listed", e);
    }
    return addresses;
  }

  private static boolean isShared(NetworkInterface link) {
    try {
      return link.isUp()
          && link.supportsMulticast()
          && !link.isLoopback()
          && !link.isPointToPoint();
    } catch (SocketException e) {
      return false; // The interface disappeared in the meantime.
    }
  }

  /**
   * Starts and stops responders to match the current interfaces and listen addresses. May block for
   * seconds.
   */
  synchronized void refresh() {
    Set<InetAddress> wanted = links.get();
    Map.copyOf(responders)
        .forEach(
            (link, responder) -> {
              if (!wanted.contains(link) || !responder.own().equals(own(link))) {
                stop(link);
              }
            });
    for (InetAddress link : wanted) {
      if (!responders.containsKey(link)) {
        start(link);
      }
    }
  }

  /** Stops all responders, which send mDNS goodbye packets. May block for seconds. */
  @Override
  public synchronized void close() {
    List.copyOf(responders.keySet()).forEach(this::stop);
  }

  private List<Multiaddr> own(InetAddress link) {
    return MdnsRecord.reachable(addresses.get(), link, self);
  }

  private void start(InetAddress link) {
    List<Multiaddr> own = own(link);
    try {
      JmDNS responder = JmDNS.create(link, name);
      responders.put(link, new Responder(responder, own));
      responder.addServiceListener(SERVICE, new Listener(link));
      if (!own.isEmpty()) {
        int port = own.getFirst().tcpPort().orElseThrow();
        responder.registerService(
            ServiceInfo.create(SERVICE, name, port, 0, 0, MdnsRecord.encode(own)));
      }
      LOG.debug("mDNS on {} announces {}", link.getHostAddress(), own);
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn(
          "Multicast DNS failed on {}. Peers on that network will not be discovered: {}",
          link.getHostAddress(),
          e.toString());
    }
  }

  private void stop(InetAddress link) {
    Responder responder = responders.remove(link);
    if (responder != null) {
      try {
        responder.service().close();
      } catch (IOException e) {
        LOG.debug("mDNS on {} did not shut down cleanly", link.getHostAddress(), e);
      }
    }
  }

  /** Receives the announcements on one link. */
  private final class Listener implements ServiceListener {
    private final InetAddress link;

    Listener(InetAddress link) {
      this.link = link;
    }

    @Override
    public void serviceAdded(ServiceEvent event) {
      // Only the name is guaranteed at this point. The TXT record may arrive later, in
      // serviceResolved.
      event.getDNS().requestServiceInfo(event.getType(), event.getName());
      report(event);
    }

    @Override
    public void serviceRemoved(ServiceEvent event) {
      // Ignored, because a goodbye packet can be forged. The connection shows whether a peer has
      // left.
    }

    @Override
    public void serviceResolved(ServiceEvent event) {
      report(event);
    }

    private void report(ServiceEvent event) {
      ServiceInfo announcement = event.getInfo();
      if (announcement != null && !event.getName().equals(name)) {
        MdnsRecord.candidates(announcement.getTextBytes(), link).forEach(found);
      }
    }
  }
}
