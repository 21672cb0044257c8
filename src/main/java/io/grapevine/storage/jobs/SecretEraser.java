package io.grapevine.storage.jobs;

import io.grapevine.coordination.WorkCatalog;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replaces the payloads of finished jobs by their form without secrets. */
final class SecretEraser {
  private static final Logger LOG = LoggerFactory.getLogger(SecretEraser.class);

  /** Payloads whose writes wait for one commit. */
  private static final int AT_ONCE = 100;

  private final Database database;
  private final JobTables tables;
  private final WorkCatalog catalog;

  SecretEraser(Database database, JobTables tables, WorkCatalog catalog) {
    this.database = database;
    this.tables = tables;
    this.catalog = catalog;
  }

  /** Does not block. A share waits for its batch, which may run its items again. */
  void finished(JobSpec job) {
    if (catalog.hasSecrets(job.type()) && (job.batch() == null || job.isBatch())) {
      Thread.ofPlatform().name("store-eraser").daemon().start(() -> erase(job.id(), job.type()));
    }
  }

  private void erase(JobId job, WorkType type) {
    try {
      List<JobId> ids =
          database
              .reads()
              .sql("SELECT id FROM jobs WHERE id = ? OR batch = ?")
              .params(Columns.id(job), Columns.id(job))
              .query((row, _) -> Columns.job(row.getBytes(1)))
              .list();
      for (int from = 0; from < ids.size(); from += AT_ONCE) {
        ids.subList(from, Math.min(ids.size(), from + AT_ONCE)).stream()
            .map(id -> replace(id, type))
            .toList()
            .forEach(CompletableFuture::join);
      }
    } catch (RuntimeException failed) {
      // The exception may quote the payload.
      LOG.warn("The secrets of job {} could not be erased. They go when the job is deleted.", job);
    }
  }

  private CompletableFuture<Void> replace(JobId id, WorkType type) {
    Content payload = tables.content(id, JobTables.PAYLOAD).orElseThrow();
    Content hidden = catalog.withoutSecrets(type, payload);
    if (hidden.digest().equals(payload.digest())) {
      return CompletableFuture.completedFuture(null);
    }
    Content stored = database.contents().write(hidden, () -> true).join();
    return database
        .writer()
        .submitErasure(
            batch -> tables.replacePayload(batch, id, stored), stored.bytes().heapSize());
  }
}
