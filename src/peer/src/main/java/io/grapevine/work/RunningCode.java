package io.grapevine.work;

import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the version of the user code that a worker runs. The owner can set it with the attribute
 * {@value Attributes#CODE_VERSION}. Otherwise, the component that loads the code may report it
 * here, as {@code grapevine work} does for Python. Thread-safe.
 *
 * <p>A reported version is shown and recorded, but it is not an attribute that jobs can require,
 * because a reload can change it between a bid and the start of the job.
 */
public final class RunningCode {
  private static volatile Announcement.Code reported = Announcement.Code.NONE;

  private RunningCode() {}

  /**
   * Reports the code version that this process now runs, and the error if the last reload failed.
   */
  public static void report(String version, @Nullable String reloadFailure) {
    reported =
        new Announcement.Code(
            printable(version), reloadFailure == null ? null : printable(reloadFailure));
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), Attributes.MAX_VALUE_LENGTH))
        .replaceAll("[^ -~]", "?");
  }

  /** Returns the reported state. A version among the worker's own attributes takes precedence. */
  public static Announcement.Code of(Attributes own) {
    Announcement.Code code = reported;
    return own.find(Attributes.CODE_VERSION)
        .map(it -> new Announcement.Code(it, code.reloadFailure()))
        .orElse(code);
  }
}
