package io.grapevine.work;

import io.grapevine.job.WorkType;
import org.jspecify.annotations.Nullable;

/**
 * Runs the jobs of one work type. To add a work type, implement this interface and register the
 * class as a bean. The peer then bids for jobs of that type, and validates their payloads on
 * submission.
 *
 * <p>One instance serves all concurrent runs, so keep per-run state in local variables. Each run
 * has its own platform thread, so it may block or do CPU-intensive work. A job may run more than
 * once, here or on another worker, unless its client requested at-most-once delivery.
 *
 * <p>A handler needs only {@link #type} and {@link #run}. It can also implement these optional
 * interfaces:
 *
 * <ul>
 *   <li>A {@link ReadinessReporter} reports in bids whether and how well this worker can currently
 *       run a job.
 *   <li>A {@link PayloadInspector} identifies the requirements and secrets in a payload.
 * </ul>
 */
public interface WorkHandler {
  /** Lets the worker tune the number of concurrent runs, starting from its number of processors. */
  int FOUND_BY_WORKER = 0;

  /** The name of the work type. */
  WorkType type();

  /** What the work type does, in one or two sentences for its users. */
  default String description() {
    return "";
  }

  /**
   * JSON Schema (draft 2020-12) of the payload, as text. References to other documents are not
   * resolved. The default accepts any JSON, and raw payloads of any other media type.
   */
  default String payloadSchema() {
    return "{}";
  }

  /**
   * JSON Schema (draft 2020-12) of the result, as text. It is for documentation only, and is never
   * enforced. A file is described as a string with the format {@code binary}.
   */
  default String resultSchema() {
    return "{}";
  }

  /**
   * Whether payloads are checked against the schema. If not, the schema serves only as
   * documentation.
   */
  default boolean enforcesSchema() {
    return true;
  }

  /** A valid payload as JSON text; null if there is no example. */
  default @Nullable String example() {
    return null;
  }

  /** Maximum number of concurrent runs on one worker, or {@link #FOUND_BY_WORKER}. */
  default int concurrency() {
    return FOUND_BY_WORKER;
  }

  /**
   * Whether workers run this type by default. If false, the type must be listed in {@code
   * grapevine.worker.work-types}, and another handler for the same type in this process overrides
   * this one. The peer validates submitted payloads in either case.
   */
  default boolean isOfferedByDefault() {
    return true;
  }

  /**
   * Whether {@link #concurrency} is only an upper limit rather than real capacity. If so, it is
   * excluded from the machine's slot count in metrics.
   */
  default boolean hasNominalConcurrency() {
    return false;
  }

  /** The options that this handler declares for its jobs. */
  default DeclaredOptions options() {
    return DeclaredOptions.NONE;
  }

  /**
   * Whether a run may leave thread-local state behind, such as a login. If so, each run gets a new
   * thread. Starting that thread can take longer than a very short job itself.
   */
  default boolean needsNewThread() {
    return true;
  }

  /**
   * Runs one job, whose payload has been validated against the schema. The thread is interrupted
   * when the job is cancelled or times out. A result that is returned after that is discarded. An
   * interrupt does not end a read from a {@link java.net.Socket}: use a client that handles
   * interrupts, such as {@link java.net.http.HttpClient}, or set a time limit.
   *
   * <p>Any exception that is not a {@link WorkFailedException} counts as a crash: the failure
   * includes the exception's class and message, and another worker may try.
   *
   * @throws WorkFailedException if the work cannot be done; it says whether another worker might
   *     succeed
   * @throws InterruptedException if the run was interrupted; do not catch it
   */
  WorkResult run(WorkContext job) throws InterruptedException;
}
