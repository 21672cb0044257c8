package io.grapevine.coordination.monitoring;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Failure;
import io.grapevine.job.TraceParent;
import io.grapevine.job.WorkType;
import io.grapevine.worker.Assignment;
import java.util.Optional;

/** Propagates a job's trace context between peers. No method blocks or throws. */
public interface JobTracing extends AutoCloseable {
  /** A no-op implementation. */
  JobTracing NONE = new JobTracing() {};

  /**
   * Returns the calling thread's trace context, which is stored with any job that the thread
   * submits.
   */
  default Optional<TraceParent> current() {
    return Optional.empty();
  }

  /**
   * The trace to send to the worker of an attempt; empty if the attempt is not traced. Called on
   * the loop thread.
   */
  default Optional<TraceParent> ofAttempt(AttemptId attempt) {
    return Optional.empty();
  }

  /**
   * Records the trace context that arrived with a job's payload. Called from any thread, before the
   * run starts.
   */
  default void awarded(Assignment assignment, TraceParent parent) {}

  /**
   * Opens the trace of a run. The handler's thread calls this, and must close the returned trace.
   */
  default RunTrace run(Assignment assignment, WorkType type) {
    return RunTrace.NONE;
  }

  /** Called when the peer has stopped. No further events will arrive for unfinished jobs. */
  @Override
  default void close() {}

  /** The trace of one run. */
  interface RunTrace extends AutoCloseable {
    /** The no-op trace for a run that is not traced. */
    RunTrace NONE = new RunTrace() {};

    /**
     * The trace context to propagate, so that the handler's outgoing calls become children of the
     * run.
     */
    default Optional<TraceParent> parent() {
      return Optional.empty();
    }

    /** Marks the run as failed. */
    default void failed(Failure failure) {}

    @Override
    default void close() {}
  }
}
