package io.grapevine.storage.upgrade;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.rows.DamagedJobException;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.ContentColumns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts the {@link OldPayloads} of jobs and schedules. It runs after the files are open, and
 * before any claim. A migration has listed the jobs in the table {@code conversions}, and a job
 * leaves that list in the transaction that converts it. So an interrupted start continues at the
 * next one, and several peers can start together.
 */
public final class StoreUpgrade {
  private static final int JOBS_PER_COMMIT = 100;

  private final Database database;
  private final SqlJobFiles files;
  private final Statements sql;

  /**
   * @param submission null if the job has been deleted, or is damaged
   * @param payload null if retention has dropped it
   * @param state that of a batch, and otherwise null
   */
  private record Row(
      JobId id,
      JobEvent.@Nullable Submitted submission,
      @Nullable Content payload,
      @Nullable String state,
      long version) {}

  private StoreUpgrade(JobTables tables) {
    this.database = tables.database();
    this.files = tables.files();
    this.sql = database.statements(StoreUpgrade.class, "upgrade.sql");
  }

  /**
   * Converts all that is left.
   *
   * @throws StoreException if the store or its files cannot be used now
   */
  public static void run(JobTables tables) {
    try {
      StoreUpgrade upgrade = new StoreUpgrade(tables);
      upgrade.convertSchedules();
      upgrade.convertJobs();
    } catch (IOException | UncheckedIOException | StoreAccessException failed) {
      throw new StoreException(
          "The payloads of an earlier build could not be converted. The next start continues with"
              + " that. The cause: "
              + failed.getMessage(),
          failed);
    }
  }

  private void convertSchedules() {
    for (Optional<Sql> change : database.list(sql.get("scraping_schedules"), this::newTemplate)) {
      change.ifPresent(update -> database.call(batch -> batch.execute(update)));
    }
  }

  private Optional<Sql> newTemplate(ResultSet row, int number) throws SQLException {
    JobEvent.Submitted template;
    try {
      template = (JobEvent.Submitted) EventCodec.decode(row.getString("template"));
    } catch (IllegalArgumentException _) {
      return Optional.empty(); // The schedule reports its damage when it is read.
    }
    byte[] old = row.getBytes("payload");
    byte[] converted = OldPayloads.withoutRendering(template.spec().type(), old);
    Content stored = template.spec().payload();
    if (Arrays.equals(old, converted) || !Digest.of(old).equals(stored.digest())) {
      return Optional.empty();
    }
    return Optional.of(
        sql.get("replace_template")
            .with(
                "template",
                EventCodec.encode(with(template, Content.of(stored.mediaType(), converted))))
            .with("payload", converted)
            .with("name", row.getString("name"))
            .with("client", row.getString("client"))
            .with("old", row.getString("template")));
  }

  private void convertJobs() throws IOException {
    Sql next = sql.get("next_conversions").with("limit", JOBS_PER_COMMIT);
    for (List<Row> rows = database.list(next, this::row);
        !rows.isEmpty();
        rows = database.list(next, this::row)) {
      try (FileFolder.Scope scope = database.folder().open(DiskSpace::aboveReserve)) {
        List<Write> writes = new ArrayList<>();
        for (Row row : rows) {
          Write conversion = conversionOf(row, scope);
          Sql take = sql.get("take_conversion").with("job", row.id());
          writes.add(
              batch -> {
                if (batch.execute(take) > 0) {
                  conversion.addTo(batch);
                }
              });
        }
        database.call(
            batch -> {
              Write.all(writes).addTo(batch);
              return true;
            });
      }
    }
  }

  private Row row(ResultSet row, int number) throws SQLException {
    return new Row(
        Columns.job(row, "id"),
        submission(row.getString("submission")),
        row.getString("payload_type") == null
            ? null
            : ContentColumns.read(row, "payload", database.blobs()),
        row.getString("state"),
        row.getLong("version"));
  }

  private static JobEvent.@Nullable Submitted submission(@Nullable String line) {
    try {
      return line == null
          ? null
          : JobEvent.submission(HistoryText.read(EventCodec.VERSION, line, 1));
    } catch (DamagedJobException _) {
      return null;
    }
  }

  private Write conversionOf(Row row, FileFolder.Scope scope) throws IOException {
    if (row.submission() == null) {
      return _ -> {};
    }
    JobSpec job = row.submission().spec();
    Content old = row.payload();
    if (old != null && !old.isDamaged() && !files.isAnyGone(job.id(), old)) {
      try {
        Content converted = OldPayloads.converted(job.type(), old, scope);
        return converted.digest().equals(old.digest()) ? _ -> {} : replacement(row, old, converted);
      } catch (IOException | UncheckedIOException unreadable) {
        if (!DamagedDataException.isCauseOf(unreadable)) {
          throw unreadable;
        }
      }
    }
    // Its bytes are lost, but a batch must still be known as one.
    Sql relabelling = submissionWith(row, OldPayloads.relabelled(job.payload()));
    return batch -> batch.execute(relabelling);
  }

  private Write replacement(Row row, Content old, Content converted) throws IOException {
    JobSpec job = requireNonNull(row.submission()).spec();
    String state =
        row.state() == null ? null : OldPayloads.stateFor(row.state(), job.type(), converted);
    Content kept = files.keep(job.id(), converted);
    return batch -> {
      batch.execute(submissionWith(row, kept));
      if (batch.execute(ContentColumns.bind(of(row, "replace_payload"), "payload", kept)) == 0) {
        return; // Retention has just dropped the payload, or the job.
      }
      batch.execute(
          of(row, "resize_job")
              .with("size", kept.size())
              .with("row_size", kept.inlineSize())
              .with("inline_size", kept.hasBlobs() ? kept.inlineSize() : null));
      if (state != null) {
        batch.addRequired(
            of(row, "replace_state").with("state", state).with("version", row.version()),
            () -> new StoreAccessException("an older peer is working on the batch " + job.id()));
      }
      replaceFile(batch, job, old, kept);
      for (Digest stored : batch.query(of(row, "fingerprints"), StoreUpgrade::fingerprint)) {
        Digest next = OldPayloads.fingerprints(job, old, kept).getOrDefault(stored, stored);
        batch.execute(of(row, "replace_fingerprint").with("old", stored).with("new", next));
      }
    };
  }

  private void replaceFile(WriteBatch batch, JobSpec job, Content old, Content kept)
      throws SQLException {
    if (old.hasBlobs() || kept.hasBlobs()) {
      files.markFilesChanged(batch, List.of(job.id()));
      batch.execute(
          files
              .sql("delete_use")
              .with("job", job.id())
              .with("digest", old.digest())
              .with("role", SqlJobFiles.Role.PAYLOAD)
              .with("since", Long.MAX_VALUE));
      files.use(batch, job, SqlJobFiles.Role.PAYLOAD, kept);
    }
  }

  private static Digest fingerprint(ResultSet row, int number) throws SQLException {
    return Digest.ofDigest(row.getBytes("fingerprint"));
  }

  private Sql submissionWith(Row row, Content payload) {
    return of(row, "replace_submission")
        .with("submission", HistoryText.line(0, with(requireNonNull(row.submission()), payload)))
        .with("payload_type", payload.mediaType());
  }

  private static JobEvent.Submitted with(JobEvent.Submitted old, Content payload) {
    return new JobEvent.Submitted(
        old.job(), old.at(), old.spec().withPayload(payload), old.requester());
  }

  private Sql of(Row row, String statement) {
    return sql.get(statement).with("job", row.id());
  }
}
