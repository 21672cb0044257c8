package io.grapevine.storage.maintenance;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Set;

/**
 * How much a stored file is still wanted, from least to most. The columns {@code state} have the
 * ordinal, so the order must not change without a migration.
 */
public enum FileState {
  /** Its client is done with the job, or it is a part of a tree that has run out of space. */
  RELEASED,
  /** It is in the payload of a job that has succeeded. */
  SPENT_PAYLOAD,
  /** It is in a result, or belongs to a child of a dead tree. */
  RESULT,
  /** It is in the payload of a dead job, which cannot be retried without it. */
  DEAD_PAYLOAD,
  /** It must stay until its job has been over for an hour. */
  FRESH,
  /** It must stay for an unfinished job, a callback or a recent upload. */
  NEEDED;

  /** The files that count in their client's quota. */
  public static final Set<FileState> IN_QUOTA = Set.of(FRESH, NEEDED);

  /** The files that no client is expected to come back for. */
  public static final Set<FileState> DISPOSABLE = Set.of(RELEASED, SPENT_PAYLOAD);

  /** The files that count against the limit for results. */
  static final Set<FileState> RESULTS = Set.of(RESULT, DEAD_PAYLOAD);

  public static final Set<FileState> EVICTABLE =
      Set.of(RELEASED, SPENT_PAYLOAD, RESULT, DEAD_PAYLOAD);

  @SuppressWarnings("EnumOrdinal")
  int column() {
    return ordinal();
  }

  @SuppressWarnings("EnumOrdinal")
  static FileState of(ResultSet row) throws SQLException {
    return values()[row.getInt("state")];
  }
}
