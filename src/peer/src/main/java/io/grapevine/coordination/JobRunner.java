package io.grapevine.coordination;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Progress;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.util.Optional;

/** Runs job handlers on this peer. Only {@code close} blocks. */
public interface JobRunner extends AutoCloseable {
  /**
   * Checks whether this worker can run a job with the given requirements. Never blocks.
   *
   * <p>This method alone decides whether a worker is <em>unable to work</em>, for example because
   * its disk is full or an endpoint is down. While the result is a {@linkplain Readiness#isFault
   * fault}, the worker does not bid, declines awards, and reports the reason in its refusals, its
   * announcements and its health status. The result is not cached, so the worker recovers
   * automatically.
   */
  default Readiness readiness(WorkType type, Requirements wanted) {
    return Readiness.READY;
  }

  /** The disk space available for payloads and results, in bytes. Never blocks. */
  default long availableDiskSpace() {
    return Long.MAX_VALUE;
  }

  /**
   * Returns the reason why this machine's settings currently forbid work, for example outside its
   * working hours, or empty if work is allowed. Never blocks.
   */
  default Optional<String> offDuty() {
    return Optional.empty();
  }

  /**
   * Starts the handler. The listener receives exactly one final call, {@code completed} or {@code
   * failed}, on another thread. If the time limit expires, the run fails and another worker may
   * retry the job. That failure is reported once the handler has returned or a grace period has
   * elapsed.
   *
   * @throws IllegalStateException if the assignment is already running
   */
  void start(StartRun run, RunListener listener);

  /**
   * Interrupts a run's handler if it is still running, and discards any further progress and its
   * result. {@code failed} is called once the handler has returned or a grace period has elapsed.
   */
  void stop(Assignment assignment);

  /**
   * Stops all runs, and waits a limited time until each has been reported as failed, so that other
   * workers can retry it. Any later start fails.
   */
  @Override
  void close();

  /**
   * Receives the events of a run on one of the runner's threads. Implementations must not block.
   */
  interface RunListener {

    /** The handler has written to its log. */
    default void logged(Assignment assignment, String text) {}

    /** The handler has reported progress. */
    void progressed(Assignment assignment, Progress progress);

    /** The handler has completed successfully. */
    void completed(Assignment assignment, Content result, Usage usage);

    /** The handler failed or was stopped. */
    void failed(Assignment assignment, Failure failure);
  }

  /** Sets whether the host application is still starting. No jobs are accepted while it is. */
  default void setStarting(boolean isStarting) {}

  /** The number of threads that have ignored their interrupt and are still alive. */
  default int stuckThreads() {
    return 0;
  }
}
