package io.grapevine.libp2p.gossip.config;

/**
 * Limits of one RPC, checked while it is decoded. An RPC that exceeds one ends its stream.
 *
 * @param rpcBytesMax bytes of an RPC, in and out. A message that does not fit cannot be published
 * @param messagesMax messages
 * @param subscriptionsMax subscription entries
 * @param controlEntriesMax entries of each kind of control
 * @param idsMax message ids of all kinds together
 * @param topicBytesMax bytes of a topic
 * @param idBytesMax bytes of a message id
 */
public record RpcLimits(
    int rpcBytesMax,
    int messagesMax,
    int subscriptionsMax,
    int controlEntriesMax,
    int idsMax,
    int topicBytesMax,
    int idBytesMax) {

  /** The values of other implementations where they agree, such as 1 MiB for an RPC. */
  public static final RpcLimits DEFAULT =
      new RpcLimits(1024 * 1024, 4096, 1024, 1024, 5120, 256, 128);
}
