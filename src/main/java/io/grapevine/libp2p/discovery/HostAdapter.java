package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.host.PeerStore;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** A real host as discovery uses it. */
record HostAdapter(Host host, LinkedHashSet<PeerId> configured) implements LocalPeer {
  /** Most known peers returned at a time; the most recently updated come first. */
  private static final int KNOWN_MAX = 128;

  /** Most configured peers whose connections are protected. */
  private static final int PROTECTED_MAX = 64;

  private static final String TAG = "bootstrap";

  HostAdapter(Host host) {
    this(host, new LinkedHashSet<>());
  }

  @Override
  public PeerId id() {
    return host.peerId();
  }

  @Override
  public List<Multiaddr> addresses() {
    return host.addresses();
  }

  @Override
  public Connected connected() {
    Set<Multiaddr> places = new HashSet<>(host.addresses());
    for (ConnectionSnapshot connection : host.connections()) {
      Optional<InetAddress> from = connection.address().ip();
      host.peerStore().addresses(connection.peer()).stream()
          .filter(claimed -> from.isPresent() && claimed.ip().equals(from))
          .forEach(places::add);
    }
    return new Connected(host.peerId(), host.connectedPeers(), places);
  }

  /**
   * Peers that were identified once and are not connected now, while their addresses live. Own
   * addresses are left out: a peer in a container states a loopback address, for instance, at which
   * another peer would answer.
   */
  @Override
  public List<DialCandidate> known() {
    PeerStore store = host.peerStore();
    Set<Multiaddr> own = Set.copyOf(host.addresses());
    return store.peers().reversed().stream()
        .filter(peer -> !store.protocols(peer).isEmpty() && !host.isConnected(peer))
        .map(
            peer ->
                DialCandidate.ofPeer(
                    peer,
                    store.addresses(peer).stream().filter(place -> !own.contains(place)).toList(),
                    Source.KNOWN))
        .filter(candidate -> !candidate.addresses().isEmpty())
        .limit(KNOWN_MAX)
        .toList();
  }

  @Override
  public PeerId dial(DialCandidate candidate, Duration limit) throws IOException {
    PeerId answered =
        switch (candidate.target()) {
          case Target.ToAddress(Multiaddr address) -> connect(address, limit);
          case Target.ToPeer(PeerId peer) -> {
            if (candidate.source() == Source.KNOWN) {
              host.connectStated(peer, candidate.addresses(), limit);
            } else {
              // A peer that announces an address on the local network could connect there itself.
              host.connect(peer, candidate.addresses(), limit);
            }
            yield peer;
          }
        };
    if (candidate.source() == Source.BOOTSTRAP) {
      protect(answered);
    }
    return answered;
  }

  private PeerId connect(Multiaddr address, Duration limit) throws IOException {
    try {
      return host.connect(address, limit);
    } catch (DialException refused) {
      if (refused.reason() == DialException.Reason.SELF) {
        return host.peerId();
      }
      throw refused;
    }
  }

  /** Keeps the connections of the latest configured peers when there are too many. */
  private synchronized void protect(PeerId peer) {
    configured.addLast(peer);
    host.protect(peer, TAG);
    if (configured.size() > PROTECTED_MAX) {
      host.unprotect(configured.removeFirst(), TAG);
    }
  }

  @Override
  public void onDisconnected(Consumer<PeerId> listener) {
    host.addListener(
        new PeerListener() {
          @Override
          public void peerDisconnected(PeerId peer) {
            listener.accept(peer);
          }
        });
  }
}
