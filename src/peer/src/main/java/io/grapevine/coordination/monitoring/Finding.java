package io.grapevine.coordination.monitoring;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One result of the examination of a peer.
 *
 * @param subject what was examined, in a few words
 * @param message the result
 * @param advice what to do, with the setting that helps; null if nothing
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
    /** Something may fail later. */
    WARNING,
    /** Something is limited or absent, which may be intended, as with a machine that is off. */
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

  /** One part of the examination. Each bean of this type is run beside the built-in checks. */
  @FunctionalInterface
  public interface Check {
    /** Examines one part of the peer now. It has a thread of its own, and may wait for seconds. */
    List<Finding> examine();
  }

  /** Port: examines this peer. */
  public interface Doctor {
    /**
     * Examines the peer; the worst findings come first. Dials other peers, which can need 15
     * seconds.
     */
    List<Finding> examine();
  }
}
