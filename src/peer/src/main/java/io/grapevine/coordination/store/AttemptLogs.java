package io.grapevine.coordination.store;

import io.grapevine.job.AttemptId;
import io.grapevine.job.LogPiece;
import java.util.Optional;

/** Stores the logs of attempts. A log is deleted with its job. */
public interface AttemptLogs {
  /**
   * Asynchronously stores a log chunk, replacing any chunks that it overlaps. The chunk is lost if
   * the store is unavailable.
   */
  void append(AttemptId attempt, LogPiece piece);

  /**
   * Reads the retained log after the given position, or returns empty if there is none. Blocks on
   * the store.
   */
  Optional<LogPiece> read(AttemptId attempt, long after);
}
