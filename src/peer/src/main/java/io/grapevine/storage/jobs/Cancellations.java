package io.grapevine.storage.jobs;

import io.grapevine.job.JobId;
import io.grapevine.job.StopSignal;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The table of cancellations that one requester has accepted for the jobs of another. A row stays
 * until its job is deleted, so it also reaches a requester that takes the job over later.
 */
final class Cancellations {
  record Request(JobId job, String reason, @Nullable StopSignal signal) {}

  private Cancellations() {}

  static void add(WriteBatch batch, JobId job, String reason, @Nullable StopSignal signal)
      throws SQLException {
    batch.add(
        "INSERT INTO job_cancellations (job, signal, reason) VALUES (?, ?, ?)"
            + " ON CONFLICT DO NOTHING",
        Columns.id(job),
        signal == null ? "" : signal.name(),
        reason);
  }

  /** The requests for the unfinished jobs of a requester. */
  static List<Request> pendingAt(PeerId owner, JdbcClient reads) {
    return reads
        .sql(
            "SELECT job, signal, reason FROM job_cancellations JOIN jobs ON id = job"
                + " WHERE owner = ? AND outcome IS NULL")
        .param(owner.toString())
        .query(
            (row, _) ->
                new Request(
                    Columns.job(row.getBytes(1)),
                    row.getString(3),
                    row.getString(2).isEmpty() ? null : StopSignal.valueOf(row.getString(2))))
        .list();
  }
}
