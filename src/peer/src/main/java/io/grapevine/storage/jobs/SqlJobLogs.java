package io.grapevine.storage.jobs;

import io.grapevine.coordination.JobLogs;
import io.grapevine.job.AttemptId;
import io.grapevine.job.LogPiece;
import io.grapevine.job.data.Bytes;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Write;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Optional;
import org.springframework.jdbc.core.RowMapper;

/**
 * Stores each piece of a log as a row, so that a job writes only its new lines and never its own
 * row.
 */
record SqlJobLogs(Database database, JobTables tables) implements JobLogs {
  @Override
  public void append(AttemptId attempt, LogPiece piece) {
    if (database.latestRoom().forNewJobs() < piece.text().size()) {
      return; // The reserve is for the results and outcomes of accepted jobs.
    }
    byte[] job = Columns.id(attempt.job());
    Write write =
        batch -> {
          batch.execute(
              tables.sql("trim_log"), job, attempt.number(), 0, piece.end() - LogPiece.MAX_SIZE);
          batch.execute(
              tables.sql("trim_log"), job, attempt.number(), piece.start(), Long.MAX_VALUE);
          batch.execute(
              tables.sql("append_log"), attempt.number(), piece.end(), piece.text().array(), job);
        };
    // Like a new job, a log is refused first when the writer falls behind.
    var _ = database.writer().submitNew(write, piece.text().size());
  }

  @Override
  public Optional<LogPiece> read(AttemptId attempt, long after) {
    RowMapper<LogPiece> mapper =
        (row, _) -> new LogPiece(row.getLong("ends_at"), Bytes.wrap(row.getBytes("piece")));
    byte[] job = Columns.id(attempt.job());
    var query = database.query(tables.sql("read_log"), mapper, job, attempt.number(), after);
    List<LogPiece> pieces = StoreFailures.read(query::list);
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    pieces.forEach(piece -> text.writeBytes(piece.text().array()));
    return pieces.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new LogPiece(pieces.getLast().end(), Bytes.wrap(text.toByteArray())).after(after));
  }
}
