package io.grapevine.libp2p.gossip;

/** An entry of an RPC's message list: a well-formed message or a refused one. */
public sealed interface DecodedMessage permits GossipMessage, DecodedMessage.Refused {

  /**
   * A message that breaks a rule of StrictSign: the author, sequence number, topic or signature is
   * missing or malformed, the key is too long, or a field occurs twice.
   *
   * @param topic the topic of the message, or empty if it has none or several
   */
  record Refused(String topic) implements DecodedMessage {}
}
