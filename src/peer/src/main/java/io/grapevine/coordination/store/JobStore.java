package io.grapevine.coordination.store;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Overuse;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores jobs with their histories and results. Thread-safe. Methods that return a future never
 * block on disk I/O, but the others may.
 *
 * <p>A write has no timeout. Its future completes when the store is done with it, so a caller that
 * times out must stop waiting without completing the future. A write that reports a failure may
 * still have been committed; call {@link #unfinished} to find out.
 */
public interface JobStore extends JobReader, AutoCloseable {
  /**
   * The history length beyond which repetitive entries are dropped. The number of other entries is
   * bounded by the job's attempt limit.
   */
  int MAX_HISTORY = 1_000;

  /**
   * Stores a payload's blobs, which must be done before its job is added. Blocks on disk I/O. The
   * blobs are deleted again unless the job is stored soon afterwards.
   *
   * @return the stored content, to be used as the job's payload
   * @throws StoreAccessException if it cannot be stored
   */
  Content keep(JobId job, Content payload);

  /**
   * Adds jobs in one transaction, so that any requester with a slot can claim each once it is due.
   * Never blocks.
   *
   * @return a future with the id of each job, or of the existing job that has its unique key. It
   *     fails with {@link KeyTakenException} if an idempotency key was used before, and otherwise
   *     with {@link StoreAccessException}
   */
  CompletableFuture<List<JobId>> add(List<NewJob> jobs);

  /**
   * Adds a job within a claim, so that it is stored together with its award. If its queue is paused
   * or at its rate limit, it waits in its lane instead. A job that was stored although the future
   * has failed reaches the {@link Ownership} later.
   */
  CompletableFuture<SchedulerEvent.Claimed> add(NewJob job, SchedulerEffect.Claim claim);

  /**
   * Claims and awards the first jobs of a lane. Never blocks. The {@link Ownership} receives
   * exactly one {@link SchedulerEvent.Claimed} in response, and the lane must not be claimed again
   * until then.
   */
  void claim(SchedulerEffect.Claim claim);

  /**
   * Releases the claim on a job that has no worker, after its pending entries are written. Never
   * blocks.
   *
   * @param backoff how long to wait before any requester may claim the job again; may be zero
   */
  CompletableFuture<Void> giveBack(JobId job, Duration backoff);

  /** Whether the job is unfinished and claimed by this requester. Never blocks. */
  boolean isClaimed(JobId job);

  /**
   * Returns the result of a repeated request with this key, or empty if the key is unused.
   *
   * @param request rebuilds the job from the repeated request and a given id. It is used if the
   *     original job has been deleted, because the store then retains only its id, times and status
   */
  Optional<Submission> recall(JobRequest.Key key, Function<JobId, JobSpec> request);

  /**
   * Appends entries to one job's history in a single write. Never blocks. A job's entries are
   * stored in the order in which they were appended.
   *
   * @param result the job's result, which comes with the event that concludes the job
   * @return a future that completes when the entries are durable and readable. It fails with {@link
   *     StoreAccessException} if they cannot be stored, including when the job is finished or
   *     unknown to this requester
   */
  CompletableFuture<Void> appendAll(List<JobEvent> events, @Nullable Content result);

  /** Like {@link #appendAll}, for one entry. */
  default CompletableFuture<Void> append(JobEvent event, @Nullable Content result) {
    return appendAll(List.of(event), result);
  }

  /**
   * Stores cancellation requests in one transaction. Each is executed by the requester that owns
   * the job, or that claims it next.
   *
   * @throws StoreAccessException if the requests are not durable within a few seconds
   */
  void requestCancellations(List<CancelRequested> requests);

  /**
   * Makes a job due immediately if it is waiting in the store for its start time, or if another
   * requester is holding it for a retry backoff. Blocks on the store.
   */
  void makeDue(JobId id);

  /** See {@link CoordinationService#delete}. */
  Set<JobId> delete(List<JobId> ids);

  /**
   * Ends the protection of finished root jobs. They no longer count against the limit on results,
   * and their files are evicted first when disk space is low. Blocks on the store.
   */
  void release(List<JobId> jobs);

  /**
   * Returns why a client's protected jobs keep it from submitting, or empty if they do not. May
   * block on the store.
   */
  Optional<Overuse> overuseOf(String client);

  /** The highest id of any stored job. Waits for the store. */
  default Optional<JobId> highestId() {
    return Optional.empty();
  }

  /**
   * Signals that an award, and any entries after it, were not written because the job's queue is
   * paused or at its rate limit. As after any failed write, the job must then be reloaded.
   */
  final class AwardRefusedException extends RuntimeException {
    public AwardRefusedException() {
      super("the queue is paused or has reached its rate limit", null, false, false);
    }
  }

  /** The histories of all unfinished jobs that this requester has claimed, oldest job first. */
  default List<List<JobEvent>> unfinished() {
    return unfinished(_ -> true);
  }

  /** The stored cancellations of the jobs that this requester has claimed. */
  List<CancelRequested> cancellations();

  /**
   * Returns the histories of the unfinished jobs that match the predicate. It first waits until no
   * failed write can still commit, so the histories are authoritative. After a write has failed,
   * the store rejects further entries for that job until this method has read its history. A job
   * whose history is damaged is marked as failed, and is returned once with that outcome.
   *
   * @throws StoreAccessException if the store cannot be written or read now
   */
  List<List<JobEvent>> unfinished(Predicate<JobId> wanted);

  /**
   * Claims this requester's jobs for this process, and later those of dead requesters on the same
   * store. Called once, before {@link #unfinished}.
   */
  void own(Ownership ownership);

  /** Reports whether the store can currently accept writes. */
  Health health();

  /** The default job options of a work type's queue, as of about a second ago. Never blocks. */
  Queues.Defaults defaultsOf(WorkType type);

  /** The space on the store's disk. May block briefly. */
  DiskSpace diskSpace();

  /** Whether the store is lagging, meaning that a write has been pending for several seconds. */
  boolean isBehind();

  /** Whether jobs survive the end of the process, so that unfinished ones can stay in the store. */
  boolean isDurable();

  /** Flushes the pending writes and releases this requester's claim on its jobs. */
  @Override
  void close();

  /** Whether an event should be stored, given the number of entries already in the history. */
  static boolean isKept(JobEvent event, int entries) {
    // ContactChanged events have a higher limit, so that losing contact with a worker is still
    // recorded after progress reports have filled the history.
    return entries < (event instanceof JobEvent.ContactChanged ? 2 * MAX_HISTORY : MAX_HISTORY)
        || !event.isRepetitive();
  }

  /** Receives changes in job ownership. Called on one of the store's threads. */
  interface Ownership {
    /**
     * Whether this peer may claim more jobs, either from dead requesters or from the queue in the
     * store.
     */
    boolean mayClaim();

    /**
     * Passes a store event to the scheduler: lane updates, claimed or lost jobs, and cancellations.
     * Cancellations may be delivered more than once.
     */
    void report(SchedulerEvent event);

    /**
     * Reports that this requester's lease has expired, so that others may have taken over its jobs.
     * The store now rejects its writes (fencing).
     */
    void lost();

    /**
     * Reports that this requester can write again. {@link JobStore#unfinished} returns the jobs
     * that it still owns.
     */
    void regained();
  }

  /**
   * The health of a store.
   *
   * @param fault the fault that is reported to clients, or null if the store works
   * @param detail a message for an operator: what is wrong and what to do; empty if it works
   */
  record Health(@Nullable StoreFault fault, String detail) {
    public static final Health FINE = new Health(null, "");

    /** Whether entries can be stored. */
    public boolean works() {
      return fault == null;
    }
  }
}
