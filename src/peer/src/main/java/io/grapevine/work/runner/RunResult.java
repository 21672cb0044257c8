package io.grapevine.work.runner;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Usage;
import org.jspecify.annotations.Nullable;

/** How a run ended. */
sealed interface RunResult {
  /** The handler returned a result, which may report a failure. */
  record Completed(Content result, Usage usage, @Nullable Failure failure) implements RunResult {}

  /** The handler failed or was stopped. */
  record Failed(Failure failure) implements RunResult {}

  /** The peer stops, and resumes the run after its next start. */
  record Suspended() implements RunResult {}
}
