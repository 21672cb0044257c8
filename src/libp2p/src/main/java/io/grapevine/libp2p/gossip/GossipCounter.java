package io.grapevine.libp2p.gossip;

/** What pubsub counts. */
public enum GossipCounter {
  /** A new message went to validation. */
  RECEIVED,
  /** A message was valid; it is delivered and forwarded. */
  ACCEPTED,
  /** A copy of a known message. */
  DUPLICATE,
  /** The topic's reader failed, or this peer has left the topic. */
  IGNORED,
  /** The topic's reader found a message invalid. */
  REJECTED,
  /** The signature of a message was not its author's. */
  FORGED,
  /** A message had no author, sequence number, topic or signature, or several topics. */
  REFUSED,
  /** A message, own or forwarded, was queued for a peer. */
  SENT,
  /** A message on a topic that this peer has not subscribed to. */
  UNKNOWN_TOPIC,
  /** An own message came back after its id was forgotten. */
  OWN_ECHO,
  /** Too many messages were under validation; the message was not marked seen. */
  VALIDATION_FULL,
  /** A sequence number that its author had used or passed. */
  REPLAYED,
  /** An RPC of a peer with a score below the graylist threshold. */
  GRAYLISTED,
  /** A subscription that the filter or the limit per peer did not allow. */
  SUBSCRIPTION_REFUSED,
  /** A GRAFT was refused: unknown topic, back-off, full mesh, or a negative score. */
  GRAFT_REFUSED,
  /** An entry or id of IHAVE, IWANT or IDONTWANT above its limit. */
  CONTROL_EXCESS,
  /** A peer advertised a message and did not send it in time. */
  PROMISE_BROKEN,
  /** A peer was disconnected because it did not read what was sent to it. */
  SLOW_PEER,
  /** The queue of a slow peer was full and lost a message. */
  OUTGOING_QUEUE_FULL,
  /** The router did not keep up with the RPCs received. */
  MAILBOX_FULL,
  /** A frame was no RPC or exceeded a limit; its stream was ended. */
  MALFORMED_RPC,
  /** A reader or its delivery threw an exception. */
  CALLBACK_FAILED
}
