package io.grapevine.client;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The state of a job at one moment. */
public interface JobInfo {
  JobId id();

  String type();

  JobStatus status();

  Map<String, String> labels();

  Instant submittedAt();

  /** Empty until the job is over. */
  Optional<Instant> finishedAt();

  /** The attempts that have started, the oldest first. */
  List<Attempt> attempts();

  /** Why the job has ended without success, as a sentence. */
  Optional<String> failure();

  /** One run of the job. */
  interface Attempt {
    /** The name of the machine. */
    String worker();

    Instant startedAt();

    /** Empty while it runs. */
    Optional<Instant> endedAt();

    /** What went wrong; an empty text if nothing did. */
    String detail();

    /** The stack trace of what the handler has thrown, with its causes. A long one is shortened. */
    Optional<String> stackTrace();
  }
}
