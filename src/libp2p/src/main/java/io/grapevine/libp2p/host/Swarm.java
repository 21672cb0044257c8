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
 * The connection and stream API that every libp2p stack provides. {@link Host} is this stack's
 * implementation. Implementations are thread-safe.
 */
public interface Swarm extends AutoCloseable {
  default PeerId peerId() {
    return keyPair().peerId();
  }

  KeyPair keyPair();

  /**
   * Returns the announced addresses, with actual ports and without a peer id. Empty until the host
   * has started.
   */
  List<Multiaddr> addresses();

  /** Returns this host's signed peer record, as sent by Identify. */
  SignedEnvelope signedRecord();

  /**
   * Registers a protocol handler and notifies connected peers.
   *
   * @throws IllegalStateException if the protocol is already registered, or there are too many
   *     protocols
   */
  void register(ProtocolBinding binding);

  /**
   * Connects to a peer unless it is already connected. The addresses are stored and tried along
   * with the known ones. They are trusted, so use {@link Host#connectStated}, which rate-limits
   * dials, for addresses learned from other peers.
   *
   * @throws DialException if the connection cannot be established
   */
  void connect(PeerId peer, List<Multiaddr> addresses, Duration timeout) throws IOException;

  /** Stores the addresses of a verified record for {@code life}, unless a newer record is known. */
  void remember(PeerRecord signed, Duration life);

  /**
   * Opens a stream for the first of the protocols that the peer supports, dialling the peer's known
   * addresses if it is not connected. A protocol that the peer advertised through Identify is used
   * without waiting for confirmation; if the peer rejects it, the first read throws.
   *
   * @throws DialException if the stream cannot be opened
   */
  Stream open(PeerId peer, List<String> protocolIds, Duration timeout) throws IOException;

  List<ConnectionSnapshot> connections();

  boolean isConnected(PeerId peer);

  /** How this host reaches other peers, and how they reach it, as far as it knows. */
  default Map<PeerId, Reachability> reachability() {
    return Map.of();
  }

  /**
   * Exempts a peer's connections from trimming until {@link #unprotect} is called with the same
   * tag. Has no effect in a stack that does not trim connections.
   */
  default void protect(PeerId peer, String tag) {}

  /** Removes a protection tag. The peer stays protected while it has other tags. */
  default void unprotect(PeerId peer, String tag) {}

  /**
   * Adds a listener for future events. It is not notified of peers that are already connected. Has
   * no effect in a stack that does not emit these events.
   */
  default void addListener(PeerListener listener) {}

  @Override
  void close();
}
