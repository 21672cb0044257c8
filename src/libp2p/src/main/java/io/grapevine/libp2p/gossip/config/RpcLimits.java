package io.grapevine.libp2p.gossip.config;

/**
 * Limits of one RPC, checked while it is decoded. An RPC that exceeds one ends its stream.
 *
 * @param maxRpcBytes the maximum number of bytes of an RPC, in and out. A message that does not fit
 *     cannot be published
 * @param maxMessages the maximum number of messages
 * @param maxSubscriptions the maximum number of subscription entries
 * @param maxControlEntries the maximum number of entries of each kind of control
 * @param maxIds the maximum number of message ids of all kinds together
 * @param maxTopicBytes the maximum number of bytes of a topic
 * @param maxIdBytes the maximum number of bytes of a message id
 */
public record RpcLimits(
    int maxRpcBytes,
    int maxMessages,
    int maxSubscriptions,
    int maxControlEntries,
    int maxIds,
    int maxTopicBytes,
    int maxIdBytes) {

  /** The values of other implementations where they agree, such as 1 MiB for an RPC. */
  public static final RpcLimits DEFAULT =
      new RpcLimits(1024 * 1024, 4096, 1024, 1024, 5120, 256, 128);
}
