package io.grapevine.storage.maintenance;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Set;

/**
 * The retention priority of a stored file, from lowest to highest. The {@code state} columns store
 * the ordinal, so the order must not change without a migration.
 */
public enum FileState {
  /**
   * The client has released the file's job, or the file belongs to a tree that ran out of disk
   * space.
   */
  RELEASED,
  /** The file is in the payload of a successful job. */
  SPENT_PAYLOAD,
  /** The file is in a result, or belongs to a child of a tree that did not succeed. */
  RESULT,
  /** The file is in the payload of a dead job, which cannot be retried without it. */
  DEAD_PAYLOAD,
  /**
   * The file is in the result of a {@linkplain ResultsQuota protected} job, or in its payload if it
   * is dead.
   */
  PROTECTED,
  /** The file is needed by an unfinished job or a pending callback, or was uploaded recently. */
  NEEDED;

  /** The states of files that no client is expected to download. */
  public static final Set<FileState> DISPOSABLE = Set.of(RELEASED, SPENT_PAYLOAD);

  /** The evictable states that count against the size limit for results. */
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
