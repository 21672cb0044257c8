package io.grapevine.client;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A snapshot of a job's state. */
public interface JobInfo {
  JobId id();

  String type();

  JobStatus status();

  Map<String, String> labels();

  Instant submittedAt();

  /**
   * When the job is or was due, as set by {@link JobBuilder#runAt}, {@link JobBuilder#delay} or the
   * tick of its schedule. Empty if the job was due when it was submitted.
   */
  Optional<Instant> runAt();

  /** When the job finished; empty until then. */
  Optional<Instant> finishedAt();

  /** The attempts that have started, oldest first. */
  List<Attempt> attempts();

  /** A sentence that explains why the job finished without success; otherwise empty. */
  Optional<String> failure();

  /** One run of the job. */
  interface Attempt {
    /** The name of the machine that ran the attempt. */
    String worker();

    Instant startedAt();

    /** When the attempt ended; empty while it is running. */
    Optional<Instant> endedAt();

    /** A description of the error, or an empty string if there was none. */
    String detail();

    /** The stack trace of the handler's exception, including causes. Long traces are truncated. */
    Optional<String> stackTrace();
  }
}
