package io.grapevine.scheduler.batch;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the batches of one requester. The shares of a batch are jobs, and this class passes their
 * events to the batch.
 */
public final class BatchScheduler {
  private final BatchContext context;
  private final Map<JobId, ActiveBatch> batches = new LinkedHashMap<>();
  private final Map<JobId, ActiveBatch> byShare = new LinkedHashMap<>();

  /** Batches without shares. */
  public BatchScheduler(BatchContext context) {
    this.context = context;
  }

  /** Adds a batch, which waits for {@link #start}. */
  public void add(JobEvent.Submitted entry) {
    change(create(entry), _ -> {});
  }

  /** Adds a batch from the journal, and continues it. */
  public void resume(JobEvent.Submitted entry) {
    change(create(entry), ActiveBatch::restore);
  }

  private ActiveBatch create(JobEvent.Submitted entry) {
    JobSpec spec = entry.spec();
    Instant deadline = entry.at().plus(spec.timeout());
    ActiveBatch batch = new ActiveBatch(spec, deadline, context);
    batches.put(spec.id(), batch);
    return batch;
  }

  /** Removes a batch in any state. */
  public void remove(JobId batch) {
    batches.remove(batch);
    byShare.values().removeIf(active -> active.id().equals(batch));
    context.setDeadline(batch, Optional.empty());
  }

  /** Whether this is a batch that is not over. */
  public boolean has(JobId batch) {
    return batches.containsKey(batch);
  }

  /** All batches that are not over. */
  public List<JobSpec> all() {
    return batches.values().stream().map(ActiveBatch::spec).toList();
  }

  /** The specification of a batch that is not over. */
  public JobSpec spec(JobId batch) {
    return Objects.requireNonNull(batches.get(batch)).spec();
  }

  /** The shares of a batch that are not settled. */
  public Set<JobId> shares(JobId batch) {
    return Objects.requireNonNull(batches.get(batch)).shares();
  }

  /** Allows a batch to run. */
  public void start(JobId batch) {
    change(batches.get(batch), ActiveBatch::start);
  }

  /** Cancels a batch and its shares. */
  public void cancel(JobId batch, String reason) {
    change(batches.get(batch), active -> active.cancel(reason));
  }

  /** The number of items of a batch that can run now. */
  public int ready(JobId batch) {
    ActiveBatch active = batches.get(batch);
    return active == null ? 0 : active.ready();
  }

  /** Whether each item of a batch that can run now failed at this worker. */
  public boolean hasFailedAt(JobId batch, PeerId worker) {
    ActiveBatch active = batches.get(batch);
    return active != null && active.hasFailedAt(worker);
  }

  /** Cuts a share of a batch with ready items, see {@link ActiveBatch#cut}. */
  public JobSpec cut(JobId batch, PeerId worker, int slots) {
    ActiveBatch active = Objects.requireNonNull(batches.get(batch));
    JobSpec share = active.cut(worker, slots);
    change(active, _ -> {});
    return share;
  }

  /** A share is in the journal. */
  public void shareAdmitted(JobId share) {
    change(byShare.get(share), batch -> batch.shareAdmitted(share));
  }

  /** A share was not stored. */
  public void shareRejected(JobId share) {
    change(byShare.remove(share), batch -> batch.shareRejected(share));
  }

  /** A job has left the scheduler. If it is a share, its result is read. */
  public void jobFinished(JobId job) {
    change(byShare.get(job), batch -> batch.shareFinished(job));
  }

  /**
   * A share is over.
   *
   * @param found further items in its results
   */
  public void shareRead(ShareResult result, FoundItems found) {
    change(byShare.remove(result.share()), batch -> batch.shareRead(result, found));
  }

  /** A share is not over, or cannot be read. */
  public void shareUnfinished(JobId share) {
    change(byShare.get(share), batch -> batch.shareUnfinished(share));
  }

  /**
   * The journal has these shares of a batch.
   *
   * @param found further items in the results of those that ended
   */
  public void sharesRead(
      JobId batch, List<ShareResult> ended, List<JobSpec> open, FoundItems found) {
    change(batches.get(batch), active -> active.restored(ended, open, found));
  }

  /** The shares of a batch cannot be read now. */
  public void sharesUnreadable(JobId batch) {
    change(batches.get(batch), ActiveBatch::notRestored);
  }

  /** The time that {@link BatchContext#setDeadline} named for this batch has come. */
  public void deadlineReached(JobId batch) {
    change(batches.get(batch), ActiveBatch::deadlineReached);
  }

  private void change(@Nullable ActiveBatch batch, Consumer<ActiveBatch> change) {
    if (batch != null) {
      change.accept(batch);
      batch.shares().forEach(share -> byShare.put(share, batch));
      batch.report();
      context.setDeadline(batch.id(), batch.nextDeadline());
      context.itemsChanged(batch.id(), batch.ready());
    }
  }
}
