package io.grapevine.coordination.store;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes job histories asynchronously. The store's acknowledgements reach the scheduler on the loop
 * thread, in batches.
 */
public final class HistoryWriter {
  private final JobStore store;
  private final Consumer<Runnable> loop;
  private final Consumer<SchedulerEvent> scheduler;
  private final Queue<SchedulerEvent> answers = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean posted = new AtomicBoolean();

  /**
   * Creates a writer for the given store.
   *
   * @param loop a function that runs a task on the loop thread
   * @param scheduler receives the store's acknowledgements on the loop thread. It is called from
   *     within {@link #write} if the write completes synchronously
   */
  public HistoryWriter(
      JobStore store, Consumer<Runnable> loop, Consumer<SchedulerEvent> scheduler) {
    this.store = store;
    this.loop = loop;
    this.scheduler = scheduler;
  }

  /** Appends entries of one job. */
  public void write(List<SchedulerEffect.Write> writes) {
    List<JobEvent> events = writes.stream().map(SchedulerEffect.Write::event).toList();
    CompletableFuture<Void> written =
        attempt(() -> store.appendAll(events, writes.getLast().result()));
    answer(
        events.getFirst().job(),
        writes.stream().map(SchedulerEffect.Write::write).toList(),
        written);
  }

  /** Returns a job to the store. */
  public void giveBack(SchedulerEffect.GiveBack it) {
    answer(it.job(), List.of(it.write()), attempt(() -> store.giveBack(it.job(), it.backoff())));
  }

  private void answer(JobId job, List<Long> writes, CompletableFuture<Void> written) {
    // The caller is on the loop thread, so the answer to a complete write needs no posting.
    Consumer<SchedulerEvent> receiver = written.isDone() ? scheduler : this::post;
    var _ =
        written.whenComplete(
            (_, failure) ->
                writes.forEach(write -> receiver.accept(eventFor(job, write, failure))));
  }

  private static SchedulerEvent eventFor(JobId job, long write, @Nullable Throwable failure) {
    if (failure == null) {
      return new SchedulerEvent.Stored(job, write);
    }
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof JobStore.AwardRefusedException
        ? new SchedulerEvent.AwardRefused(job, write)
        : new SchedulerEvent.StoreFailed(job, write);
  }

  /**
   * Turns an exception into a failed future. The scheduler must get a response to every write, or
   * the job would wait forever.
   */
  private static CompletableFuture<Void> attempt(Supplier<CompletableFuture<Void>> writing) {
    try {
      return writing.get();
    } catch (RuntimeException | VirtualMachineError refused) {
      return CompletableFuture.failedFuture(refused);
    }
  }

  private void post(SchedulerEvent answer) {
    answers.add(answer);
    if (posted.compareAndSet(false, true)) {
      loop.accept(this::deliver);
    }
  }

  private void deliver() {
    posted.set(false);
    SchedulerEvent answer;
    while ((answer = answers.poll()) != null) {
      scheduler.accept(answer);
    }
  }
}
