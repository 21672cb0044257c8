package io.grapevine.files;

import io.grapevine.job.data.Digest;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntConsumer;

/**
 * A hash table from digests to a fixed number of longs, in one array, with linear probing. A
 * million entries with two values take 64 MB, where a {@code HashMap} would take 250 MB.
 *
 * <p>A key is the first 127 bits of a digest. Matching the key of another block would take a
 * second-preimage attack, which is infeasible. Slots are chosen with a random seed, so that a peer
 * cannot craft blocks that all collide (hash flooding). The number of a slot is valid until the
 * next insertion or removal. Not thread-safe.
 */
final class DigestTable {
  private static final int KEY_LONGS = 2;
  private static final int SLOTS_MIN = 16;

  /** A truncated digest. Its lowest bit is always set, so that zero can mark a free slot. */
  record DigestKey(long high, long low) {
    DigestKey {
      low |= 1;
    }

    static DigestKey of(Digest digest) {
      return new DigestKey(half(digest.hex(), 0), half(digest.hex(), 16));
    }

    /**
     * Parses 16 hex digits. A digest is always valid lower-case hex, so this skips HexFormat's
     * checks.
     */
    private static long half(String hex, int from) {
      long value = 0;
      for (int at = from; at < from + 16; at++) {
        char digit = hex.charAt(at);
        value = value << 4 | ((digit & 0xf) + 9 * (digit >> 6));
      }
      return value;
    }
  }

  private final long seed = ThreadLocalRandom.current().nextLong() | 1;
  private final int width;
  private long[] slots;
  private int mask = SLOTS_MIN - 1;
  private int size;

  /**
   * @param values longs for each key; none makes the table a set
   */
  DigestTable(int values) {
    width = KEY_LONGS + values;
    slots = new long[SLOTS_MIN * width];
  }

  int size() {
    return size;
  }

  /** The slot of a key, or -1. */
  int find(DigestKey key) {
    int slot = probe(key.high(), key.low());
    return isFree(slot) ? -1 : slot;
  }

  boolean contains(DigestKey key) {
    return find(key) >= 0;
  }

  /** Adds a key if it is missing, and returns its slot. */
  int add(DigestKey key) {
    if (size >= mask - mask / 4) {
      grow();
    }
    int slot = probe(key.high(), key.low());
    if (isFree(slot)) {
      slots[slot * width] = key.high();
      slots[slot * width + 1] = key.low();
      size++;
    }
    return slot;
  }

  DigestKey key(int slot) {
    return new DigestKey(slots[slot * width], slots[slot * width + 1]);
  }

  long get(int slot, int value) {
    return slots[slot * width + KEY_LONGS + value];
  }

  void set(int slot, int value, long to) {
    slots[slot * width + KEY_LONGS + value] = to;
  }

  /** Removes an entry by backward-shift deletion (Knuth's algorithm 6.4 R). */
  void remove(int slot) {
    int gap = slot;
    for (int next = (gap + 1) & mask; !isFree(next); next = (next + 1) & mask) {
      int home = home(slots[next * width], slots[next * width + 1]);
      if (((next - home) & mask) >= ((next - gap) & mask)) {
        System.arraycopy(slots, next * width, slots, gap * width, width);
        gap = next;
      }
    }
    slots[gap * width + 1] = 0;
    size--;
  }

  /** Visits the slots that are in use. The action must neither add nor remove. */
  void forEach(IntConsumer action) {
    for (int slot = 0; slot <= mask; slot++) {
      if (!isFree(slot)) {
        action.accept(slot);
      }
    }
  }

  void clear() {
    slots = new long[SLOTS_MIN * width];
    mask = SLOTS_MIN - 1;
    size = 0;
  }

  private boolean isFree(int slot) {
    return slots[slot * width + 1] == 0;
  }

  private int home(long high, long low) {
    return (int) (((high ^ (low * seed)) * seed) >>> Integer.SIZE) & mask;
  }

  /** The slot that has a key, or the free one where it belongs. */
  private int probe(long high, long low) {
    int slot = home(high, low);
    while (!isFree(slot) && (slots[slot * width] != high || slots[slot * width + 1] != low)) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private void grow() {
    long[] old = slots;
    slots = new long[2 * old.length];
    mask = 2 * mask + 1;
    for (int at = 0; at < old.length; at += width) {
      if (old[at + 1] != 0) {
        System.arraycopy(old, at, slots, probe(old[at], old[at + 1]) * width, width);
      }
    }
  }
}
