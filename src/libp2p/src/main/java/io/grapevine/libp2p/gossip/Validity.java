package io.grapevine.libp2p.gossip;

/** The result of a message's validation. */
public enum Validity {
  /** Signed by its author and accepted; it is forwarded. */
  VALID,
  /** Signed by its author and not wanted; no penalty. */
  IGNORED,
  /** Signed by its author and invalid by the topic's rules; all its senders are penalised. */
  REJECTED,
  /** Not signed by its author; the id is free again for the real message. */
  FORGED
}
