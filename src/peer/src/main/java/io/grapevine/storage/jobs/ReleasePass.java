package io.grapevine.storage.jobs;

import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.RowMapper;

/**
 * One transaction that moves scheduled jobs on, and claims those that are due for this requester.
 *
 * <p>A scheduled job is a row without an owner. Its column {@code waits_for} says what holds it
 * back, and each value has a partial index, so a pass only touches the rows that it changes:
 *
 * <pre>
 * PREDECESSOR --> TIME --> KEY --> ROOM --> released to a requester
 *                  ^                              |
 *                  +---------- backoff -----------+
 * </pre>
 *
 * <p>A job skips the states that do not apply to it. For example, A and B have the same concurrency
 * key, and C names A in {@code after}. The first pass finds A and B due, grants the key to A, which
 * is older, and releases it. When A has succeeded, the next pass grants the key to B, and lets C go
 * on to {@code TIME}, which it passes at once.
 *
 * <p>The transaction that ends a job knows nothing of this. A job that others may wait for is
 * marked as {@code awaited}, so its outcome puts it into the index of finished jobs that a pass has
 * yet to process. The pass clears the mark before it reads the waiting jobs, and a new successor
 * sets it again. Both lock the job's row, so no wake-up is lost between requesters.
 *
 * <p>On PostgreSQL an advisory lock lets one pass run at a time, which is what keeps a concurrency
 * limit across requesters. Every step follows from the rows alone, so a pass may be repeated.
 */
final class ReleasePass {
  /** Most jobs in each step, so that a pass does not delay other writes for long. */
  private static final int STEP_MAX = 500;

  /** Whether a pass would find anything, apart from jobs whose time has come. */
  static final String HAS_WORK =
      "EXISTS (SELECT 1 FROM jobs WHERE waits_for = 'ROOM')"
          + " OR EXISTS (SELECT 1 FROM jobs WHERE awaited = 1 AND outcome IS NOT NULL)"
          + " OR EXISTS (SELECT 1"
          + Cancellations.WITH_JOBS
          + " AND (waits_for IS NOT NULL OR outcome IS NOT NULL))";

  private static final String LOCK =
      "SELECT 1 WHERE pg_try_advisory_xact_lock(hashtext('grapevine ' || current_schema()))";

  private static final String NOTICE_ENDS =
      """
      UPDATE jobs SET awaited = NULL
      WHERE id IN (SELECT id FROM jobs WHERE awaited = 1 AND outcome IS NOT NULL LIMIT ?)
      RETURNING id, outcome, concurrency_key
      """;

  private static final String FREE_SUCCESSORS =
      """
      UPDATE jobs SET waits_for = 'TIME'
      WHERE id IN (SELECT job FROM job_predecessors WHERE predecessor = ?) AND waits_for = 'PREDECESSOR'
        AND NOT EXISTS (SELECT 1 FROM job_predecessors WHERE job = jobs.id AND predecessor <> ?)
      """;

  private static final String CANCEL_SUCCESSORS =
      """
      INSERT INTO job_cancellations (job, signal, reason)
      SELECT job, '', ? FROM job_predecessors WHERE predecessor = ? ON CONFLICT DO NOTHING
      """;

  private static final String PASS_TIME =
      """
      UPDATE jobs SET waits_for = CASE WHEN concurrency_key IS NULL OR holds_key = 1 THEN 'ROOM' ELSE 'KEY' END
      WHERE id IN (SELECT id FROM jobs WHERE waits_for = 'TIME' AND due_at <= ? ORDER BY due_at LIMIT ?)
      RETURNING CASE WHEN waits_for = 'KEY' THEN concurrency_key ELSE '' END
      """;

  private static final String COUNT_HOLDERS =
      "SELECT count(*) FROM jobs WHERE concurrency_key = ? AND holds_key = 1 AND outcome IS NULL";

  /**
   * Grants a concurrency key to the oldest due job. Due jobs that are still in {@code TIME} are
   * included, so that a younger job cannot overtake them.
   */
  private static final String GRANT_KEY =
      """
      UPDATE jobs SET holds_key = 1, waits_for = 'ROOM'
      WHERE concurrency_limit > ? AND id = (
        SELECT id FROM jobs WHERE concurrency_key = ? AND holds_key = 0 AND outcome IS NULL
          AND waits_for IN ('TIME', 'KEY') AND due_at <= ? ORDER BY id LIMIT 1)
      """;

  private static final String NEXT_LANE =
      "SELECT lane FROM jobs WHERE waits_for = 'ROOM' AND lane > ? ORDER BY lane LIMIT 1";

  private static final String FIRST_OF_LANE =
      "SELECT id, content_size, batch FROM jobs WHERE waits_for = 'ROOM' AND lane = ?"
          + " ORDER BY due_at, id LIMIT ?";

  private final WriteBatch batch;
  private final PeerId self;
  private final long now;
  private final Consumer<JobId> claims;

  /** The concurrency keys to re-examine, because a holder has finished or a new job is waiting. */
  private final Set<String> keys = new LinkedHashSet<>();

  private int claimed;
  private boolean hasMore;

  private record Ended(JobId id, JobStatus outcome, @Nullable String key) {}

  private record Due(JobId id, long size, boolean isBatch) {}

  /**
   * @param claims gets each job that belongs to this requester if the transaction commits
   */
  ReleasePass(WriteBatch batch, PeerId self, Instant now, Consumer<JobId> claims) {
    this.batch = batch;
    this.self = self;
    this.now = Columns.nanos(now);
    this.claims = claims;
  }

  /** Runs the pass, and returns whether another one should follow at once. */
  boolean run(Dialect dialect, QueueRoom room) throws SQLException {
    if (dialect == Dialect.POSTGRESQL && batch.query(LOCK, (_, _) -> true).isEmpty()) {
      return true;
    }
    noticeEnds();
    step(batch.query(PASS_TIME, (row, _) -> row.getString(1), now, STEP_MAX)).forEach(keys::add);
    keys.remove("");
    for (String key : keys) {
      grant(key);
    }
    claimCancelled();
    claimDue(room);
    return hasMore || claimed >= STEP_MAX;
  }

  private <T> List<T> step(List<T> rows) {
    hasMore |= rows.size() == STEP_MAX;
    return rows;
  }

  private void noticeEnds() throws SQLException {
    RowMapper<Ended> mapper =
        (row, _) ->
            new Ended(
                Columns.job(row.getBytes(1)),
                JobStatus.valueOf(row.getString(2)),
                row.getString(3));
    for (Ended job : step(batch.query(NOTICE_ENDS, mapper, STEP_MAX))) {
      byte[] id = Columns.id(job.id());
      if (job.outcome() == JobStatus.SUCCEEDED) {
        batch.execute(FREE_SUCCESSORS, id, id);
      } else {
        String reason = "its predecessor %s ended as %s".formatted(job.id(), job.outcome());
        batch.execute(CANCEL_SUCCESSORS, reason, id);
      }
      batch.execute("DELETE FROM job_predecessors WHERE predecessor = ?", (Object) id);
      Optional.ofNullable(job.key()).ifPresent(keys::add);
    }
  }

  private void grant(String key) throws SQLException {
    int holders = batch.query(COUNT_HOLDERS, (row, _) -> row.getInt(1), key).getFirst();
    while (batch.execute(GRANT_KEY, holders, key, now) > 0) {
      holders++;
    }
  }

  /** Releases cancelled jobs whatever they wait for, because only the scheduler can end a job. */
  private void claimCancelled() throws SQLException {
    batch.execute(
        "DELETE FROM job_cancellations WHERE job IN (SELECT job"
            + Cancellations.WITH_JOBS
            + " AND outcome IS NOT NULL)");
    String sql =
        "SELECT id, content_size, batch"
            + Cancellations.WITH_JOBS
            + " AND waits_for IS NOT NULL LIMIT ?";
    QueueRoom room = new QueueRoom();
    for (Due job : batch.query(sql, ReleasePass::due, STEP_MAX)) {
      hasMore |= !claim(job, "", room);
    }
  }

  private void claimDue(QueueRoom room) throws SQLException {
    String lane = "";
    while (claimed < STEP_MAX && !room.isFull()) {
      List<String> next = batch.query(NEXT_LANE, (row, _) -> row.getString(1), lane);
      if (next.isEmpty()) {
        return;
      }
      lane = next.getFirst();
      if (!room.isFull(lane)) {
        for (Due job : batch.query(FIRST_OF_LANE, ReleasePass::due, lane, STEP_MAX - claimed)) {
          claim(job, lane, room);
        }
      }
    }
  }

  private static Due due(ResultSet row, int number) throws SQLException {
    return new Due(Columns.job(row.getBytes(1)), row.getLong(2), row.getBytes(3) != null);
  }

  /** Returns false if there is no room for the job. */
  private boolean claim(Due job, String lane, QueueRoom room) throws SQLException {
    if (room.isFull(lane)) {
      return false;
    }
    room.add(lane, job.size(), job.isBatch());
    batch.execute(
        "UPDATE jobs SET owner = ?, status = 'QUEUED', waits_for = NULL WHERE id = ?",
        self.toString(),
        Columns.id(job.id()));
    claims.accept(job.id());
    claimed++;
    return true;
  }
}
