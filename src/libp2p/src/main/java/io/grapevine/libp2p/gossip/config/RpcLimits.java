package io.grapevine.libp2p.gossip.config;

/**
 * Limits for a single RPC, enforced during decoding. An RPC that exceeds a limit causes its stream
 * to be reset.
 *
 * @param maxRpcBytes the maximum size in bytes of a sent or received RPC. A message that does not
 *     fit cannot be published
 * @param maxMessages the maximum number of messages
 * @param maxSubscriptions the maximum number of subscription entries
 * @param maxControlEntries the maximum number of entries of each control message type
 * @param maxIds the maximum number of message ids of all kinds together
 * @param maxTopicBytes the maximum length of a topic name in bytes
 * @param maxIdBytes the maximum length of a message id in bytes
 */
public record RpcLimits(
    int maxRpcBytes,
    int maxMessages,
    int maxSubscriptions,
    int maxControlEntries,
    int maxIds,
    int maxTopicBytes,
    int maxIdBytes) {

  /**
   * The default limits. They match those of other implementations where these agree, such as 1 MiB
   * per RPC.
   */
  public static final RpcLimits DEFAULT =
      new RpcLimits(1024 * 1024, 4096, 1024, 1024, 5120, 256, 128);
}
