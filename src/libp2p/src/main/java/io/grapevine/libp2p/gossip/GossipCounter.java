package io.grapevine.libp2p.gossip;

/** The events that pubsub counts. */
public enum GossipCounter {
  /** A new message was submitted for validation. */
  RECEIVED,
  /** A message was valid; it is delivered and forwarded. */
  ACCEPTED,
  /** A copy of a known message. */
  DUPLICATE,
  /** The topic's reader failed, or this peer has left the topic. */
  IGNORED,
  /** The topic's reader found a message invalid. */
  REJECTED,
  /** A message had an invalid signature. */
  FORGED,
  /** A message had no author, sequence number, topic or signature, or several topics. */
  REFUSED,
  /** A published or forwarded message was queued for a peer. */
  SENT,
  /** A message on a topic that this peer has not subscribed to. */
  UNKNOWN_TOPIC,
  /** A message that this peer published was received back after its id left the seen cache. */
  OWN_ECHO,
  /** Too many messages were under validation; the message was not marked seen. */
  VALIDATION_FULL,
  /** A message was rejected as a replay because its sequence number is too old. */
  REPLAYED,
  /** An RPC was ignored because the sender's score is below the graylist threshold. */
  GRAYLISTED,
  /** A subscription was rejected by the topic filter or the per-peer limit. */
  SUBSCRIPTION_REFUSED,
  /** A GRAFT was refused: unknown topic, backoff, full mesh, or a negative score. */
  GRAFT_REFUSED,
  /** An IHAVE, IWANT or IDONTWANT entry or id exceeded its limit. */
  CONTROL_EXCESS,
  /** A peer advertised a message and did not send it in time. */
  PROMISE_BROKEN,
  /** A peer was disconnected because it did not read what was sent to it. */
  SLOW_PEER,
  /** A message was dropped because a slow peer's queue was full. */
  OUTGOING_QUEUE_FULL,
  /** A received RPC was dropped because the router's mailbox was full. */
  MAILBOX_FULL,
  /** A frame was not a valid RPC or exceeded a limit, so its stream was reset. */
  MALFORMED_RPC,
  /** A topic reader or its delivery action threw an exception. */
  CALLBACK_FAILED
}
