package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.GossipCounter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Keeps all counts. */
final class CountingObserver implements PubSubObserver {

  private final Map<GossipCounter, Integer> counts = new ConcurrentHashMap<>();
  private final Map<String, Integer> meshSizes = new ConcurrentHashMap<>();

  int count(GossipCounter counter) {
    return counts.getOrDefault(counter, 0);
  }

  int meshSize(String topic) {
    return meshSizes.getOrDefault(topic, 0);
  }

  @Override
  public void count(GossipCounter counter, String topic, int times) {
    counts.merge(counter, times, Integer::sum);
  }

  @Override
  public void meshSize(String topic, int size) {
    meshSizes.put(topic, size);
  }
}
