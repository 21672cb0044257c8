package io.grapevine.libp2p.gossip.config;

import java.util.function.Predicate;

/**
 * The settings of a router and of the threads and queues around it.
 *
 * @param topicFilter selects the topics for which other peers' subscriptions are tracked, in
 *     addition to this peer's own topics. It must accept every topic to which this peer publishes
 *     without subscribing. It is called on the router's thread, so it must be fast and free of side
 *     effects
 */
public record GossipConfig(
    MeshSizes mesh,
    GossipTimes times,
    GossipLimits limits,
    RpcLimits rpc,
    QueueLimits queues,
    ScoreConfig score,
    Predicate<String> topicFilter) {

  /** The default settings, whose topic filter accepts all topics. */
  public static final GossipConfig DEFAULT =
      new GossipConfig(
          MeshSizes.DEFAULT,
          GossipTimes.DEFAULT,
          GossipLimits.DEFAULT,
          RpcLimits.DEFAULT,
          QueueLimits.DEFAULT,
          ScoreConfig.DEFAULT,
          topic -> true);

  /** Returns a copy with the given mesh sizes. */
  public GossipConfig withMesh(MeshSizes sizes) {
    return new GossipConfig(sizes, times, limits, rpc, queues, score, topicFilter);
  }

  /** Returns a copy with the given topic filter. */
  public GossipConfig withTopicFilter(Predicate<String> filter) {
    return new GossipConfig(mesh, times, limits, rpc, queues, score, filter);
  }
}
