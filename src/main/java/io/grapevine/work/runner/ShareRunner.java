package io.grapevine.work.runner;

import io.grapevine.job.BatchItem;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.ItemResult;
import io.grapevine.job.ShareFormat;
import io.grapevine.work.WorkException;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Runs the handler for each item of a share (a part of a batch), one after the other in one slot. A
 * failed item does not end the share. Items that do not fit into the time or size of a share are
 * returned as deferred.
 */
final class ShareRunner {
  /** No item starts after this time, so that results arrive soon and work is spread. */
  static final Duration SLICE = Duration.ofMillis(500);

  /** No item starts when one of so many parts of the room is used. The rest is for one result. */
  private static final int PARTS = 8;

  private final HandlerRun run;
  private final int roomMax;
  private final Function<RunContext, RunResult> step;
  private final ByteArrayOutputStream lines = new ByteArrayOutputStream();

  /**
   * @param roomMax most bytes of results
   * @param step runs the handler for one item, as if it were a job
   */
  ShareRunner(HandlerRun run, int roomMax, Function<RunContext, RunResult> step) {
    this.run = run;
    this.roomMax = roomMax;
    this.step = step;
  }

  /**
   * Runs all items.
   *
   * @throws WorkException if the payload is no share
   * @throws InterruptedException if the run is stopped meanwhile
   */
  Content work() throws WorkException, InterruptedException {
    List<BatchItem> items = items();
    int done = 0;
    for (BatchItem item : items) {
      if (done > 0 && (run.elapsed().compareTo(SLICE) > 0 || lines.size() > roomMax / PARTS)) {
        add(ItemResult.deferred(item.number(), Duration.ZERO));
        continue;
      }
      add(outcomeOf(item));
      if (Thread.interrupted() || run.isCancelled()) {
        throw new InterruptedException("the share was stopped");
      }
      done++;
      run.progress(100 * done / items.size(), done + " of " + items.size() + " items");
    }
    return Content.of(ShareFormat.RESULT_MEDIA_TYPE, lines.toByteArray());
  }

  private List<BatchItem> items() throws WorkException {
    try {
      return ShareFormat.decode(run.payload());
    } catch (IllegalArgumentException malformed) {
      throw WorkException.badInput("the payload is not a share: " + malformed.getMessage());
    }
  }

  private ItemResult outcomeOf(BatchItem item) {
    RunContext context = new RunContext(run, item, roomMax);
    RunResult ending = step.apply(context);
    Duration pause = context.pause();
    return switch (ending) {
      case RunResult.Completed done -> result(item, done.result());
      case RunResult.Failed _ when pause != null -> ItemResult.deferred(item.number(), pause);
      case RunResult.Failed(Failure failure) -> ItemResult.failed(item.number(), failure);
    };
  }

  /** A result takes at most the room that is always left. */
  private ItemResult result(BatchItem item, Content result) {
    ItemResult line = ItemResult.succeeded(item.number(), result);
    if (line.text().size() <= roomMax - roomMax / PARTS - ShareFormat.OVERHEAD_MAX) {
      return line;
    }
    WorkException tooLarge =
        WorkException.permanent(
            "the result has %d bytes; an item of a batch may have about %d"
                .formatted(result.size(), roomMax - roomMax / PARTS));
    return ItemResult.failed(item.number(), tooLarge.failure());
  }

  private void add(ItemResult line) {
    lines.writeBytes(line.text().array());
    lines.write('\n');
  }
}
