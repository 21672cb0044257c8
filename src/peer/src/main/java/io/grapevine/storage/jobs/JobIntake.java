package io.grapevine.storage.jobs;

import static io.grapevine.storage.sql.StoreFailures.accessException;
import static io.grapevine.storage.sql.StoreFailures.cause;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.KeyTakenException;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.JobId;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.queue.Promotion;
import io.grapevine.storage.queue.QueueParts;
import io.grapevine.storage.rows.JobInserts;
import io.grapevine.storage.rows.JobInserts.Row;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Write;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The only way into the store. It inserts lists of new jobs, on the writer or on the caller's
 * connection, and announces them once they are durable. Thread-safe.
 */
public final class JobIntake {
  /**
   * The idempotency keys that are being written. A second request with the same key waits here,
   * because a conflict in the database would roll back the whole group commit.
   */
  private final Map<String, CompletableFuture<Void>> keys = new ConcurrentHashMap<>();

  private final Database database;
  private final JobInserts inserts;
  private final QueueParts queue;
  private final QueueCounts counts;

  public JobIntake(JobTables tables, QueueParts queue, QueueCounts counts) {
    this.database = tables.database();
    this.inserts = new JobInserts(tables);
    this.queue = queue;
    this.counts = counts;
  }

  // On the writer

  /** See {@link JobStore#add(List)}. */
  CompletableFuture<List<JobId>> add(List<NewJob> jobs) {
    List<JobId> ids = new ArrayList<>();
    Write insertion = insertion(jobs, ids::add);
    Write write =
        batch -> {
          ids.clear();
          insertion.addTo(batch);
        };
    return submit(jobs, write)
        .thenApply(
            _ -> {
              Set<JobId> answers = Set.copyOf(ids);
              committed(jobs.stream().filter(it -> answers.contains(it.spec().id())).toList());
              return ids;
            });
  }

  /** See {@link JobStore#add(NewJob, Claim)}. */
  CompletableFuture<Claimed> add(NewJob job, Claim claim) {
    JobId id = job.spec().id();
    UnfinishedJob claimed = UnfinishedJob.submitted(job.entry());
    var _ = claimed.addAll(claim.historyOf(job.entry()), null);
    UnfinishedJob.Change change = claimed.change();
    // From now on, a comparison with the store does not take the new row for a lost job.
    if (!queue.claims().add(id, claimed)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("job " + id + " is in the store already"));
    }
    // A repeated transaction may find the row that it has inserted without an award.
    AtomicBoolean isRefused = new AtomicBoolean();
    Write write =
        batch -> {
          queue.lease().fence(batch);
          if (change.starts() > 0 && !queue.queues().tryStart(batch, job.spec().type())) {
            isRefused.set(true);
          }
          Row awarded = new Row(change.job(), change.history(), job.key(), true);
          inserts.insert(batch, isRefused.get() ? Row.unclaimed(job) : awarded, _ -> {});
        };
    return submit(List.of(job), write)
        .whenComplete(
            (_, failure) -> {
              if (failure != null || isRefused.get()) {
                queue.claims().remove(id, claimed);
              }
              if (failure != null && !(cause(failure) instanceof KeyTakenException)) {
                queue.claims().compareAfterFailure();
              }
            })
        .thenApply(
            _ -> {
              if (isRefused.get()) {
                committed(List.of(job));
                queue.signals().wakeQueue();
                return new Claimed(claim.lane(), List.of(), Claimed.Rest.LIMITED);
              }
              var _ = claimed.written(change);
              counts.changed(job.spec(), 1);
              queue.signals().announce(id);
              var stored = new SchedulerEvent.Recovered(claimed.history());
              return new Claimed(claim.lane(), List.of(stored), Claimed.Rest.NONE);
            });
  }

  private CompletableFuture<Void> submit(List<NewJob> jobs, Write write) {
    JobRequest.Key key = jobs.isEmpty() ? null : jobs.getFirst().key();
    CompletableFuture<Void> done = new CompletableFuture<>();
    CompletableFuture<Void> earlier = key == null ? null : keys.putIfAbsent(key.value(), done);
    if (earlier != null) {
      return earlier.thenCompose(_ -> CompletableFuture.failedFuture(new KeyTakenException()));
    }
    long bytes = jobs.stream().mapToLong(it -> it.spec().payload().inlineSize()).sum();
    return database
        .writer()
        .submitNew(write, bytes)
        .handle(
            (_, failure) -> {
              if (key != null) {
                keys.remove(key.value());
                done.complete(null);
              }
              if (failure != null) {
                throw accessException(failure);
              }
              return null;
            });
  }

  /**
   * Returns the insertion of jobs, as a part of another write. Its caller reports the commit with
   * {@link #committed}.
   */
  public Write insertion(List<NewJob> jobs) {
    return insertion(jobs, _ -> {});
  }

  private Write insertion(List<NewJob> jobs, Consumer<JobId> answers) {
    List<Row> rows = jobs.stream().map(Row::unclaimed).toList();
    return batch -> rows.forEach(row -> inserts.insert(batch, row, answers));
  }

  /** Announces jobs that wait in the store. */
  public void committed(List<NewJob> jobs) {
    jobs.forEach(job -> queue.signals().stored(job.spec(), job.spec().needsPromotion()));
  }

  // From an application's transaction

  /**
   * Inserts jobs within the application's transaction, which must be on this PostgreSQL database.
   * This only inserts rows, so it never waits for another transaction and works at every isolation
   * level. {@link Promotion} checks the idempotency keys and the predecessors after the commit.
   * Inserting the same job again has no effect.
   *
   * @return an action to be run after the commit, so that the jobs start immediately instead of at
   *     the next poll
   */
  public Runnable add(Connection transaction, List<NewJob> jobs) throws SQLException {
    database.writeWith(transaction, arrival(jobs));
    return () -> arrived(jobs);
  }

  /** Returns the relay for jobs whose transactions have committed in another database. */
  public JobRelay relay() {
    return new JobRelay(database, this);
  }

  Write arrival(List<NewJob> jobs) {
    return batch -> {
      for (NewJob job : jobs) {
        inserts.insertArrival(batch, Row.unclaimed(job));
      }
    };
  }

  void arrived(List<NewJob> jobs) {
    for (NewJob job : jobs) {
      boolean hasKey = job.key() != null || job.spec().options().uniqueKey() != null;
      queue.signals().stored(job.spec(), hasKey || job.spec().needsPromotion());
    }
  }
}
