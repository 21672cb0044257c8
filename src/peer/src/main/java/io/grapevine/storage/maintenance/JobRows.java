package io.grapevine.storage.maintenance;

import io.grapevine.job.JobId;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** The operations on the job tables that the maintenance tasks need. */
public interface JobRows {
  /** Returns the named statement from {@code jobs.sql}. */
  Sql sql(String name);

  /**
   * Deletes finished jobs, except those that another transaction has locked.
   *
   * @return the deleted jobs; empty if they have too many idempotency keys to update in one
   *     transaction, in which case the caller repeats the call
   */
  Optional<List<JobId>> tryDelete(WriteBatch batch, List<JobId> jobs) throws SQLException;
}
