package io.grapevine.job.batch;

import io.grapevine.job.BatchItem;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a work type says about the items of one batch: which of them take turns, and which further
 * items follow from a result. Items and results are JSON texts.
 *
 * <p>The requester calls the plan, so a worker cannot add an item that the plan would not make. It
 * calls it from several threads, and again after a restart: each method must return at once, and
 * the same for the same arguments.
 */
public interface BatchPlan {
  /** The batch has the items that were submitted, in their order. */
  BatchPlan FIXED = new BatchPlan() {};

  /**
   * The group of an item, such as the server that it needs; empty for none. Groups take turns. If
   * an item has to pause, the others of its group wait with it.
   */
  default String group(String item) {
    return "";
  }

  /** Whether a submitted item needs a share for itself, however short the other items are. */
  default boolean isAlone(String item) {
    return false;
  }

  /**
   * The only worker that may have a submitted item; empty for any. Such an item gets a share for
   * itself, and waits for that worker until the batch is cancelled or expires.
   */
  default Optional<PeerId> worker(String item) {
    return Optional.empty();
  }

  /** How far the batch may grow. The methods below matter only if it may. */
  default Growth growth() {
    return Growth.NONE;
  }

  /**
   * The items that follow from a result. The batch adds those whose keys are new to it.
   *
   * @param result as a worker sent it, so it may be anything
   */
  default List<Further> further(String item, String result) {
    return List.of();
  }

  /**
   * The key that an item turned out to have, if that is another one: for example, the target of a
   * redirect. The batch adds no item for this key any more. Of several items with the same key, the
   * client gets only the first line, and the lines of submitted items.
   *
   * @param result as a worker sent it, so it may be anything
   */
  default Optional<String> alias(String item, String result) {
    return Optional.empty();
  }

  /** What identifies an item. The keys of a batch have at most 16 Mi characters together. */
  default String key(String item) {
    return item;
  }

  /** The item with this key: the inverse of {@link #key}. */
  default String item(String key) {
    return key;
  }

  /**
   * An item that follows from a result.
   *
   * @param key the item is left out if it has more than {@value #KEY_LENGTH_MAX} characters
   * @param isDeeper false if it has the depth of the item from which it follows, as the next part
   *     of a list has
   * @param omission see {@link #leftOut}
   */
  record Further(String key, boolean isDeeper, @Nullable String omission) {
    /** Longest key. */
    public static final int KEY_LENGTH_MAX = 65_536;

    /**
     * @throws IllegalArgumentException if the omission is no reason of a {@link LeftOut}
     */
    public Further {
      if (omission != null) {
        LeftOut.checkReason(omission);
      }
    }

    /** An item to add. */
    public Further(String key, boolean isDeeper) {
      this(key, isDeeper, null);
    }

    /** Something that the batch lacks. Its progress counts the key under this reason. */
    public static Further leftOut(String key, String reason) {
      return new Further(key, false, reason);
    }
  }

  /**
   * The rules of a batch that grows.
   *
   * @param itemsMax most items, the submitted ones included; 0 to {@value #ITEMS_MAX}
   * @param depthMax most steps from a submitted item to a further one
   * @param keyName the member that has the key in the line of an item that failed
   * @param isBestEffort whether the batch succeeds if any item does
   */
  record Growth(int itemsMax, int depthMax, String keyName, boolean isBestEffort) {
    /** A batch has more numbers than this, because a restart can leave some without an item. */
    public static final int ITEMS_MAX = BatchItem.NUMBER_MAX / 4;

    /** The batch does not grow. */
    public static final Growth NONE = new Growth(0, 0);

    /**
     * @throws IllegalArgumentException if a limit is out of range
     */
    public Growth {
      if (itemsMax < 0 || itemsMax > ITEMS_MAX || depthMax < 0) {
        throw new IllegalArgumentException(
            "itemsMax must be 0 to %d, and depthMax at least 0".formatted(ITEMS_MAX));
      }
      depthMax = Math.min(depthMax, ITEMS_MAX);
    }

    /** The batch fails if an item fails. The line of that item has its {@code key}. */
    public Growth(int itemsMax, int depthMax) {
      this(itemsMax, depthMax, "key", false);
    }

    /** Whether the batch may grow. */
    public boolean isAllowed() {
      return itemsMax > 0;
    }
  }
}
