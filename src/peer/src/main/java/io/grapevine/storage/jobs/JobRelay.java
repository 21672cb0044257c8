package io.grapevine.storage.jobs;

import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.JobId;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The store's side of a transactional outbox. It stores each job of an outbox exactly once,
 * although the outbox is in another database and several instances read it.
 *
 * <p>A job is stored together with a <em>receipt</em>, which outlives the job. So a row that is
 * relayed again after a crash creates no second job, even if the first one has run and been
 * deleted.
 *
 * <p>A receipt is deleted after its outbox row. However, a stalled instance may have read that row
 * earlier, and may relay it at any later time. The <em>epoch</em> is a fencing token against that.
 * It changes whenever receipts are deleted, and {@link #store} refuses an earlier one. A caller
 * therefore reads the epoch, then checks which rows are still in the outbox, and then stores those.
 *
 * <p>All methods block, and throw a {@link io.grapevine.coordination.StoreAccessException} if the
 * store is unavailable. Thread-safe.
 */
public final class JobRelay {
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private final Database database;
  private final Statements sql;
  private final JobIntake intake;

  JobRelay(Database database, JobIntake intake) {
    this.database = database;
    this.sql = database.statements(JobRelay.class, "relay.sql");
    this.intake = intake;
  }

  public String epoch() {
    return StoreFailures.read(
            () -> database.first(sql.get("find_epoch"), (row, _) -> row.getString("value")))
        .orElse("");
  }

  /**
   * Stores those of the jobs that were never relayed before, in their order and in one commit.
   *
   * @return the jobs that were new, or empty if the epoch has ended and nothing was stored
   */
  public Optional<List<NewJob>> store(String epoch, List<NewJob> jobs) {
    var added = new AtomicReference<Optional<List<NewJob>>>(Optional.empty());
    Write write =
        batch -> {
          StoreLock.KEYS_AND_RATES.acquire(batch);
          boolean isCurrent = batch.execute(sql.get("confirm_epoch").with("epoch", epoch)) > 0;
          added.set(isCurrent ? Optional.of(insertNew(batch, jobs)) : Optional.empty());
        };
    long bytes = jobs.stream().mapToLong(job -> job.spec().payload().size()).sum();
    return StoreFailures.await(
        database
            .writer()
            .submitNew(write, bytes)
            .thenApply(
                _ -> {
                  added.get().ifPresent(intake::arrived);
                  return added.get();
                }),
        WRITE_TIMEOUT);
  }

  private List<NewJob> insertNew(WriteBatch batch, List<NewJob> jobs) throws SQLException {
    List<JobId> ids = jobs.stream().map(it -> it.spec().id()).toList();
    Sql insert = sql.get("insert_receipts").with("value", "");
    Set<String> newReceipts =
        Set.copyOf(
            batch.queryAll(
                ids.stream().map(id -> insert.with("name", receipt(id))).toList(),
                (row, _) -> row.getString("name")));
    // A job that was stored before the upgrade to schema 9 has no receipt.
    Set<JobId> known =
        Set.copyOf(batch.query(sql.get("known_jobs").with("ids", ids), JobTables::id));
    List<NewJob> added = new ArrayList<>();
    for (NewJob job : jobs) {
      JobId id = job.spec().id();
      if (newReceipts.contains(receipt(id)) && !known.contains(id)) {
        added.add(job);
      }
    }
    intake.arrival(added).addTo(batch);
    return added;
  }

  /** Deletes the receipts of jobs whose outbox rows are gone, and begins a new epoch. */
  public void deleteReceipts(List<JobId> jobs) {
    Write write =
        batch -> {
          StoreLock.KEYS_AND_RATES.acquire(batch);
          // Execute immediately, so that a later write of the same group commit sees the new epoch.
          batch.execute(sql.get("begin_epoch").with("epoch", UUID.randomUUID().toString()));
          for (JobId job : jobs) {
            batch.add(sql.get("delete_receipt").with("name", receipt(job)));
          }
        };
    StoreFailures.await(database.writer().submit(write), WRITE_TIMEOUT);
  }

  private static String receipt(JobId job) {
    return "relayed " + job;
  }
}
