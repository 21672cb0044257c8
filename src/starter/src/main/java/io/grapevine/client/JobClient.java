package io.grapevine.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Submits jobs to the peer of this application and reads their results. Every Spring Boot
 * application that depends on Grapevine has one bean of this type. It is thread-safe.
 *
 * {@snippet :
 * JobId id = jobs.submit("quote", new Order("apples", 3));
 * Quote quote = jobs.await(id, Duration.ofSeconds(10)).as(Quote.class);
 * }
 *
 * <p>A job runs on whichever worker of the network is expected to deliver first, which may be this
 * application. An accepted job survives a restart, so its id can be stored and used later.
 *
 * <p>The client knows the jobs in the store of its own peer. It does not ask other peers for
 * theirs. If the store cannot be read, its methods throw {@link JobStoreException}.
 */
public interface JobClient {

  /**
   * Submits a job with the default options, and returns its id.
   *
   * <p>In a transaction of the application's {@code DataSource}, the job exists if and only if that
   * transaction commits, and it starts after the commit. Otherwise this returns as soon as the job
   * is stored.
   *
   * @param type the name of a work type, which this application need not have itself
   * @param payload an object that is written as JSON, with the application's mapper
   * @throws JobRejectedException if the peer does not accept the job; it says whether to retry
   * @throws IllegalArgumentException if the type is malformed, or the payload cannot be written
   * @throws IllegalStateException if the transaction is read-only, or the outbox has no table
   */
  default JobId submit(String type, @Nullable Object payload) {
    return job(type, payload).submit();
  }

  /** Begins a job with options. Type and payload are those of {@link #submit}. */
  JobBuilder job(String type, @Nullable Object payload);

  /**
   * Begins a batch, in which the handler runs once for each payload. A batch is stored as one job,
   * and is much faster than a job for each. It fails if an item fails; see {@link #items}.
   */
  JobBuilder batch(String type, Iterable<?> payloads);

  /**
   * Begins a job whose payload is the result of another one, and which is cancelled if that does
   * not succeed.
   */
  JobBuilder pipe(JobId source, String type);

  /**
   * Returns the items of a batch that have ended so far, in the order of their payloads.
   *
   * @throws java.util.NoSuchElementException if there is no such batch
   */
  List<BatchItemResult> items(JobId batch);

  /**
   * Returns the current state of a job, with its attempts and outcome. It is empty if the job is
   * unknown, or has not left the outbox yet.
   */
  Optional<JobInfo> find(JobId id);

  /**
   * Returns the result of a job as a future, which completes on a virtual thread.
   *
   * <p>The future fails with {@link JobFailedException} if the job ends without a result, with
   * {@link java.util.NoSuchElementException} if the job is unknown or was deleted, and with {@link
   * IllegalStateException} if the application stops first. Cancelling the future does not cancel
   * the job.
   */
  CompletableFuture<JobResult> result(JobId id);

  /**
   * Waits for the result of a job.
   *
   * @throws JobFailedException if the job ends without a result
   * @throws TimeoutException if the job is still unfinished after the limit; the job continues
   * @throws java.util.NoSuchElementException if the job is unknown or was deleted
   * @throws IllegalStateException if the application stops first, or if the job is part of the
   *     caller's open transaction, so that it cannot start
   */
  JobResult await(JobId id, Duration limit) throws InterruptedException, TimeoutException;

  /**
   * Cancels a job, and waits until its outcome is stored. A job that is just finishing may still
   * succeed. If the store fails or needs more than eight seconds, a runtime exception says so, and
   * the call can be repeated.
   *
   * @return false if the job has ended already, or if {@link #find} does not know it
   */
  boolean cancel(JobId id);

  /**
   * Submits jobs in one commit, or with the caller's transaction, and returns their ids in order.
   *
   * @param jobs at most 1 000 jobs, from {@link #job}, and without idempotency keys
   * @throws JobRejectedException if one is not accepted; outside a transaction, none is stored then
   */
  List<JobId> submitAll(List<JobBuilder> jobs);

  /** Begins a selection of jobs, to list, retry or cancel them. */
  JobSelection select();

  /**
   * Makes a new job with the payload and the options of one that has ended without success. It
   * waits for the retries of its predecessors. Repeating the call gives the same job. Like all
   * calls below, this is not part of the caller's transaction.
   *
   * @throws JobRejectedException if the job cannot be retried; it says why
   * @throws java.util.NoSuchElementException if the job is unknown
   */
  JobId retry(JobId id);

  /**
   * Ends the delay of a job, or the pause before its next attempt. Returns false if the job runs,
   * has ended or is unknown.
   */
  boolean runNow(JobId id);

  /**
   * Deletes a finished job with its payload, result and log. Its idempotency key keeps its effect.
   *
   * @return false if there is no such job
   * @throws IllegalStateException if the job is unfinished or a child, or if a successor still
   *     needs its result
   */
  boolean delete(JobId id);

  /**
   * Starts no more jobs of a type, at any instance on this store, until {@link #resume}. They do
   * not expire meanwhile.
   */
  void pause(String type);

  void resume(String type);

  /**
   * Lets at most so many attempts of a type start in any period, at all instances on this store
   * together.
   *
   * @param period the length of the period, from 100 ms to 366 days
   */
  void limitRate(String type, int attempts, Duration period);

  void removeRateLimit(String type);

  /**
   * The schedules of this application, in the order of their names. {@link JobBuilder#schedule}
   * adds one.
   */
  List<ScheduleInfo> schedules();

  /**
   * Begins or ends the pause of a schedule, which also outlasts deployments.
   *
   * @throws java.util.NoSuchElementException if there is no such schedule
   */
  void setSchedulePaused(String name, boolean paused);

  /**
   * Makes the job of a schedule now; empty if its previous one is unfinished.
   *
   * @throws java.util.NoSuchElementException if there is no such schedule
   */
  Optional<JobId> runSchedule(String name);

  /**
   * Deletes a schedule, if it exists. One that a {@link JobHandler} declares comes back, so pause
   * that instead.
   */
  void deleteSchedule(String name);
}
