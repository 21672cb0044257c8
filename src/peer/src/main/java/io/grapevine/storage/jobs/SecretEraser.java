package io.grapevine.storage.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.WorkCatalog;
import io.grapevine.coordination.WorkTypeDescription;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Redacts the secrets in the stored payloads of finished jobs.
 *
 * <p>A job that may have secrets is marked in the transaction that stores it, and the mark changes
 * only together with the payload. So if a crash or an outage of the database prevents an erasure, a
 * later pass makes up for it, also at another requester on the same store.
 */
final class SecretEraser implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SecretEraser.class);
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final int JOBS_PER_PASS = 100;

  private final Database database;
  private final JobTables tables;
  private final WorkCatalog catalog;
  private final PeriodicTask task = PeriodicTask.every(INTERVAL, "store-eraser", this::run);

  private SecretEraser(Database database, JobTables tables, WorkCatalog catalog) {
    this.database = database;
    this.tables = tables;
    this.catalog = catalog;
  }

  /** Starts an eraser, which first does what an earlier process has left undone. */
  static SecretEraser start(Database database, JobTables tables, WorkCatalog catalog) {
    SecretEraser eraser = new SecretEraser(database, tables, catalog);
    // The last process may have died before it truncated SQLite's write-ahead log.
    var _ = database.writer().submitErasure(_ -> {}, 0);
    eraser.task.start();
    return eraser;
  }

  /** Whether a new job has to be marked for later erasure. */
  boolean mayHaveSecrets(JobSpec job) {
    return catalog.hasSecrets(job.type());
  }

  /** Wakes the eraser if the finished job may have secrets. It does not block. */
  void finished(JobSpec job) {
    if (catalog.hasSecrets(job.type())) {
      task.wake();
    }
  }

  private void run() {
    try {
      eraseAll();
    } catch (RuntimeException failed) {
      // Log only the class, because the message may quote a payload.
      LOG.debug("The secrets of finished jobs cannot be erased now: {}", failed.getClass());
    }
  }

  private void eraseAll() {
    for (WorkTypeDescription each : catalog.all()) {
      WorkType type = each.type();
      boolean mayHaveMore = catalog.hasSecrets(type);
      while (mayHaveMore && !task.isClosed()) {
        List<JobId> jobs = due(type);
        jobs.stream().map(job -> erase(job, type)).toList().forEach(CompletableFuture::join);
        mayHaveMore = jobs.size() == JOBS_PER_PASS;
      }
    }
  }

  /** Finds the jobs whose secrets can be erased. */
  private List<JobId> due(WorkType type) {
    return database
        .reads()
        .sql(
            "SELECT id FROM jobs WHERE secrets = 'STORED' AND outcome IS NOT NULL AND type = ?"
                + " LIMIT ?")
        .params(type.name(), JOBS_PER_PASS)
        .query((row, _) -> Columns.job(row.getBytes(1)))
        .list();
  }

  private CompletableFuture<Void> erase(JobId job, WorkType type) {
    Content payload = tables.payload(job).orElse(null);
    Content hidden = payload == null ? null : withoutSecrets(type, payload);
    if (payload == null || hidden == null || hidden.digest().equals(payload.digest())) {
      return database.writer().submit(batch -> mark(batch, job, null), 0, GroupWriter.LAZY);
    }
    Content stored = database.contents().write(hidden, () -> true).join();
    Write erasure =
        batch -> {
          tables.replacePayload(batch, job, stored);
          mark(batch, job, "ERASED");
        };
    return database.writer().submitErasure(erasure, stored.bytes().heapSize());
  }

  /** A damaged payload cannot be searched for its secrets, so all of it is erased. */
  private Content withoutSecrets(WorkType type, Content payload) {
    try {
      return catalog.withoutSecrets(type, payload);
    } catch (RuntimeException unreadable) {
      if (!DamagedDataException.isCauseOf(unreadable)) {
        throw unreadable;
      }
      return Content.of(Content.JSON, "null".getBytes(UTF_8));
    }
  }

  private static void mark(WriteBatch batch, JobId job, @Nullable String secrets)
      throws SQLException {
    batch.add(
        "UPDATE jobs SET secrets = ? WHERE id = ? AND secrets = 'STORED'",
        secrets,
        Columns.id(job));
  }

  @Override
  public void close() {
    task.close();
  }
}
