package io.grapevine.coordination.store;

import io.grapevine.job.AttemptId;
import io.grapevine.job.LogPiece;
import java.util.Optional;

/** Port: the stored logs of attempts. A log is deleted with its job. */
public interface AttemptLogs {
  /**
   * Stores a piece in place of any that it overlaps, without waiting. It is lost if the store is
   * down.
   */
  void append(AttemptId attempt, LogPiece piece);

  /** Reads what is kept after a position; empty if there is nothing. Waits for the store. */
  Optional<LogPiece> read(AttemptId attempt, long after);
}
