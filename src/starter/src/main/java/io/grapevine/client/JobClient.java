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
 * <p>A job runs on whichever worker in the network is expected to finish first, which may be this
 * application. An accepted job survives a restart, so its id can be stored and used later.
 *
 * <p>The client sees only the jobs in its own peer's store, and does not query other peers. Its
 * methods throw {@link JobStoreException} if the store cannot be read.
 */
public interface JobClient {

  /**
   * Submits a job with the default options, and returns its id.
   *
   * <p>Inside a transaction on the application's {@code DataSource}, the job exists if and only if
   * that transaction commits, and it starts after the commit. Otherwise this method returns as soon
   * as the job is stored.
   *
   * @param type the name of a work type; this application does not need a handler for it
   * @param payload an object that is serialized to JSON with the application's mapper
   * @throws JobRejectedException if the peer rejects the job; the exception indicates whether to
   *     retry
   * @throws IllegalArgumentException if the type is malformed, or the payload cannot be serialized
   * @throws IllegalStateException if the transaction is read-only or not one of the primary {@code
   *     DataSource}, if the outbox table is missing, if the job has a unique key and the
   *     transaction has cancelled a job, or if a predecessor from the same transaction has a unique
   *     key
   */
  default JobId submit(String type, @Nullable Object payload) {
    return job(type, payload).submit();
  }

  /**
   * Returns a builder for a job with options. The parameters are the same as for {@link #submit}.
   */
  JobBuilder job(String type, @Nullable Object payload);

  /**
   * Returns a builder for a batch, which runs the handler once per payload. A batch is stored as
   * one job, and is much faster than one job per payload. It fails if any item fails; see {@link
   * #items}.
   */
  JobBuilder batch(String type, Iterable<?> payloads);

  /**
   * Returns a builder for a job whose payload is the result of {@code source}. The job is cancelled
   * if {@code source} does not succeed.
   */
  JobBuilder pipe(JobId source, String type);

  /**
   * Returns the items of a batch that have finished so far, in payload order.
   *
   * @throws java.util.NoSuchElementException if there is no such batch
   */
  List<BatchItemResult> items(JobId batch);

  /**
   * Returns the current state of a job, including its attempts and outcome. Returns empty if the
   * job is unknown or still in the outbox.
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
   * @throws IllegalStateException if the application stops first, or if the job was submitted in
   *     the caller's open transaction and therefore cannot start yet
   */
  JobResult await(JobId id, Duration limit) throws InterruptedException, TimeoutException;

  /**
   * Cancels a job, and waits until its outcome is stored. A job that is about to finish may still
   * succeed. If the store fails or takes more than eight seconds, this throws a runtime exception
   * and can safely be retried.
   *
   * <p>In a transaction that submissions join, the job is cancelled after the commit, and not at
   * all after a rollback. It can still start until then. A failure at that point is logged as an
   * error.
   *
   * @return false if the job had finished at the call, or if {@link #find} does not find it
   * @throws IllegalStateException if the caller's open transaction has submitted this job, or one
   *     with a unique key
   */
  boolean cancel(JobId id);

  /**
   * Submits jobs in a single commit, or in the caller's transaction, and returns their ids in
   * order.
   *
   * @param jobs at most 1 000 builders from {@link #job}, without idempotency keys
   * @throws JobRejectedException if any job is rejected; outside a transaction, no job is stored in
   *     that case
   */
  List<JobId> submitAll(List<JobBuilder> jobs);

  /**
   * Returns a new selection, with which jobs can be listed, retried, cancelled, released or
   * deleted.
   */
  JobSelection select();

  /**
   * Creates a new job with the payload and options of a job that finished without success. If the
   * job's predecessors were retried too, the new job waits for those retries. Its successors are
   * not retried; use {@link JobSelection#retry} for them. Repeating the call returns the same job.
   * This does not participate in the caller's transaction. Nor do the methods below, unless they
   * say so.
   *
   * @throws JobRejectedException if the job cannot be retried; the message gives the reason
   * @throws java.util.NoSuchElementException if the job is unknown
   */
  JobId retry(JobId id);

  /**
   * Skips a job's remaining delay, or the backoff before its next attempt. Returns false if the job
   * is running, finished or unknown.
   */
  boolean runNow(JobId id);

  /**
   * Says that the application no longer needs the result of a finished job. The job loses the
   * protection of {@code grapevine.storage.kept-at-least}, and its files are the first to be
   * evicted. A job that has a retry is released with its latest retry.
   *
   * @return false if there is no such job
   * @throws IllegalStateException if the job is unfinished or is a child
   */
  boolean release(JobId id);

  /**
   * Deletes a finished job with its payload, result and log, and with the jobs that it retries. Its
   * idempotency key remains in effect.
   *
   * @return false if there is no such job
   * @throws IllegalStateException if the job is unfinished, is a child or has a retry, or if an
   *     unfinished job takes its result as payload
   */
  boolean delete(JobId id);

  /**
   * Stops starting jobs of a type, on all instances that share this store, until {@link #resume} is
   * called. The jobs do not expire while paused.
   */
  void pause(String type);

  void resume(String type);

  /**
   * Limits how many attempts of a type may start per period, across all instances that share this
   * store.
   *
   * @param period the length of the period, from 100 ms to 366 days
   */
  void limitRate(String type, int attempts, Duration period);

  void removeRateLimit(String type);

  /**
   * Returns this application's schedules, sorted by name. Use {@link JobBuilder#schedule} to add
   * one.
   */
  List<ScheduleInfo> schedules();

  /**
   * Pauses or resumes a schedule. The paused state survives deployments. In a transaction, this
   * takes effect after the commit.
   *
   * @throws java.util.NoSuchElementException if there is no such schedule
   */
  void setSchedulePaused(String name, boolean paused);

  /**
   * Submits a schedule's job immediately. Returns empty if the previous job has not finished.
   *
   * @throws java.util.NoSuchElementException if there is no such schedule
   */
  Optional<JobId> runSchedule(String name);

  /**
   * Deletes a schedule, if it exists. A schedule declared by a {@link JobHandler} is recreated
   * automatically, so pause it instead. In a transaction, this takes effect after the commit.
   */
  void deleteSchedule(String name);
}
