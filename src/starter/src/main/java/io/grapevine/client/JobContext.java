package io.grapevine.client;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The job that a {@link JobHandler} method is running. Thread-safe. */
public interface JobContext {
  /**
   * The job's id. It is the same in all attempts, so it makes a good idempotency key for other
   * services.
   */
  JobId id();

  /** The job's work type. */
  String type();

  /** The labels with which the job was submitted. */
  Map<String, String> labels();

  /** The number of this attempt, starting at 1. */
  int attempt();

  /** The time until the handler is interrupted, never negative. */
  Duration timeLeft();

  /**
   * Whether this run has been cancelled. Only a handler that computes without blocking needs to
   * check this. The attempt has then failed, even if the handler returns normally.
   */
  boolean isCancelled();

  /**
   * Reports progress. Only the latest report is sent, a few times a second.
   *
   * @param percent the percentage done; limited to the range from 0 to 100
   * @param message a human-readable message, or null for none; shortened to 200 characters
   */
  void progress(int percent, @Nullable String message);

  /** Appends a line to the job's log. The last 64 KiB of each attempt are stored. */
  void log(@Nullable String line);

  /**
   * A working folder for this attempt. It is deleted after the result has been read, so the result
   * may contain {@link Path}s to files in it.
   */
  Path folder();
}
