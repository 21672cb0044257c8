package io.grapevine.client;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** The job that a {@link JobHandler} method runs. It is thread-safe. */
public interface JobContext {
  /**
   * The id stays the same in all attempts, so it makes a good idempotency key for other services.
   */
  JobId id();

  /** The name of the handler. */
  String type();

  /** The labels with which the job was submitted. */
  Map<String, String> labels();

  /** The number of this attempt, from 1. */
  int attempt();

  /** The time until the handler is interrupted, never negative. */
  Duration timeLeft();

  /**
   * Whether the run has been stopped. Only a handler that computes without blocking needs to ask.
   * One that gives up must throw, since a normal return after its timeout is a success.
   */
  boolean isCancelled();

  /**
   * Reports progress. Only the latest report is sent, a few times a second.
   *
   * @param percent the percentage done, from 0 to 100
   * @param message a human-readable message; shortened to 200 characters
   */
  void progress(int percent, String message);

  /** Adds a line to the job's log, of which the last 64 KiB of each attempt are stored. */
  void log(String line);

  /**
   * A folder for the files of this attempt. It is deleted when the result, which may have {@link
   * Path}s in it, has been read.
   */
  Path folder();
}
