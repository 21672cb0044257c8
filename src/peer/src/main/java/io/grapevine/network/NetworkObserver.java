package io.grapevine.network;

import io.grapevine.libp2p.host.HostObserver;
import io.grapevine.libp2p.pubsub.PubSubObserver;

/**
 * Counts events of the network, from the libp2p stack to the messages between peers. Called from
 * any thread; must not block.
 */
public interface NetworkObserver extends HostObserver, PubSubObserver {
  /** Counts nothing. */
  NetworkObserver NONE = new NetworkObserver() {};

  /** A malformed message ended a stream of this protocol. */
  default void streamMalformed(String protocol) {}

  /** So many messages left in one frame of a work stream, with so many receipts in one envelope. */
  default void workFrameSent(int messages, int receipts) {}

  /** A piece of a blob was sent to another peer, or has come from one. */
  default void fileBytesMoved(int bytes, boolean outbound) {}

  /** Outcomes were read from the ledger of another peer, known ones included. */
  default void outcomesFetched(int outcomes) {}

  /** A dial of discovery ended. */
  default void peerDialled(boolean reached) {}

  /**
   * A bid or refusal could not be sent, or a bid came from a peer that is not an allowed worker.
   */
  default void bidDropped() {}
}
