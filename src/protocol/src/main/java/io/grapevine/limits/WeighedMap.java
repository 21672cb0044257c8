package io.grapevine.limits;

import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.ToLongFunction;

/**
 * Like {@link BoundedMap}, for values whose size varies. It evicts its oldest entries while it
 * exceeds either a number of entries or a number of bytes. Not thread-safe.
 */
public final class WeighedMap<K, V> {
  private final SequencedMap<K, V> entries = new LinkedHashMap<>();
  private final int maxSize;
  private final long maxBytes;
  private final ToLongFunction<V> weigher;
  private long bytes;

  /**
   * @param weigher estimates the heap size of a value, and must always give it the same one
   */
  public WeighedMap(int maxSize, long maxBytes, ToLongFunction<V> weigher) {
    this.maxSize = maxSize;
    this.maxBytes = maxBytes;
    this.weigher = weigher;
  }

  public Optional<V> get(K key) {
    return Optional.ofNullable(entries.get(key));
  }

  /** Adds the newest entry, or replaces the value of an existing one in its place. */
  public void put(K key, V value) {
    V replaced = entries.put(key, value);
    bytes += weigher.applyAsLong(value) - (replaced == null ? 0 : weigher.applyAsLong(replaced));
    while (entries.size() > maxSize || bytes > maxBytes) {
      remove(entries.firstEntry().getKey());
    }
  }

  public void remove(K key) {
    V removed = entries.remove(key);
    bytes -= removed == null ? 0 : weigher.applyAsLong(removed);
  }

  public void clear() {
    entries.clear();
    bytes = 0;
  }
}
