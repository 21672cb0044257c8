package io.grapevine.work.runner;

import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.util.Optional;

/** The job whose handler runs on this thread. */
public record CurrentJob(WorkHandler handler, WorkContext context) {
  private static final ScopedValue<CurrentJob> CURRENT = ScopedValue.newInstance();

  /** Returns the job that is running on this thread, or empty outside a handler. */
  public static Optional<CurrentJob> get() {
    return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
  }

  WorkResult run() throws InterruptedException {
    return ScopedValue.where(CURRENT, this).call(() -> handler.run(context));
  }
}
