package io.grapevine.libp2p.gossip;

/** The result of a message's validation. */
public enum Validity {
  /** Signed by its author and accepted; it is forwarded. */
  VALID,
  /** Correctly signed, but dropped without a penalty. */
  IGNORED,
  /** Signed by its author and invalid by the topic's rules; all its senders are penalised. */
  REJECTED,
  /**
   * The signature is invalid. The id is removed from the seen cache, so that the genuine message
   * can still be accepted.
   */
  FORGED
}
