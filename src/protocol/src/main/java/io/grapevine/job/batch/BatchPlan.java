package io.grapevine.job.batch;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a work type for one batch: how its items are grouped, and which further items a
 * result leads to. Items and results are JSON texts.
 *
 * <p>The requester calls the plan, so a worker cannot add an item that the plan would not make. It
 * calls it from several threads, and again after a restart: each method must be deterministic and
 * must not block.
 */
public interface BatchPlan {
  /** The plan of a batch that runs only the submitted items, in order. */
  BatchPlan FIXED = new BatchPlan() {};

  /**
   * The group of an item, such as the server that it needs; empty for none. It becomes the item's
   * concurrency key.
   */
  default String group(String item) {
    return "";
  }

  /** The limits on adding items. The methods below matter only for a batch that may grow. */
  default Growth growth() {
    return Growth.NONE;
  }

  /**
   * The items that follow from a result. The batch adds those whose keys are new to it.
   *
   * @param result untrusted text from a worker
   */
  default List<Further> further(String item, String result) {
    return List.of();
  }

  /**
   * The key that an item turned out to have, if that is another one: for example, the target of a
   * redirect. The batch adds no item for this key any more. If it has one already, the results
   * leave this item out, unless the client has submitted it.
   *
   * @param result untrusted text from a worker
   */
  default Optional<String> alias(String item, String result) {
    return Optional.empty();
  }

  /** The key by which items are deduplicated. */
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
   * @param key the item is left out if it has more than {@value #MAX_KEY_LENGTH} characters
   * @param isDeeper false if it has the depth of the item from which it follows, as the next part
   *     of a list has
   * @param omission see {@link #leftOut}
   */
  record Further(String key, boolean isDeeper, @Nullable String omission) {
    /** The maximum length of a key, in characters. */
    public static final int MAX_KEY_LENGTH = 4_096;

    /**
     * @throws IllegalArgumentException if the omission is not a valid reason for a {@link LeftOut}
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

    /**
     * An item that was found but is not to be added. The batch's progress counts its key under the
     * given reason.
     */
    public static Further leftOut(String key, String reason) {
      return new Further(key, false, reason);
    }
  }

  /**
   * The rules of a batch that grows. Such a batch succeeds if any item does.
   *
   * @param maxItems most items, the submitted ones included; 0 to {@value #MAX_ITEMS}
   * @param maxDepth most steps from a submitted item to a further one
   */
  record Growth(int maxItems, int maxDepth) {
    /** The most jobs below the root of any tree, last steps aside. */
    public static final int MAX_ITEMS = 100_000;

    /** The batch does not grow. */
    public static final Growth NONE = new Growth(0, 0);

    /**
     * @throws IllegalArgumentException if a limit is out of range
     */
    public Growth {
      if (maxItems < 0 || maxItems > MAX_ITEMS || maxDepth < 0) {
        throw new IllegalArgumentException(
            "maxItems must be 0 to %s, and maxDepth at least 0".formatted(MAX_ITEMS));
      }
      maxDepth = Math.min(maxDepth, MAX_ITEMS);
    }

    /** Whether the batch may grow. */
    public boolean isAllowed() {
      return maxItems > 0;
    }
  }
}
