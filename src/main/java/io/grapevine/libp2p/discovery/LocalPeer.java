package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The host for which peers are discovered. */
interface LocalPeer {
  PeerId id();

  /** The announced addresses, without peer id. */
  List<Multiaddr> addresses();

  Connected connected();

  /**
   * The connections of the host at one moment.
   *
   * @param self the host itself
   * @param places addresses that need no dial, because it is known which peer listens there: the
   *     host itself, or a connected peer that states the address and connects from its IP address
   */
  record Connected(PeerId self, Set<PeerId> peers, Set<Multiaddr> places) {}

  /** Peers that were connected before and may be dialled again. */
  List<DialCandidate> known();

  /** Dials a candidate, no longer than the limit; returns the peer that answered. */
  PeerId dial(DialCandidate candidate, Duration limit) throws IOException;

  /** Adds a listener for peers whose last connection has ended. */
  void onDisconnected(Consumer<PeerId> listener);
}
