package io.grapevine.coordination.peer;

import io.grapevine.coordination.LiveJob;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bounded buffer for the output of one live job. The network adds pieces and the client takes
 * them, so a slow client applies backpressure to the worker.
 */
final class LiveOutput implements LiveJob {
  /** Bytes that may wait for the client. */
  static final int MAX_WAITING = 256 << 10;

  /**
   * The fixed cost that is charged for each piece, so that the number of empty pieces is bounded
   * too.
   */
  static final int PIECE_OVERHEAD = 512;

  private final Consumer<Job> onClose;
  private final Queue<Step.Output> pieces = new ArrayDeque<>();
  private int waiting;
  private @Nullable AttemptId source;
  private Job job;
  private @Nullable Content result;

  /** Whether no more pieces are added: the job has ended, or its client has gone. */
  private boolean over;

  /**
   * Creates an empty buffer.
   *
   * @param job as it was submitted
   * @param onClose gets the job as it is when the client has finished or gone
   */
  LiveOutput(Job job, Consumer<Job> onClose) {
    this.job = job;
    this.onClose = onClose;
  }

  /**
   * Whether this attempt may send output to the client. Only the first attempt that asks may do so.
   *
   * @param begin runs before the first output, and returns false to refuse it
   */
  synchronized boolean accepts(AttemptId attempt, BooleanSupplier begin) {
    if (!over && source == null && begin.getAsBoolean()) {
      source = attempt;
    }
    return !over && attempt.equals(source);
  }

  /** Adds a piece, unless the job is over; false if there is no room within the limit. */
  synchronized boolean add(Step.Output piece, Duration limit) throws InterruptedException {
    long left = limit.toNanos();
    while (waiting > MAX_WAITING && !over) {
      if (left <= 0) {
        return false;
      }
      left = await(left);
    }
    if (!over) {
      pieces.add(piece);
      waiting += size(piece);
      notifyAll();
    }
    return true;
  }

  private static int size(Step.Output piece) {
    return PIECE_OVERHEAD + piece.bytes().heapSize();
  }

  /**
   * Applies an event to the local copy of the job. The client reads this copy, because the store
   * may evict a finished live job.
   *
   * @param delivered comes with the event that concludes the job
   */
  synchronized void apply(JobEvent event, @Nullable Content delivered) {
    job = job.apply(event);
    result = delivered;
    if (event instanceof JobEvent.Concluded) {
      end();
    }
  }

  /** No more pieces will come. The client still gets those that are here. */
  synchronized void end() {
    over = true;
    notifyAll();
  }

  @Override
  public synchronized Optional<Step> next(Duration limit) throws InterruptedException {
    long left = TimeUnit.NANOSECONDS.convert(limit);
    while (pieces.isEmpty() && !over && left > 0) {
      left = await(left);
    }
    Step.Output piece = pieces.poll();
    if (piece == null) {
      return over ? Optional.of(new Step.Over(job, result)) : Optional.empty();
    }
    waiting -= size(piece);
    notifyAll();
    return Optional.of(piece);
  }

  @Override
  public void close() {
    end();
    onClose.accept(job);
  }

  /** Waits for a change, and returns the nanoseconds that are left. */
  private long await(long nanos) throws InterruptedException {
    long start = System.nanoTime();
    TimeUnit.NANOSECONDS.timedWait(this, nanos);
    return nanos - (System.nanoTime() - start);
  }
}
