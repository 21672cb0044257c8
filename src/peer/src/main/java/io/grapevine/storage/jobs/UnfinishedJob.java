package io.grapevine.storage.jobs;

import io.grapevine.coordination.JobJournal;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An unfinished job in memory: as it is in the store, and as it will be when all submitted entries
 * are written.
 */
final class UnfinishedJob {
  private final List<JobEvent> history;
  private Job durable;
  private Job ahead;
  private int entries;
  private boolean broken;

  /** The {@linkplain QueueRoom lane} of a job that came out of the store; absent for others. */
  private @Nullable String lane;

  /** Completes when this job's latest write has entered the writer's queue. */
  private CompletableFuture<?> queued = CompletableFuture.completedFuture(null);

  private UnfinishedJob(List<JobEvent> history, Job job, int entries) {
    this.history = new ArrayList<>(history);
    this.durable = job;
    this.ahead = job;
    this.entries = entries;
  }

  /** A job that is in the store. */
  static UnfinishedJob stored(List<JobEvent> history) {
    UnfinishedJob job = new UnfinishedJob(history, fold(history), history.size());
    JobSpec spec = job.durable.spec();
    if (spec.options().isScheduled() || spec.options().backoff() != null) {
      job.lane = QueueRoom.laneOf(spec);
    }
    return job;
  }

  /** A job whose submission is not written yet. */
  static UnfinishedJob submitted(JobEvent.Submitted event) {
    return new UnfinishedJob(List.of(), Job.submitted(event), 1);
  }

  /**
   * Rebuilds a job from its history.
   *
   * @throws DamagedJobException if the history is inconsistent
   */
  static Job fold(List<JobEvent> history) {
    if (!(history.getFirst() instanceof JobEvent.Submitted first)) {
      throw new DamagedJobException("The history of a job does not begin with its submission");
    }
    if (history.stream().anyMatch(event -> !event.job().equals(first.spec().id()))) {
      throw new DamagedJobException("The history of a job has an event of another job");
    }
    try {
      return Job.of(history);
    } catch (IllegalStateException | IllegalArgumentException outOfPlace) {
      throw new DamagedJobException("The history of a job has a gap", outOfPlace);
    }
  }

  /** Rebuilds a job from its history, or returns empty if that is damaged. */
  static Optional<Job> foldIfSound(List<JobEvent> history) {
    try {
      return Optional.of(fold(history));
    } catch (DamagedJobException damaged) {
      return Optional.empty();
    }
  }

  /**
   * Applies an event to the pending state, and returns the entry for the caller to write. An entry
   * that the history does not keep changes the job only in memory.
   *
   * @throws IllegalStateException if the job does not accept it now
   */
  synchronized Entry next(JobEvent event) {
    Job before = ahead;
    ahead = before.apply(event);
    boolean isKept = JobJournal.isKept(event, entries);
    if (!isKept) {
      durable = durable.apply(event);
    }
    return new Entry(event, before, ahead, isKept ? entries++ : Entry.NOT_KEPT);
  }

  /**
   * Submits a write once its large content is stored and the job's earlier writes are queued.
   * Without large contents, this happens at once.
   *
   * @param written runs when the write is durable, before the callback of any later write
   * @return a future that completes after {@code written}. It fails if this write or an earlier one
   *     has failed, which marks the job as broken
   */
  @SuppressWarnings("FutureReturnValueIgnored") // the next write waits for the outer future only
  synchronized <C> CompletableFuture<Void> inTurn(
      CompletableFuture<C> content, Function<C, CompletableFuture<Void>> submit, Runnable written) {
    // The callbacks are attached before the next write is submitted, so they run in order.
    CompletableFuture<CompletableFuture<Void>> submitted =
        queued.thenCombine(
            content,
            (_, stored) -> submit.apply(stored).thenRun(written).whenComplete(this::breakIfFailed));
    queued = submitted;
    return submitted.whenComplete(this::breakIfFailed).thenCompose(Function.identity());
  }

  private void breakIfFailed(@Nullable Object ignored, @Nullable Throwable failure) {
    if (failure != null) {
      markBroken();
    }
  }

  /** The submission is durable, and so is the award that was written with it, if there was one. */
  synchronized void written(JobEvent.Submitted event, @Nullable Entry award) {
    history.add(event);
    if (award != null) {
      written(award);
    }
  }

  /** An entry is durable. */
  synchronized void written(Entry entry) {
    history.add(entry.event());
    durable = entry.after();
  }

  /** Counts this job against its lane's limit, if it has a lane. */
  synchronized void countIn(QueueRoom room) {
    if (lane != null && !broken) {
      room.add(lane, payload().size(), durable.spec().isBatch());
    }
  }

  /** Whether the store has this job. */
  synchronized boolean isStored() {
    return !history.isEmpty();
  }

  /** An entry could not be written. Later ones must fail, or the history would have a gap. */
  synchronized void markBroken() {
    broken = true;
  }

  synchronized boolean isBroken() {
    return broken;
  }

  synchronized Job job() {
    return durable;
  }

  synchronized List<JobEvent> history() {
    return List.copyOf(history);
  }

  synchronized Content payload() {
    return durable.spec().payload();
  }

  /** The job without the bytes of its payload, as queries read it from the store. */
  synchronized Job withoutPayload() {
    JobSpec spec = JobEvent.submission(history).spec();
    Content payload = spec.payload();
    Content described = new Content(payload.mediaType(), Bytes.wrap(new byte[0]), payload.digest());
    return fold(JobEvent.withSpec(history, spec.withPayload(described)));
  }

  /**
   * An entry of the history.
   *
   * @param seq its place in the history, or {@link #NOT_KEPT}
   */
  record Entry(JobEvent event, Job before, Job after, int seq) {
    static final int NOT_KEPT = -1;

    /** Whether a worker or a client waits until this entry is durable. */
    boolean isAwaited() {
      return switch (event) {
        case JobEvent.Awarded _,
            JobEvent.StopRequested _,
            JobEvent.Deferred _,
            JobEvent.Concluded _ ->
            true;
        case JobEvent.AttemptStarted _ ->
            after.spec().options().delivery() == Delivery.AT_MOST_ONCE;
        default -> false;
      };
    }

    /** Whether this entry ends a job that has a callback. */
    boolean triggersCallback() {
      return event instanceof JobEvent.Concluded && after.spec().options().callback() != null;
    }
  }
}
