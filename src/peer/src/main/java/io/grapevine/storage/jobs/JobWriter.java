package io.grapevine.storage.jobs;

import static io.grapevine.storage.sql.StoreFailures.accessException;
import static io.grapevine.storage.sql.StoreFailures.cause;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.JobStore.AwardRefusedException;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.queue.Claims;
import io.grapevine.storage.queue.JobSignals;
import io.grapevine.storage.queue.Lease;
import io.grapevine.storage.queue.QueueParts;
import io.grapevine.storage.rows.JobInserts;
import io.grapevine.storage.rows.JobInserts.NewJob;
import io.grapevine.storage.rows.JobUpdates;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.rows.UnfinishedJob.Change;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes single jobs: their insertion, and each change while this requester has claimed them.
 *
 * <p>Appending never waits for the disk, so an {@link UnfinishedJob} has two states: the durable
 * state, and the state after all pending events. New events are validated against the latter, and
 * readers see only the former. For example, the scheduler appends the end of an attempt and the
 * outcome in quick succession, and clients still read {@code RUNNING} until both are committed. A
 * client therefore never sees a state that a crash could undo.
 *
 * <p>If a write fails, its job is marked as <em>broken</em>, and all its later events fail too. The
 * scheduler then suspends the job and reloads it through {@link SqlJobStore#unfinished}, because a
 * write that timed out may still have succeeded.
 *
 * <p>On PostgreSQL, several requesters share the store. Each write of a claimed job is fenced by
 * the {@link Lease} in the same transaction, so a requester cannot modify jobs that were taken
 * over. Thread-safe.
 */
public final class JobWriter {
  private final GroupWriter writer;
  private final JobInserts inserts;
  private final JobUpdates updates;
  private final QueueParts queue;
  private final Claims claims;
  private final JobSignals signals;
  private final QueueCounts counts;
  private final JobCache cache;

  public JobWriter(
      JobInserts inserts,
      JobUpdates updates,
      QueueParts queue,
      QueueCounts counts,
      JobCache cache) {
    this.writer = inserts.tables().database().writer();
    this.inserts = inserts;
    this.updates = updates;
    this.queue = queue;
    this.claims = queue.claims();
    this.signals = queue.signals();
    this.counts = counts;
    this.cache = cache;
  }

  /** Stores a job that this requester claims at once, together with its first award if any. */
  CompletableFuture<Submission> insert(
      JobEvent.Submitted event, JobRequest.@Nullable Key key, JobEvent.@Nullable Awarded award) {
    UnfinishedJob job = UnfinishedJob.submitted(event);
    CompletableFuture<Void> submitted = job.add(event, null);
    CompletableFuture<Void> complete = award == null ? submitted : job.add(award, null);
    job.beginWrite();
    if (!claims.add(event.job(), job)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("job " + event.job() + " is in the store already"));
    }
    // Capture the events now, and leave later ones to the next write. A retried insert then writes
    // the same row.
    Change first = job.change();
    JobWrite write = new JobWrite(job);
    var _ =
        insertRow(
                event.spec(),
                () -> new NewJob(write.change().job(), write.change().history(), key, true),
                batch -> {
                  write.prepare(batch, first);
                  return true;
                })
            .whenComplete(
                (_, failure) -> {
                  if (failure != null) {
                    claims.remove(event.job(), job);
                  }
                  ended(write, failure);
                });
    return complete.thenApply(_ -> new Submission.Accepted(Job.submitted(event)));
  }

  /** A precondition for storing a job, evaluated in the transaction that inserts it. */
  @FunctionalInterface
  public interface Condition {
    boolean holds(WriteBatch batch) throws SQLException;
  }

  /**
   * Stores a job without claiming it, so it stays out of memory and needs no lease.
   *
   * @return a future with the job's id, or that of the job that has its unique key; empty if the
   *     condition did not hold
   */
  public CompletableFuture<Optional<JobId>> enqueueIf(
      JobEvent.Submitted event, JobRequest.@Nullable Key key, Condition condition) {
    JobSpec job = event.spec();
    return insertRow(job, () -> NewJob.unclaimed(event, key), condition)
        .thenApply(
            id -> {
              if (id.equals(Optional.of(job.id()))) {
                signals.waits(job.needsPromotion());
                signals.announce(job.id());
              }
              return id;
            });
  }

  private CompletableFuture<Optional<JobId>> insertRow(
      JobSpec job, Supplier<NewJob> row, Condition condition) {
    AtomicReference<@Nullable JobId> answer = new AtomicReference<>();
    return writer
        .submitNew(
            batch -> {
              answer.set(null);
              if (condition.holds(batch)) {
                inserts.insert(batch, row.get(), answer::set);
              }
            },
            job.payload().inlineSize())
        .handle(
            (_, failure) -> {
              if (failure != null) {
                throw accessException(failure);
              }
              if (job.id().equals(answer.get())) {
                counts.changed(job, 1);
              }
              return Optional.ofNullable(answer.get());
            });
  }

  CompletableFuture<Void> change(
      JobId id, Function<UnfinishedJob, CompletableFuture<Void>> change) {
    UnfinishedJob job = claims.find(id).orElse(null);
    if (job == null) {
      return CompletableFuture.failedFuture(
          new StoreAccessException(
              "job " + id + " is not an unfinished job claimed by this requester"));
    }
    CompletableFuture<Void> done = change.apply(job);
    writeSoon(job);
    return done;
  }

  private void writeSoon(UnfinishedJob job) {
    if (job.beginWrite()) {
      write(job);
    }
  }

  private void write(UnfinishedJob job) {
    JobWrite written = new JobWrite(job);
    Write write =
        batch -> {
          written.prepare(batch, job.change());
          Change change = written.change();
          update(batch, change);
          SqlJobFiles files = updates.tables().files();
          files.use(batch, change.job().spec(), SqlJobFiles.Role.RESULT, change.result());
        };
    var _ =
        writer
            .submit(write, job.pendingBytes())
            .whenComplete((_, failure) -> ended(written, failure));
  }

  /** Writes the history of a claimed job in a transaction that its caller has fenced. */
  public void update(WriteBatch batch, Change change) throws SQLException {
    updates.update(batch, change);
    if (change.job().status().isFinal()) {
      signals.concluding(batch);
    }
  }

  /**
   * One write of a claimed job. The writer may run it more than once, and only the last run takes
   * effect.
   */
  private final class JobWrite {
    private final UnfinishedJob job;
    private @Nullable Change change;
    private boolean isAwardRefused;

    JobWrite(UnfinishedJob job) {
      this.job = job;
    }

    /**
     * Checks that this requester may write, and omits an award that the queue's pause or rate limit
     * forbids.
     */
    void prepare(WriteBatch batch, Change wanted) throws SQLException {
      if (job.isBroken()) {
        throw new StoreAccessException(
            "an earlier entry of job " + job.job().id() + " could not be stored");
      }
      queue.lease().fence(batch);
      isAwardRefused =
          wanted.starts() > 0 && !queue.queues().tryStart(batch, wanted.job().spec().type());
      change = isAwardRefused ? job.changeBeforeAward() : wanted;
    }

    Change change() {
      return requireNonNull(change);
    }
  }

  /** Applies the result of a job's write, and begins its next one. */
  private void ended(JobWrite write, @Nullable Throwable failure) {
    UnfinishedJob job = write.job;
    if (failure != null) {
      if (cause(failure) instanceof StoreException refused && refused.isRejection()) {
        job.markRejected();
      }
      job.failed().forEach(done -> done.completeExceptionally(accessException(failure)));
      return;
    }
    Change change = write.change();
    List<CompletableFuture<Void>> waiting = job.written(change);
    JobId id = change.job().id();
    if (change.job().status().isFinal()) {
      cache.addFinished(job.withoutPayload(), change.result());
      claims.remove(id, job);
      signals.concluded(change.job());
    } else if (change.job().isParent()) {
      claims.remove(id, job);
      signals.wakeParent(id);
    } else if (change.backoff() != null) {
      claims.remove(id, job);
      if (change.backoff().isZero()) {
        claims.cursors().rewind(Lanes.of(change.job().spec()));
      }
      signals.waits(change.backoff().isPositive() || change.job().status() == JobStatus.SCHEDULED);
    }
    signals.announce(id);
    waiting.forEach(done -> done.complete(null));
    if (write.isAwardRefused) {
      job.failed().forEach(done -> done.completeExceptionally(new AwardRefusedException()));
      signals.wakeQueue();
    } else {
      job.endWrite();
      writeSoon(job);
    }
  }
}
