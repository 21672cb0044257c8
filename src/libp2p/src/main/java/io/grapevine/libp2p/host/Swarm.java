package io.grapevine.libp2p.host;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Port: connections and streams, as each libp2p stack has them. {@link Host} is the one of this
 * stack. Safe for use by many threads.
 */
public interface Swarm extends AutoCloseable {
  default PeerId peerId() {
    return keyPair().peerId();
  }

  KeyPair keyPair();

  /** The announced addresses, with real ports and without peer id; empty before the start. */
  List<Multiaddr> addresses();

  /** This host's addresses in a record signed by it, as Identify sends it. */
  SignedEnvelope signedRecord();

  /**
   * Serves a protocol from now on. Connected peers are informed.
   *
   * @throws IllegalStateException if it is served already, or too many are
   */
  void register(ProtocolBinding binding);

  /**
   * Connects with a peer unless it is connected. The addresses are kept, and tried together with
   * the known ones. The caller vouches for them. Addresses that other peers have stated belong to
   * {@link Host#connectStated}, which limits the dials.
   *
   * @throws DialException with the reason if it does not succeed
   */
  void connect(PeerId peer, List<Multiaddr> addresses, Duration timeout) throws IOException;

  /** Stores the addresses of a checked record for {@code life}, unless a newer record is known. */
  void remember(PeerRecord signed, Duration life);

  /**
   * Opens a stream for the first of the protocols that the peer speaks; dials the peer's known
   * addresses if it is not connected. A protocol that Identify has named is used without
   * negotiation; if the peer refuses it, the first read throws.
   *
   * @throws DialException with the reason if it does not succeed
   */
  Stream open(PeerId peer, List<String> protocolIds, Duration timeout) throws IOException;

  List<ConnectionSnapshot> connections();

  boolean isConnected(PeerId peer);

  /** How this host reaches other peers, and how they reach it, as far as it knows. */
  default Map<PeerId, Reachability> reachability() {
    return Map.of();
  }

  /**
   * Keeps the connections of a peer when there are too many, until {@link #unprotect} is called
   * with the same tag. A stack that closes none ignores this.
   */
  default void protect(PeerId peer, String tag) {}

  /** Removes a tag of a peer. The peer stays protected while it has other tags. */
  default void unprotect(PeerId peer, String tag) {}

  /**
   * Adds a listener for future events; peers that are connected already are not reported to it. A
   * stack without such events ignores this.
   */
  default void addListener(PeerListener listener) {}

  @Override
  void close();
}
