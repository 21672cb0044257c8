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
 * Multicast DNS on every link of this machine (libp2p specification "mDNS", revision 2): announces
 * this peer under a random name as {@code _p2p._udp.local} and reports the peers that others
 * announce. A peer is reported again whenever its announcement is refreshed.
 */
final class Mdns implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Mdns.class);

  static final String SERVICE = "_p2p._udp.local.";

  /** Most links used at a time: each costs threads. */
  private static final int MAX_LINKS = 8;

  private final PeerId self;
  private final Supplier<List<Multiaddr>> addresses;
  private final Supplier<Set<InetAddress>> links;
  private final Consumer<DialCandidate> found;
  private final String name;
  private final Map<InetAddress, Responder> responders = new LinkedHashMap<>();

  /**
   * What runs on a link.
   *
   * @param own the addresses that it announces
   */
  private record Responder(JmDNS service, List<Multiaddr> own) {}

  /**
   * @param links addresses of this machine, one for each link to use
   * @param found a callback that receives each announced peer, on threads of this class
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

  /** Not the peer id: a future one may be too long for a DNS label. */
  static String randomName(RandomGenerator random) {
    return "%016x%016x".formatted(random.nextLong(), random.nextLong());
  }

  /** One IPv4 address of each interface on which other machines may be found. */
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
      return false; // The interface disappeared meanwhile.
    }
  }

  /** Follows changes of the network interfaces and own addresses; may block for seconds. */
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

  /** Says goodbye to the network; may block for seconds. */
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
          "Multicast DNS failed on {}. Peers on that network are not found: {}",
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
        LOG.debug("mDNS on {} did not end well", link.getHostAddress(), e);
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
      // Only the name is sure to be there; the record may come later, through serviceResolved.
      event.getDNS().requestServiceInfo(event.getType(), event.getName());
      report(event);
    }

    @Override
    public void serviceRemoved(ServiceEvent event) {
      // A goodbye can be forged; whether a peer is gone shows on its connection.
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
