package io.grapevine.coordination.store;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest.Key;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.files.DiskRoom;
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
 * Port: stores jobs, their histories and results. Safe for use by many threads. Methods that return
 * a future never wait for the disk; the others may.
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
   * Stores the blobs of a payload, which has to happen before its job is admitted or enqueued. This
   * method blocks on the disk. They are deleted again unless the job follows soon.
   *
   * @return the stored content, to be used as the job's payload
   * @throws StoreAccessException if it cannot be stored
   */
  Content keep(JobId job, Content payload);

  /**
   * Adds a new job as claimed by this requester, unless the idempotency key was used before. Never
   * waits for the disk. Entries of this job that are appended before the future is completed are
   * written after it, or fail.
   *
   * @param key the idempotency key, or null if the client gave none
   * @param award the second entry of the history, which is stored atomically with the first; absent
   *     if the job has to wait for a slot
   * @return a future with the answer: accepted when the job is durable and can be read; repeated or
   *     a conflict if the key is known; failed with {@link StoreAccessException} when it cannot be
   *     kept, and with {@link AwardRefusedException} when it was stored without its award
   */
  CompletableFuture<Submission> admit(
      JobEvent.Submitted event, @Nullable Key key, JobEvent.@Nullable Awarded award);

  /**
   * Like {@link #admit}, but leaves the job to whichever requester has a slot for it once it is
   * due. If another job has its unique key, the answer repeats that job.
   */
  CompletableFuture<Submission> enqueue(JobEvent.Submitted event, @Nullable Key key);

  /**
   * Like {@link #enqueue}, for several jobs that are stored all or not at all.
   *
   * @param keys one idempotency key for each job, or an empty list
   * @return the id of each job, or of the job that has its unique key; empty if one of the
   *     idempotency keys was used before, so that nothing is stored
   */
  CompletableFuture<List<JobId>> enqueueAll(List<JobEvent.Submitted> events, List<Key> keys);

  /**
   * Claims and awards the first jobs of a lane. Never waits. The {@link Ownership} gets exactly one
   * {@link SchedulerEvent.Claimed} in answer, before which the lane must not be claimed again.
   */
  void claim(SchedulerEffect.Claim claim);

  /**
   * Gives up the claim on a job that has no worker, after all its entries. Never waits.
   *
   * @param backoff the time for which no requester claims it; may be zero
   */
  CompletableFuture<Void> giveBack(JobId job, Duration backoff);

  /** Whether this requester has claimed the job, and it is not over. Never waits. */
  boolean isClaimed(JobId job);

  /**
   * The answer of {@link #admit} for a request with this key, if the key was used before.
   *
   * @param request a function that makes the repeated request's job with a given id. It stands in
   *     for a job that has been deleted, of which the store knows only the id, the times and the
   *     status
   */
  Optional<Submission> recall(Key key, Function<JobId, JobSpec> request);

  /**
   * Adds entries to the history of one job, in one write. Never waits. Entries of one job are kept
   * in the order in which they were added.
   *
   * @param result the job's result, which comes with the event that concludes the job
   * @return a future that completes when the entries are durable and can be read. It fails with
   *     {@link StoreAccessException} when they cannot be kept, also for a job that is finished or
   *     unknown here
   */
  CompletableFuture<Void> appendAll(List<JobEvent> events, @Nullable Content result);

  /** Like {@link #appendAll}, for one entry. */
  default CompletableFuture<Void> append(JobEvent event, @Nullable Content result) {
    return appendAll(List.of(event), result);
  }

  /**
   * Stores cancellations in one commit. The requester that has a job, or gets it next, carries its
   * cancellation out.
   *
   * @throws StoreAccessException if it is not durable after some seconds
   */
  void requestCancellations(List<CancelRequested> requests);

  /**
   * Makes a job due that waits for a time in the store, or backs off at another requester. Waits
   * for the store.
   */
  void makeDue(JobId id);

  /** See {@link CoordinationService#delete}. */
  Set<JobId> delete(List<JobId> ids);

  /**
   * Ends the hour for which the files of a finished job and its descendants must stay. They leave
   * its client's quota, and are the first to go when room is short. Waits for the store.
   */
  void release(JobId job);

  /** The highest id of any stored job. Waits for the store. */
  default Optional<JobId> highestId() {
    return Optional.empty();
  }

  /**
   * Fails the write of an award, and of the entries behind it, while the job's queue is paused or
   * at its rate limit. As after any failed write, the job has to be read again.
   */
  final class AwardRefusedException extends RuntimeException {
    public AwardRefusedException() {
      super("the rules of the queue allow no start now", null, false, false);
    }
  }

  /** The histories of all unfinished jobs that this requester has claimed, the oldest job first. */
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

  /** Whether entries can be stored now. */
  Health health();

  /** The defaults of a type's queue, as of about a second ago. Never waits. */
  Queues.Defaults defaultsOf(WorkType type);

  /** The room on the store's disk. It may wait for a moment. */
  DiskRoom room();

  /** Whether a write has been waiting for seconds. */
  boolean isBehind();

  /** Whether jobs survive the end of the process, so that unfinished ones can stay in the store. */
  boolean isDurable();

  /** Flushes the pending writes and releases this requester's claim on its jobs. */
  @Override
  void close();

  /** Whether an event is added to a history of this length. */
  static boolean isKept(JobEvent event, int entries) {
    // A job that has reported much progress must still be able to say that its worker is silent.
    return entries < (event instanceof JobEvent.ContactChanged ? 2 * MAX_HISTORY : MAX_HISTORY)
        || !event.isRepetitive();
  }

  /** Receives changes of ownership. Called on a thread of the store. */
  interface Ownership {
    /**
     * Whether this peer can run further jobs: those of dead requesters, and those that wait in the
     * store.
     */
    boolean takesOver();

    /**
     * Passes news of the store to the scheduler: its lanes, jobs that are claimed or lost, and
     * cancellations, which may come more than once.
     */
    void report(SchedulerEvent news);

    /**
     * Reports that this requester's lease has expired, so that others may have taken over its jobs.
     * The store now rejects its writes (fencing).
     */
    void lost();

    /** This requester can write again. {@link JobStore#unfinished} has the jobs that are left. */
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
