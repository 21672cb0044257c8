package io.grapevine.scheduler.batch;

import io.grapevine.job.BatchItem;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.ItemResult;
import io.grapevine.job.JobSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The state of each item of a batch. Decides which results are final, and which items need another
 * attempt. The same shares in the same order give the same results again, so that clients can read
 * them from the journal.
 */
public final class ItemTally {
  private static final Failure LEFT_OUT =
      Failure.transientFailure(
          FailureCode.WORK_FAILED, "the worker returned no result for this item");

  private final BitSet settled = new BitSet();
  private int[] attempts = new int[0];
  private int highest;
  private int unused;
  private final int attemptsMax;
  private int succeeded;
  private int failed;
  private boolean isAnyFailedForGood;

  /**
   * @param items number of the last item so far
   */
  public ItemTally(JobSpec batch, int items) {
    grow(items);
    attemptsMax = batch.options().delivery() == Delivery.AT_MOST_ONCE ? 1 : batch.maxAttempts();
  }

  /** Adds the items up to this number, unless they are there. */
  public void grow(int items) {
    highest = Math.max(highest, items);
    if (attempts.length <= highest) {
      attempts = Arrays.copyOf(attempts, highest + highest / 2 + 1);
    }
  }

  /** No item has this number. */
  public void skip(int number) {
    grow(number);
    settled.set(number);
    unused++;
  }

  /** The number of items. */
  public int items() {
    return highest - unused;
  }

  /**
   * Counts the results of a share. A share without any result counts as an attempt, so that items
   * cannot circulate for ever, unless an item has to wait.
   *
   * @return the final results
   */
  public List<ItemResult> delivered(Collection<BatchItem> share, Collection<ItemResult> lines) {
    Map<Integer, ItemResult> byItem = new LinkedHashMap<>();
    lines.forEach(line -> byItem.putIfAbsent(line.item(), line));
    boolean idle =
        byItem.values().stream()
            .allMatch(
                line -> line.kind() == ItemResult.Kind.DEFERRED && line.retryAfter().isZero());
    List<ItemResult> last = new ArrayList<>();
    for (BatchItem item : share) {
      ItemResult line = byItem.get(item.number());
      if (line == null || (idle && line.kind() == ItemResult.Kind.DEFERRED)) {
        settle(ItemResult.failed(item.number(), LEFT_OUT), last);
      } else {
        settle(line, last);
      }
    }
    return last;
  }

  /**
   * A share failed as a whole. Its items are tried again, unless the failure is final for them.
   *
   * @param isStarted whether a worker may have begun; otherwise it was no attempt
   */
  public List<ItemResult> failed(Collection<BatchItem> share, Failure failure, boolean isStarted) {
    List<ItemResult> last = new ArrayList<>();
    for (BatchItem item : share) {
      if (isStarted || !failure.retryable()) {
        settle(ItemResult.failed(item.number(), failure), last);
      }
    }
    return last;
  }

  /** Fails all items that are not settled, since no further share will start. */
  public List<ItemResult> abandon(Failure failure) {
    List<ItemResult> last = new ArrayList<>();
    for (int item = 1; item <= highest; item++) {
      if (!settled.get(item)) {
        conclude(ItemResult.failed(item, failure), last);
      }
    }
    return last;
  }

  /** Whether this item has its final result. */
  public boolean isSettled(int item) {
    return settled.get(item);
  }

  /** The number of the next attempt. */
  public int nextAttempt(int item) {
    return attempts[item] + 1;
  }

  /** Whether the item fails for good if its next attempt does. */
  boolean isLastAttempt(int item) {
    return nextAttempt(item) >= attemptsMax;
  }

  public int succeeded() {
    return succeeded;
  }

  public int failed() {
    return failed;
  }

  /** Whether an item failed in a way that a retry would not change. */
  public boolean isAnyFailedForGood() {
    return isAnyFailedForGood;
  }

  public boolean isComplete() {
    return succeeded + failed == items();
  }

  private void settle(ItemResult line, List<ItemResult> last) {
    if (line.kind() == ItemResult.Kind.DEFERRED) {
      return;
    }
    boolean again =
        line.kind() == ItemResult.Kind.RETRYABLE && ++attempts[line.item()] < attemptsMax;
    if (!again) {
      conclude(line, last);
    }
  }

  private void conclude(ItemResult line, List<ItemResult> last) {
    if (settled.get(line.item())) {
      return;
    }
    settled.set(line.item());
    if (line.kind() == ItemResult.Kind.SUCCEEDED) {
      succeeded++;
    } else {
      failed++;
      isAnyFailedForGood |= line.kind() == ItemResult.Kind.FAILED;
    }
    last.add(line);
  }
}
