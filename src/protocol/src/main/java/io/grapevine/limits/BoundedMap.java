package io.grapevine.limits;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A size-limited map that evicts its oldest entry when the limit is exceeded. {@code putLast} makes
 * an entry the newest, whereas {@code put} does not reorder an existing entry. Not thread-safe.
 */
public final class BoundedMap<K, V> extends LinkedHashMap<K, V> {
  private final int maxSize;

  public BoundedMap(int maxSize) {
    this.maxSize = maxSize;
  }

  @Override
  protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
    return size() > maxSize;
  }
}
