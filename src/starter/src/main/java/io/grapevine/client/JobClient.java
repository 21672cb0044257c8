package io.grapevine.client;

import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import java.time.Duration;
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
 * theirs. If the store cannot be read, its methods throw {@link
 * io.grapevine.coordination.JournalException}.
 */
public interface JobClient {

  /** Submits a job with the default options, as {@link #submit(String, Object, JobOptions)}. */
  default JobId submit(String type, Object payload) {
    return submit(type, payload, JobOptions.DEFAULTS);
  }

  /** Submits a job without an idempotency key. */
  default JobId submit(String type, Object payload, JobOptions options) {
    return submit(type, payload, options, null);
  }

  /**
   * Submits a job, and returns as soon as it is stored.
   *
   * @param type the name of a work type, which this application need not have itself
   * @param payload an object that is written as JSON, or a {@link io.grapevine.job.Content} that is
   *     sent as it is. JSON is written with Jackson's defaults and not with the application's
   *     mapper, because another application may read it
   * @param options timeout, attempts, priority, labels and requirements
   * @param idempotencyKey 1 to 255 characters, or null. Repeating a request with the same key
   *     returns the id of the first job. Applications with the same {@code spring.application.name}
   *     share their keys
   * @throws JobRejectedException if the peer does not accept the job; it says whether to retry
   * @throws IllegalArgumentException if the type, a label or the key is malformed, if the payload
   *     cannot be written as JSON, or if the request is for a batch or for live output
   */
  JobId submit(String type, Object payload, JobOptions options, @Nullable String idempotencyKey);

  /** Returns the current state of a job, with its attempts and outcome; empty if it is unknown. */
  Optional<Job> find(JobId id);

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
   * @throws IllegalStateException if the application stops first
   */
  JobResult await(JobId id, Duration limit) throws InterruptedException, TimeoutException;

  /**
   * Cancels a job, and waits until its outcome is stored. A job that is just finishing may still
   * succeed. If the store fails or needs more than eight seconds, a runtime exception says so, and
   * the call can be repeated.
   *
   * @return false if the job is unknown, has ended already, or belongs to another instance on the
   *     same database
   */
  boolean cancel(JobId id);
}
