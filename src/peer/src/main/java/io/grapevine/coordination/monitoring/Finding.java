package io.grapevine.coordination.monitoring;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one diagnostic check on a peer.
 *
 * @param subject what was examined, in a few words
 * @param message the result
 * @param advice the recommended action, including any relevant setting, or null if there is none
 * @param waitingType the work type that has waiting jobs but no worker; null for other findings
 */
public record Finding(
    Severity severity,
    String subject,
    String message,
    @Nullable String advice,
    @Nullable String waitingType) {
  public Finding(Severity severity, String subject, String message, @Nullable String advice) {
    this(severity, subject, message, advice, null);
  }

  /** The severity of a finding. */
  public enum Severity {
    /** Something does not work. */
    ERROR,
    /** Something works now but may fail later. */
    WARNING,
    /**
     * Something is limited or absent, possibly on purpose, such as a machine that is switched off.
     */
    NOTE,
    /** Nothing is wrong. */
    OK
  }

  public static Finding ok(String subject, String message) {
    return new Finding(Severity.OK, subject, message, null);
  }

  public static Finding note(String subject, String message, String advice) {
    return new Finding(Severity.NOTE, subject, message, advice);
  }

  public static Finding warning(String subject, String message, String advice) {
    return new Finding(Severity.WARNING, subject, message, advice);
  }

  public static Finding error(String subject, String message, String advice) {
    return new Finding(Severity.ERROR, subject, message, advice);
  }

  /** A diagnostic check. Beans of this type are run in addition to the built-in checks. */
  @FunctionalInterface
  public interface Check {
    /** Runs the check. It runs on its own thread and may block for several seconds. */
    List<Finding> examine();
  }

  /** Runs all diagnostic checks on this peer. */
  public interface Doctor {
    /**
     * Runs the checks and returns the findings, most severe first. This dials other peers, which
     * can take up to 15 seconds.
     */
    List<Finding> examine();
  }
}
