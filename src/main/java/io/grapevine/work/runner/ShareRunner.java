package io.grapevine.work.runner;

import io.grapevine.coordination.JobRunner.RunListener;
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
import io.grapevine.work.WorkResult;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs the handler for each item of a share (a part of a batch), one after the other in one slot. A
 * failed item does not end the share. Items that do not fit into the time or size of a share get no
 * line, and neither do those after one that met a limit for all.
 *
 * <p>The lines of finished items are sent ahead of the result, so that they survive this worker.
 */
final class ShareRunner {
  /** No item starts after this time, so that results arrive soon and work is spread. */
  static final Duration SLICE = Duration.ofMillis(500);

  /** No item starts when one of so many parts of the room is used. The rest is for one result. */
  private static final int PARTS = 8;

  /** After this time a share of several items ends, so that one that hangs holds up no other. */
  static final Duration OVERDUE = Duration.ofSeconds(2);

  /** Lines gather for this time, so that short items cost no message each. */
  private static final Duration GATHER = Duration.ofMillis(10);

  /** The bytes of a result, its characters, its text, and its line. */
  private static final int COPIES = 6;

  private static final Failure STOPPED =
      Failure.transientFailure(
          FailureCode.DEADLINE_EXCEEDED, "the item was stopped, since others waited for it");

  private final HandlerRun run;
  private final Spool spool;
  private final int roomMax;
  private final Function<RunContext, RunResult> step;
  private final Consumer<Callable<WorkResult>> stop;
  private final List<ItemResult> lines = new ArrayList<>();
  private long size;

  /** Whether the result of an item reports a failure. Then that of the share does, too. */
  private volatile boolean hasFailedResult;

  /** Whether the result is made. Later lines would be sent ahead, and not be in it. */
  private boolean isClosed;

  /** Held while lines are sent ahead, and for good once the items are over. */
  private final Semaphore sending = new Semaphore(1);

  /**
   * @param step runs the handler for one item, as if it were a job
   * @param stop interrupts the handler, and ends the run with this result
   */
  ShareRunner(
      HandlerRun run,
      RunnerConfig config,
      Function<RunContext, RunResult> step,
      Consumer<Callable<WorkResult>> stop) {
    this.run = run;
    this.spool = config.spool();
    this.roomMax = config.shareSizeMax();
    this.step = step;
    this.stop = stop;
  }

  /**
   * Runs all items.
   *
   * @param namesFiles whether results name files, which can be fetched only at the end
   * @throws WorkException if the payload is no share
   * @throws InterruptedException if the run is stopped meanwhile
   */
  WorkResult work(boolean namesFiles) throws WorkException, InterruptedException, IOException {
    List<BatchItem> items = items();
    Thread sender = Thread.ofVirtual().name("grapevine-share-lines").unstarted(this::sendAhead);
    if (items.size() > 1) {
      run.schedule(() -> stop.accept(() -> overdue(items)), OVERDUE);
      if (!namesFiles) {
        run.schedule(sender::start, GATHER);
      }
    }
    try {
      runEach(items);
      return close();
    } finally {
      // No piece may follow the result. A join would wait for a processor for the sender.
      sender.interrupt();
      sending.acquireUninterruptibly();
    }
  }

  private void runEach(List<BatchItem> items) throws InterruptedException, IOException {
    int done = 0;
    for (BatchItem item : items) {
      ItemResult line = outcomeOf(item);
      if (Thread.interrupted() || run.isCancelled()) {
        throw new InterruptedException("the share was stopped");
      }
      boolean hasRoom = add(line);
      done++;
      run.progress(100 * done / items.size(), done + " of " + items.size() + " items");
      if (!hasRoom || run.elapsed().compareTo(SLICE) > 0) {
        return;
      }
    }
  }

  /** Returns whether another item may follow. */
  private synchronized boolean add(ItemResult line) {
    if (!isClosed) {
      lines.add(line);
      size += line.text().size() + 1;
    }
    boolean isThrottled =
        line.failure().filter(one -> one.code() == FailureCode.THROTTLED).isPresent();
    return !isClosed && !isThrottled && size <= roomMax / PARTS;
  }

  private synchronized WorkResult overdue(List<BatchItem> items) throws IOException {
    if (lines.size() < items.size()) {
      add(ItemResult.failed(items.get(lines.size()).number(), STOPPED));
    }
    return close();
  }

  private synchronized WorkResult close() throws IOException {
    isClosed = true;
    WorkResult result = new WorkResult(ShareFormat.result(joined(lines)));
    return hasFailedResult ? result.asFailure("The result of an item reports a failure.") : result;
  }

  /** Has a thread of its own, since an item may hang and the requester may read slowly. */
  private void sendAhead() {
    try {
      long position = 0;
      for (int sent = 0; !run.isCancelled() && sending.tryAcquire(); Thread.sleep(GATHER)) {
        try {
          List<ItemResult> next = linesFrom(sent);
          sent += next.size();
          position = send(joined(next), position);
        } finally {
          sending.release();
        }
      }
    } catch (IOException | InterruptedException _) {
      // The result has all lines.
    }
  }

  /** Returns the position after these bytes. */
  private long send(Bytes bytes, long position) throws IOException, InterruptedException {
    InputStream in = bytes.stream();
    for (long done = 0; done < bytes.size(); done += RunListener.PIECE_MAX) {
      run.send(
          ShareFormat.RESULT_MEDIA_TYPE, position + done, in.readNBytes(RunListener.PIECE_MAX));
    }
    return position + bytes.size();
  }

  private synchronized List<ItemResult> linesFrom(int first) {
    return List.copyOf(lines.subList(first, lines.size()));
  }

  private Bytes joined(List<ItemResult> some) throws IOException {
    Spool.Writer out = files().writer();
    try {
      for (ItemResult line : some) {
        line.text().stream().transferTo(out);
        out.write('\n');
      }
      return out.finish();
    } finally {
      out.discard();
    }
  }

  private Spool.Scope files() {
    return spool.of(run.assignment().attempt().job());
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
    Duration start = run.elapsed();
    RunResult ending = step.apply(context);
    Duration runTime = run.elapsed().minus(start);
    Duration pause = context.pause();
    return switch (ending) {
      case RunResult.Completed done -> result(item, done, runTime);
      case RunResult.Suspended _ -> ItemResult.deferred(item.number(), Duration.ZERO);
      case RunResult.Failed _ when pause != null -> ItemResult.deferred(item.number(), pause);
      case RunResult.Failed(Failure failure) ->
          ItemResult.failed(item.number(), failure).withRunTime(runTime);
    };
  }

  /** A result takes at most the room that is always left. */
  private ItemResult result(BatchItem item, RunResult.Completed done, Duration runTime)
      throws InterruptedException, IOException {
    Content result = done.result();
    Failure failure = done.failure();
    int room = roomMax - roomMax / PARTS - ShareFormat.OVERHEAD_MAX;
    if (result.size() <= room) {
      try (var _ =
          HeapBudget.PARSING.await(result.bytes().isLarge() ? COPIES * result.size() : 0)) {
        ItemResult line =
            failure == null
                ? ItemResult.succeeded(item.number(), result)
                : ItemResult.failed(item.number(), failure, result);
        Bytes text = line.withRunTime(runTime).text();
        if (text.size() <= room) {
          if (failure != null) {
            hasFailedResult = true;
          }
          return new ItemResult(line.item(), line.kind(), files().read(text.stream(), room));
        }
      }
    }
    WorkException tooLarge =
        WorkException.permanent(
            "the result has %d bytes; an item of a batch may have about %d. Submit it as a job of its own"
                .formatted(result.size(), roomMax - roomMax / PARTS));
    return ItemResult.failed(item.number(), tooLarge.failure()).withRunTime(runTime);
  }
}
