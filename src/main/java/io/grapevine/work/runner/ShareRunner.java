package io.grapevine.work.runner;

import io.grapevine.coordination.Spool;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.ItemResult;
import io.grapevine.job.ShareFormat;
import io.grapevine.limits.HeapBudget;
import io.grapevine.work.WorkException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs the handler for each item of a share (a part of a batch), one after the other in one slot. A
 * failed item does not end the share. Items that do not fit into the time or size of a share are
 * returned as deferred, and so are those after one that met a limit for all.
 */
final class ShareRunner {
  /** No item starts after this time, so that results arrive soon and work is spread. */
  static final Duration SLICE = Duration.ofMillis(500);

  /** No item starts when one of so many parts of the room is used. The rest is for one result. */
  private static final int PARTS = 8;

  /** After this time a share of several items ends, so that one that hangs holds up no other. */
  static final Duration OVERDUE = Duration.ofSeconds(2);

  /** The bytes of a result, its characters, its text, and its line. */
  private static final int COPIES = 6;

  private static final Failure STOPPED =
      Failure.transientFailure(
          FailureCode.DEADLINE_EXCEEDED, "the item was stopped, since others waited for it");

  private final HandlerRun run;
  private final Spool spool;
  private final int roomMax;
  private final Function<RunContext, RunResult> step;
  private final Consumer<Callable<Content>> stop;
  private final List<ItemResult> lines = new ArrayList<>();
  private long size;

  /**
   * @param step runs the handler for one item, as if it were a job
   * @param stop interrupts the handler, and ends the run with this result
   */
  ShareRunner(
      HandlerRun run,
      RunnerConfig config,
      Function<RunContext, RunResult> step,
      Consumer<Callable<Content>> stop) {
    this.run = run;
    this.spool = config.spool();
    this.roomMax = config.shareSizeMax();
    this.step = step;
    this.stop = stop;
  }

  /**
   * Runs all items.
   *
   * @throws WorkException if the payload is no share
   * @throws InterruptedException if the run is stopped meanwhile
   */
  Content work() throws WorkException, InterruptedException, IOException {
    List<BatchItem> items = items();
    if (items.size() > 1) {
      run.schedule(() -> stop.accept(() -> result(items, true)), OVERDUE);
    }
    int done = 0;
    for (BatchItem item : items) {
      boolean hasRoom = add(outcomeOf(item));
      if (Thread.interrupted() || run.isCancelled()) {
        throw new InterruptedException("the share was stopped");
      }
      done++;
      run.progress(100 * done / items.size(), done + " of " + items.size() + " items");
      if (!hasRoom || run.elapsed().compareTo(SLICE) > 0) {
        break;
      }
    }
    return result(items, false);
  }

  /** Returns whether another item may follow. */
  private synchronized boolean add(ItemResult line) {
    boolean isThrottled =
        line.failure().filter(one -> one.code() == FailureCode.THROTTLED).isPresent();
    // The requester looks for a limit in the first line.
    lines.add(isThrottled ? 0 : lines.size(), line);
    size += line.text().size() + 1;
    return !isThrottled && size <= roomMax / PARTS;
  }

  /** The lines so far, and one for each item that is given back. */
  private synchronized Content result(List<BatchItem> items, boolean isOverdue) throws IOException {
    List<ItemResult> all = new ArrayList<>(lines);
    for (BatchItem item : items.subList(lines.size(), items.size())) {
      all.add(
          isOverdue && all.size() == lines.size()
              ? ItemResult.failed(item.number(), STOPPED)
              : ItemResult.deferred(item.number(), Duration.ZERO));
    }
    Spool.Writer out = spool.writer();
    for (ItemResult line : all) {
      line.text().stream().transferTo(out);
      out.write('\n');
    }
    return Content.of(ShareFormat.RESULT_MEDIA_TYPE, out.finish(), () -> {});
  }

  private List<BatchItem> items() throws WorkException {
    try {
      return ShareFormat.decode(run.payload());
    } catch (IllegalArgumentException malformed) {
      throw WorkException.badInput("the payload is not a share: " + malformed.getMessage());
    }
  }

  private ItemResult outcomeOf(BatchItem item) throws InterruptedException, IOException {
    RunContext context = new RunContext(run, item, spool);
    RunResult ending = step.apply(context);
    Duration pause = context.pause();
    return switch (ending) {
      case RunResult.Completed done -> result(item, done.result());
      case RunResult.Suspended _ -> ItemResult.deferred(item.number(), Duration.ZERO);
      case RunResult.Failed _ when pause != null -> ItemResult.deferred(item.number(), pause);
      case RunResult.Failed(Failure failure) -> ItemResult.failed(item.number(), failure);
    };
  }

  /** A result takes at most the room that is always left. */
  private ItemResult result(BatchItem item, Content result)
      throws InterruptedException, IOException {
    int room = roomMax - roomMax / PARTS - ShareFormat.OVERHEAD_MAX;
    if (result.size() <= room) {
      try (var _ =
          HeapBudget.PARSING.await(result.bytes().isLarge() ? COPIES * result.size() : 0)) {
        ItemResult line = ItemResult.succeeded(item.number(), result);
        Bytes text = line.text();
        if (text.size() <= room) {
          return new ItemResult(line.item(), line.kind(), spool.read(text.stream(), room));
        }
      }
    }
    WorkException tooLarge =
        WorkException.permanent(
            "the result has %d bytes; an item of a batch may have about %d. Submit it as a job of its own"
                .formatted(result.size(), roomMax - roomMax / PARTS));
    return ItemResult.failed(item.number(), tooLarge.failure());
  }
}
