package io.grapevine.work.runner;

import io.grapevine.job.WorkType;
import io.grapevine.limits.BoundedMap;
import io.grapevine.worker.Assignment;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs handler crashes. To avoid flooding the log, the stack trace is included only the first time
 * that an exception is thrown at a given place, and then for every thousandth repeat. Other crashes
 * are logged as one line.
 */
final class CrashLog {
  /** Number of identical crashes per logged stack trace. */
  static final int STACK_EVERY = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(CrashLog.class);
  private static final int MAX_KINDS = 100;

  // Guarded by this.
  private final Map<String, Integer> seen = new BoundedMap<>(MAX_KINDS);

  void write(WorkType type, Assignment assignment, Throwable crash) {
    if (isStackDue(type, crash)) {
      LOG.warn("The handler of {} crashed in {}", type, assignment, crash);
    } else {
      String line = crash.toString().lines().findFirst().orElse("");
      LOG.warn("The handler of {} crashed again in {}: {}", type, assignment, line);
    }
  }

  private synchronized boolean isStackDue(WorkType type, Throwable crash) {
    StackTraceElement[] stack = crash.getStackTrace();
    String place = stack.length == 0 ? "" : stack[0].toString();
    String kind = type + " " + crash.getClass().getName() + " " + place;
    return (seen.merge(kind, 1, Integer::sum) - 1) % STACK_EVERY == 0;
  }
}
