package io.grapevine.testing;

import io.grapevine.coordination.store.AttemptLogs;
import io.grapevine.job.AttemptId;
import io.grapevine.job.LogPiece;
import java.util.Optional;

/** A base for doubles of {@link AttemptLogs}, with the answers of an empty store. */
public interface StubJobLogs extends AttemptLogs {
  @Override
  default void append(AttemptId attempt, LogPiece piece) {}

  @Override
  default Optional<LogPiece> read(AttemptId attempt, long after) {
    return Optional.empty();
  }
}
