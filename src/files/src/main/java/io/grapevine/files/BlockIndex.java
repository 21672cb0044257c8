package io.grapevine.files;

import io.grapevine.files.DigestTable.DigestKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Where each block of a store is, when it was last used, and how much each account holds. It does
 * not touch the disk. Safe for use by many threads.
 */
final class BlockIndex {
  /**
   * The first value of a table slot: the pack number in the high 32 bits, and the offset in the low
   * 32.
   */
  private static final int PLACE = 0;

  /**
   * The second value of a slot: the last use in epoch seconds, with the length in the low 24 bits.
   */
  private static final int USE = 1;

  private static final int LENGTH_BITS = 24;
  private static final int LENGTH_MASK = (1 << LENGTH_BITS) - 1;

  /**
   * The location and last use of a block.
   *
   * @param offset of the record's header in the pack
   * @param length of the block, without the header
   * @param used the time of the last use, in epoch seconds
   */
  record Place(DigestKey key, Pack pack, int offset, int length, long used) {
    int recordSize() {
      return Pack.HEADER_SIZE + length;
    }
  }

  /** The bytes on the disk and the number of blocks of an account, or of all. */
  record Usage(long bytes, long blocks) {}

  private final DigestTable table = new DigestTable(2);
  private final Map<Integer, Pack> packs = new HashMap<>();
  private final Map<String, Integer> blocksByAccount = new HashMap<>();
  private volatile long epoch;

  /**
   * A counter that changes whenever a block is removed, which invalidates the caches of complete
   * trees.
   */
  long epoch() {
    return epoch;
  }

  synchronized void nextEpoch() {
    epoch++;
  }

  synchronized int count() {
    return table.size();
  }

  synchronized boolean contains(DigestKey key) {
    return table.contains(key);
  }

  /**
   * Finds a block, and advances its last use to the given epoch second. Passing 0 only looks it up.
   */
  synchronized @Nullable Place use(DigestKey key, long second) {
    int slot = table.find(key);
    if (slot < 0) {
      return null;
    }
    long use = table.get(slot, USE);
    table.set(slot, USE, Math.max(use, second << LENGTH_BITS | (use & LENGTH_MASK)));
    return place(slot);
  }

  private Place place(int slot) {
    long place = table.get(slot, PLACE);
    long use = table.get(slot, USE);
    Pack pack = Objects.requireNonNull(packs.get((int) (place >>> Integer.SIZE)));
    return new Place(
        table.key(slot), pack, (int) place, (int) use & LENGTH_MASK, use >>> LENGTH_BITS);
  }

  /** Indexes a block, replacing any earlier copy. It does nothing if the pack has been removed. */
  synchronized void put(Place place) {
    if (!place.pack().equals(packs.get(place.pack().number))) {
      return;
    }
    Place earlier = use(place.key(), place.used());
    if (earlier != null) {
      countBlocks(earlier.pack(), -1);
    }
    int slot = table.add(place.key());
    table.set(slot, PLACE, (long) place.pack().number << Integer.SIZE | place.offset());
    table.set(
        slot, USE, (earlier == null ? place : earlier).used() << LENGTH_BITS | place.length());
    countBlocks(place.pack(), 1);
  }

  /**
   * Removes a block if it is still at this location and was last used before {@code usedBefore}.
   */
  synchronized boolean remove(DigestKey key, Pack pack, int offset, long usedBefore) {
    Place place = use(key, 0);
    if (place == null
        || !place.pack().equals(pack)
        || place.offset() != offset
        || place.used() >= usedBefore) {
      return false;
    }
    table.remove(table.find(key));
    countBlocks(pack, -1);
    epoch++;
    return true;
  }

  private void countBlocks(Pack pack, int change) {
    blocksByAccount.merge(pack.account, change, (old, more) -> old + more == 0 ? null : old + more);
  }

  synchronized void add(Pack pack) {
    packs.put(pack.number, pack);
  }

  /** Removes a pack with all its blocks. */
  synchronized void remove(Pack pack) {
    placesIn(pack).forEach(place -> remove(place.key(), pack, place.offset(), Long.MAX_VALUE));
    packs.remove(pack.number, pack);
  }

  synchronized void clear() {
    table.clear();
    packs.clear();
    blocksByAccount.clear();
    epoch++;
  }

  synchronized Collection<Pack> packs() {
    return List.copyOf(packs.values());
  }

  synchronized List<Place> placesIn(Pack pack) {
    List<Place> places = new ArrayList<>();
    table.forEach(
        slot -> {
          if (table.get(slot, PLACE) >>> Integer.SIZE == pack.number) {
            places.add(place(slot));
          }
        });
    return places;
  }

  synchronized void forEach(Consumer<Place> action) {
    table.forEach(slot -> action.accept(place(slot)));
  }

  /**
   * @param account null for all
   */
  synchronized Usage usage(@Nullable String account) {
    long bytes = 0;
    for (Pack pack : packs.values()) {
      bytes += account == null || pack.account.equals(account) ? pack.size() : 0;
    }
    return new Usage(
        bytes, account == null ? table.size() : blocksByAccount.getOrDefault(account, 0));
  }
}
