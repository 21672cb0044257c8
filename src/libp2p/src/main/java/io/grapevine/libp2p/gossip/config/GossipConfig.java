package io.grapevine.libp2p.gossip.config;

import java.util.function.Predicate;

/**
 * The settings of a router and of the threads and queues around it.
 *
 * @param topicFilter which topics of other peers are remembered, besides those that this peer has
 *     subscribed to. A peer that publishes without subscribing needs its topics here. Called on the
 *     router's thread: must be quick and pure
 */
public record GossipConfig(
    MeshSizes mesh,
    GossipTimes times,
    GossipLimits limits,
    RpcLimits rpc,
    QueueLimits queues,
    ScoreConfig score,
    Predicate<String> topicFilter) {

  /** Remembers any topic, within the limit per peer. */
  public static final GossipConfig DEFAULT =
      new GossipConfig(
          MeshSizes.DEFAULT,
          GossipTimes.DEFAULT,
          GossipLimits.DEFAULT,
          RpcLimits.DEFAULT,
          QueueLimits.DEFAULT,
          ScoreConfig.DEFAULT,
          topic -> true);

  /** The same settings with another size of the meshes. */
  public GossipConfig withMesh(MeshSizes sizes) {
    return new GossipConfig(sizes, times, limits, rpc, queues, score, topicFilter);
  }

  /** The same settings with another filter of topics. */
  public GossipConfig withTopicFilter(Predicate<String> filter) {
    return new GossipConfig(mesh, times, limits, rpc, queues, score, filter);
  }
}
