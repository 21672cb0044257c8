package io.grapevine.storage.jobs;

import static io.grapevine.storage.sql.StoreFailures.accessException;
import static io.grapevine.storage.sql.StoreFailures.cause;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.store.JobStore.AwardRefusedException;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.queue.Claims;
import io.grapevine.storage.queue.JobSignals;
import io.grapevine.storage.queue.Lease;
import io.grapevine.storage.queue.QueueParts;
import io.grapevine.storage.rows.JobUpdates;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.rows.UnfinishedJob.Change;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes each change of a job while this requester has claimed it.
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
  private final JobUpdates updates;
  private final QueueParts queue;
  private final Claims claims;
  private final JobSignals signals;
  private final JobCache cache;

  public JobWriter(JobUpdates updates, QueueParts queue, JobCache cache) {
    this.writer = updates.tables().database().writer();
    this.updates = updates;
    this.queue = queue;
    this.claims = queue.claims();
    this.signals = queue.signals();
    this.cache = cache;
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
    var _ =
        writer
            .submit(written, job.pendingBytes())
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
  private final class JobWrite implements Write {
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
    @Override
    public void addTo(WriteBatch batch) throws SQLException {
      Change wanted = job.change();
      if (job.isBroken()) {
        throw new StoreAccessException(
            "an earlier entry of job " + job.job().id() + " could not be stored");
      }
      queue.lease().fence(batch);
      isAwardRefused =
          wanted.starts() > 0 && !queue.queues().tryStart(batch, wanted.job().spec().type());
      change = isAwardRefused ? job.changeBeforeAward() : wanted;
      update(batch, change);
      updates
          .tables()
          .files()
          .use(batch, change.job().spec(), SqlJobFiles.Role.RESULT, change.result());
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
