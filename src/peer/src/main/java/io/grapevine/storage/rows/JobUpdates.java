package io.grapevine.storage.rows;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.queue.StoredQueue.Reason;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.ContentColumns;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Records what happens to the jobs that this requester has claimed. */
public record JobUpdates(
    JobTables tables, SqlCallbackStore callbacks, Function<PeerId, Payee> payees) {
  /**
   * Writes a claimed job's history, together with its outcome and callback, or its return to the
   * queue.
   */
  public void update(WriteBatch batch, UnfinishedJob.Change change) throws SQLException {
    Job job = change.job();
    Duration backoff = change.backoff();
    Sql update;
    if (job.finishedAt() != null) {
      tables.files().markFinished(batch, job);
      Failure failure = job.outcome() == null ? null : job.outcome().failure();
      if (failure != null && failure.code() == FailureCode.DISK_FULL) {
        batch.add(sql("mark_out_of_space").with("id", job.id()));
      }
      long size =
          job.spec().payload().inlineSize()
              + (change.result() == null ? 0 : change.result().inlineSize());
      update =
          ContentColumns.bind(sql("finish_job"), "result", change.result())
              .with("finished_at", job.finishedAt())
              .with("size", size)
              .with("unprotected", change.isBlank())
              .with("code_version", job.spec().parent() == null ? null : job.codeVersion());
    } else if (job.isParent()) {
      update = ContentColumns.bind(sql("await_children"), "result", change.result());
      batch.add(
          sql("insert_fan_out")
              .with("id", job.id())
              .with("parent", job.spec().parent())
              .with("requester", tables.self())
              .with("due", tables.clock().instant())
              .with("retry_of", null)
              .with("has_list", true)
              .with("payee", payeeOf(job.worker())));
    } else if (backoff != null) {
      // The backoff counts from now, by the store's clock.
      boolean waits = backoff.isPositive() || job.status() == JobStatus.SCHEDULED;
      update =
          sql("give_back")
              .with("waits_for", waits ? Reason.TIME : Reason.WORKER)
              .with("wake_at", waits ? tables.clock().instant().plus(backoff) : null);
    } else {
      update = sql("record_history").with("starts", change.starts());
    }
    batch.addRequired(
        update
            .with("status", job.status())
            .with("worker", job.worker())
            .with("version", EventCodec.VERSION)
            .with("history", HistoryText.afterSubmission(change.history()))
            .with("id", job.id())
            .with("owner", tables.self()),
        () -> takenOver(job.id()));
    Outcome outcome = job.outcome();
    JobId repeated = job.spec().options().retryOf();
    if (outcome != null && repeated != null && job.spec().parent() == null) {
      batch.add(sql("finish_retry").with("retry_of", repeated).with("id", job.id()));
    }
    addReward(batch, job);
    tables.freeUniqueKey(batch, job);
    if (job.status().isFinal() && job.spec().options().callback() != null) {
      callbacks.insert(batch, job.spec(), CallbackStatus.dueAt(tables.clock().instant()));
    }
  }

  private void addReward(WriteBatch batch, Job job) throws SQLException {
    Outcome outcome = job.outcome();
    if (outcome != null && outcome.reward() > 0) {
      batch.add(
          sql("add_rewards")
              .with("id", job.id())
              .with(
                  "month",
                  YearMonth.from(requireNonNull(job.finishedAt()).atOffset(ZoneOffset.UTC))
                      .toString())
              .with("payee", payeeOf(outcome.worker()))
              .with("requester", tables.self())
              .with("reward", outcome.reward()));
    }
  }

  private @Nullable String payeeOf(@Nullable PeerId worker) {
    return worker == null ? null : payees.apply(worker).toText();
  }

  /** Fails one of this requester's jobs that cannot continue, leaving its history unchanged. */
  public void markDamaged(WriteBatch batch, JobId job, JobTables.Fault fault, Instant at)
      throws SQLException {
    batch.add(sql("free_unique_key").with("job", job));
    tables.files().markChanged(batch, job);
    batch.addRequired(
        sql("mark_damaged")
            .with("status", fault)
            .with("finished_at", at)
            .with("id", job)
            .with("owner", tables.self()),
        () -> takenOver(job));
  }

  private static StoreAccessException takenOver(JobId job) {
    return new StoreAccessException(
        "job " + job + " was cancelled, or was taken over by another requester");
  }

  private Sql sql(String name) {
    return tables.sql(name);
  }
}
