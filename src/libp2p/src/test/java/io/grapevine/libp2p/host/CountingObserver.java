package io.grapevine.libp2p.host;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Counts what a host reports. */
final class CountingObserver implements HostObserver {
  private final Map<HostRefusal, Integer> refusals = new ConcurrentHashMap<>();

  int refusals(HostRefusal reason) {
    return refusals.getOrDefault(reason, 0);
  }

  @Override
  public void refused(HostRefusal reason) {
    refusals.merge(reason, 1, Integer::sum);
  }
}
