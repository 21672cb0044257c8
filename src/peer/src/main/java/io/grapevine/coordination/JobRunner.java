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
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Port: runs the work of a peer. Only {@code pause} and {@code close} wait. */
public interface JobRunner extends AutoCloseable {
  /**
   * Whether this worker can do a job with these requirements. Never waits.
   *
   * <p>This is the one place that says whether a worker is <em>unable to work</em>, be it for a
   * full disk or for an endpoint that is down. While the answer is a {@linkplain Readiness#isFault
   * fault}, the worker does not bid, declines awards, and names the reason in its refusals, its
   * announcements and its health. It is asked anew each time, so the worker recovers by itself.
   */
  default Readiness readiness(WorkType type, Requirements wanted) {
    return Readiness.READY;
  }

  /** The bytes of payloads and results for which the disk has room. Never waits. */
  default long room() {
    return Long.MAX_VALUE;
  }

  /** Whether jobs of this type wait until finished jobs have freed disk space. Never blocks. */
  default boolean awaitsDiskSpace(WorkType type) {
    return false;
  }

  /**
   * Why the settings of this machine allow no work at the moment, such as its hours; empty if they
   * do. Never waits.
   */
  default Optional<String> offDuty() {
    return Optional.empty();
  }

  /**
   * The remaining time of the owner's {@code MachinePause}, or zero if there is none. Never blocks.
   */
  default Duration pausedFor() {
    return Duration.ZERO;
  }

  /**
   * Begins, changes or ends the owner's {@code MachinePause}, and waits until that is on the disk.
   * During a pause the runner is {@linkplain #offDuty off duty}, and gives its runs back.
   *
   * @param length the length of the pause; zero ends the pause
   * @param grace the time in which a run may still finish
   */
  default void pause(Duration length, Duration grace) throws IOException {}

  /**
   * Starts the handler. Exactly one of {@code completed} and {@code failed} follows, on another
   * thread, and nothing after it. When its time limit expires, the run fails, and another worker
   * may try. That failure is reported when the handler has returned or a grace period is over.
   *
   * @throws IllegalStateException if this assignment runs already
   */
  void start(StartRun run, RunListener listener);

  /**
   * Interrupts the handler of a run, if the run is not over. Its progress and result are dropped
   * from now on. {@code failed} follows when the handler has returned or a grace period is over.
   */
  void stop(Assignment assignment);

  /**
   * Stops all runs, and waits a limited time until each has been reported as failed, so that other
   * workers can retry it. Any later start fails.
   */
  @Override
  void close();

  /** Receives the events of a run, on a thread of the runner. No method waits. */
  interface RunListener {

    /** The handler has written to its log. */
    default void logged(Assignment assignment, String text) {}

    /** The handler reports how far it is. */
    void progressed(Assignment assignment, Progress progress);

    /** The handler is done. */
    void completed(Assignment assignment, Content result, Usage usage);

    /** The handler failed or was stopped. */
    void failed(Assignment assignment, Failure failure);
  }

  /** Holds jobs back while the application around the peer is not ready for them. */
  default void setStarting(boolean isStarting) {}

  /** The number of threads that have ignored their interrupt and are still alive. */
  default int stuckThreads() {
    return 0;
  }
}
