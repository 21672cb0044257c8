package io.grapevine.storage.maintenance;

import io.grapevine.job.JobId;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.util.List;

/** The operations on the job tables that the maintenance tasks need. */
public interface JobRows {
  /** Returns the named statement from {@code jobs.sql}. */
  Sql sql(String name);

  /**
   * The result of one transaction.
   *
   * @param deleted the deleted jobs, including the earlier jobs of their series
   * @param left the jobs that did not fit into the transaction
   * @param busy the jobs of whose series a member is locked, or has successors that have not been
   *     updated yet
   */
  record Deletion(List<JobId> deleted, List<JobId> left, List<JobId> busy) {}

  /**
   * Deletes some of the given jobs, each with its whole series. Ignores a job unless it is
   * finished, and the latest of its series.
   */
  Deletion deleteSeries(WriteBatch batch, List<JobId> jobs) throws SQLException;
}
