package io.grapevine.network;

import io.grapevine.libp2p.host.HostObserver;
import io.grapevine.libp2p.pubsub.PubSubObserver;

/**
 * Receives network events for metrics, from both the libp2p stack and the job protocols. Methods
 * are called from any thread and must not block.
 */
public interface NetworkObserver extends HostObserver, PubSubObserver {
  /** An observer that ignores all events. */
  NetworkObserver NONE = new NetworkObserver() {};

  /** Called when a malformed message terminates a stream of the given protocol. */
  default void streamMalformed(String protocol) {}

  /** Called for each frame sent on a work stream, with its number of messages and receipts. */
  default void workFrameSent(int messages, int receipts) {}

  /** Called when a chunk of a blob is sent to or received from another peer. */
  default void fileBytesMoved(int bytes, boolean outbound) {}

  /** Called with the number of outcomes read from another peer's ledger, including duplicates. */
  default void outcomesFetched(int outcomes) {}

  /** Called when a dial started by peer discovery succeeds or fails. */
  default void peerDialled(boolean reached) {}

  /** Called when a bid or refusal cannot be sent. */
  default void bidDropped() {}
}
