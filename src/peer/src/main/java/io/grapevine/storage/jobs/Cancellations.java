package io.grapevine.storage.jobs;

import io.grapevine.job.JobId;
import io.grapevine.job.StopSignal;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The table of cancellations for jobs that are scheduled, or that another requester runs. A row
 * stays until its job is over, so it reaches whichever requester gets the job.
 */
final class Cancellations {
  /** CROSS JOIN makes SQLite begin with this table, which is usually empty. */
  static final String WITH_JOBS = " FROM job_cancellations CROSS JOIN jobs WHERE id = job";

  private static final String COLUMNS = "SELECT job, signal, reason";

  private Cancellations() {}

  static void add(WriteBatch batch, CancelRequested request) throws SQLException {
    batch.add(
        "INSERT INTO job_cancellations (job, signal, reason) VALUES (?, ?, ?)"
            + " ON CONFLICT DO NOTHING",
        Columns.id(request.job()),
        request.signal() == null ? "" : request.signal().name(),
        request.reason());
  }

  /** The requests for the unfinished jobs of a requester. */
  static List<CancelRequested> pendingAt(PeerId owner, JdbcClient reads) {
    return reads
        .sql(COLUMNS + WITH_JOBS + " AND owner = ? AND outcome IS NULL")
        .param(owner.toString())
        .query((row, _) -> request(row))
        .list();
  }

  /**
   * Finds a cancellation of the job, preferring one without a signal, which ends the job at once.
   */
  static Optional<CancelRequested> of(JobId job, JdbcClient reads) {
    return reads
        .sql(COLUMNS + " FROM job_cancellations WHERE job = ? ORDER BY signal LIMIT 1")
        .param(Columns.id(job))
        .query((row, _) -> request(row))
        .optional();
  }

  private static CancelRequested request(ResultSet row) throws SQLException {
    String signal = row.getString(2);
    return new CancelRequested(
        Columns.job(row.getBytes(1)),
        row.getString(3),
        signal.isEmpty() ? null : StopSignal.valueOf(signal));
  }
}
