package io.grapevine.storage.rows;

import io.grapevine.coordination.store.AttemptLogs;
import io.grapevine.job.AttemptId;
import io.grapevine.job.LogPiece;
import io.grapevine.job.data.Bytes;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Write;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Optional;
import org.springframework.jdbc.core.RowMapper;

/**
 * Stores each log chunk as a separate row, so that appending writes only the new lines and never
 * updates the job's row.
 */
public record SqlAttemptLogs(Database database, JobTables tables) implements AttemptLogs {
  @Override
  public void append(AttemptId attempt, LogPiece piece) {
    if (database.latestDiskSpace().forNewJobs() < piece.text().size()) {
      return; // The reserved disk space is for the results and outcomes of accepted jobs.
    }
    Write write =
        batch -> {
          batch.execute(
              sql("trim_log", attempt)
                  .with("after", 0)
                  .with("up_to", piece.end() - LogPiece.MAX_SIZE));
          batch.execute(
              sql("trim_log", attempt).with("after", piece.start()).with("up_to", Long.MAX_VALUE));
          batch.execute(
              sql("append_log", attempt)
                  .with("ends_at", piece.end())
                  .with("piece", piece.text().array()));
        };
    // Logs have the same priority as new jobs, so they are rejected first when the writer falls
    // behind.
    var _ = database.writer().submitNew(write, piece.text().size());
  }

  @Override
  public Optional<LogPiece> read(AttemptId attempt, long after) {
    RowMapper<LogPiece> mapper =
        (row, _) -> new LogPiece(row.getLong("ends_at"), Bytes.wrap(row.getBytes("piece")));
    List<LogPiece> pieces = database.list(sql("read_log", attempt).with("after", after), mapper);
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    pieces.forEach(piece -> text.writeBytes(piece.text().array()));
    return pieces.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new LogPiece(pieces.getLast().end(), Bytes.wrap(text.toByteArray())).after(after));
  }

  private Sql sql(String name, AttemptId attempt) {
    return tables.sql(name).with("job", attempt.job()).with("attempt", attempt.number());
  }
}
