package io.grapevine.work;

import io.grapevine.job.WorkType;
import org.jspecify.annotations.Nullable;

/**
 * A work type. To add one, implement this interface and make the class a bean. The peer then bids
 * for such jobs, and validates the payloads that are submitted to it.
 *
 * <p>One instance serves all runs at once, so keep the state of a run in local variables. Each run
 * has a platform thread of its own: it may compute and it may block. A job may run more than once,
 * here or on another worker, unless its client asked for at-most-once.
 *
 * <p>A handler needs only {@link #type} and {@link #run}. For more, it implements either of two
 * optional interfaces:
 *
 * <ul>
 *   <li>A {@link ReadinessReporter} says in its bids whether and how well this worker can do a job
 *       now.
 *   <li>A {@link PayloadInspector} names the requirements and secrets in a payload.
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
   * JSON Schema (draft 2020-12) of the result, as text. It only describes, and is never checked. A
   * file is a string of the format {@code binary}.
   */
  default String resultSchema() {
    return "{}";
  }

  /** Whether payloads are checked against the schema. If not, it only describes them. */
  default boolean enforcesSchema() {
    return true;
  }

  /** A valid payload as JSON text; null if there is no example. */
  default @Nullable String example() {
    return null;
  }

  /** Number of runs at once on one worker, or {@link #FOUND_BY_WORKER}. */
  default int concurrency() {
    return FOUND_BY_WORKER;
  }

  /**
   * Whether a worker does this type without being asked. If not, it does so only if {@code
   * grapevine.worker.work-types} names the type, and another handler of that name in this process
   * replaces this one. The peer checks submitted payloads in either case.
   */
  default boolean isOfferedByDefault() {
    return true;
  }

  /**
   * Whether {@link #concurrency} is a mere ceiling, which the machine's slots in meters leave out.
   */
  default boolean hasNominalConcurrency() {
    return false;
  }

  /** The options that this handler declares for its jobs. */
  default DeclaredOptions options() {
    return DeclaredOptions.NONE;
  }

  /**
   * Whether a run may leave thread-local state behind, such as a login. Each run then gets a new
   * thread, which costs more than a very short job does.
   */
  default boolean needsNewThread() {
    return true;
  }

  /**
   * Does one job, whose payload satisfies the schema. The thread is interrupted when the job is
   * cancelled or its time is over. A handler that gives up must throw, since a normal return after
   * the attempt's timeout is a success. An interrupt does not end a read from a {@link
   * java.net.Socket}: use a client that handles interrupts, such as {@link
   * java.net.http.HttpClient}, or set a time limit.
   *
   * <p>Any exception that is not a {@link WorkFailedException} counts as a crash: the failure names
   * its class and message, and another worker may try.
   *
   * @throws WorkFailedException if the work cannot be done; it says whether another worker might
   *     succeed
   * @throws InterruptedException if the run was interrupted; do not catch it
   */
  WorkResult run(WorkContext job) throws InterruptedException;
}
