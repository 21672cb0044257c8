package io.grapevine.scheduler.batch;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.spec;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.BatchItem;
import io.grapevine.job.BatchPlan;
import io.grapevine.job.BatchProgress;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.ItemResult;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ShareFormat;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BatchSchedulerTest {
  private static final JobId BATCH = job(1);

  private final Context context = new Context();
  private final BatchScheduler batches = new BatchScheduler(context);

  @Test
  void batchWaitsWithItsItemsUntilAllAreInShares() {
    batches.add(batch("1\n2\n3"));
    assertThat(context.ready).isZero();
    batches.start(BATCH);
    assertThat(context.ready).isEqualTo(3);
    for (int number = 1; number <= 3; number++) {
      assertThat(itemsOf(batches.cut(BATCH, peer(1), 1))).containsExactly(item(number));
      assertThat(context.ready).isEqualTo(3 - number);
    }
  }

  @Test
  void shareHasOneAttemptAndTheTimeThatTheBatchHasLeft() {
    batches.add(batch("1\n2"));
    batches.start(BATCH);
    context.now = START.plusSeconds(10);
    JobSpec share = batches.cut(BATCH, peer(1), 1);
    assertThat(share.maxAttempts()).isEqualTo(1);
    assertThat(share.timeout()).isEqualTo(Duration.ofSeconds(50));
    assertThat(share.batch()).isEqualTo(BATCH);
  }

  @Test
  void itemsOfALostShareWaitAgainAtOnceAndGoToAnotherWorker() {
    batches.add(batch("1\n2"));
    batches.start(BATCH);
    JobSpec lost = batches.cut(BATCH, peer(1), 1);
    batches.shareRead(failed(lost, peer(1)), found());
    assertThat(context.ready).isEqualTo(2);
    assertThat(itemsOf(batches.cut(BATCH, peer(1), 1))).as("not this one").containsExactly(item(2));
    assertThat(itemsOf(batches.cut(BATCH, peer(2), 1)))
        .containsExactly(new BatchItem(1, 2, item(1).payload()));
  }

  @Test
  void batchEndsWithItsLastItem() {
    batches.add(batch("1\n2"));
    batches.start(BATCH);
    for (int number = 1; number <= 2; number++) {
      assertThat(context.outcome).isNull();
      batches.shareRead(delivered(batches.cut(BATCH, peer(1), 1)), found());
    }
    assertThat(context.outcome).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void shareThatWasNotStoredDelaysItsItemsByASecond() {
    batches.add(batch("1"));
    batches.start(BATCH);
    batches.shareRejected(batches.cut(BATCH, peer(1), 1).id());
    assertThat(context.ready).isZero();
    assertThat(context.deadline).contains(START.plusSeconds(1));
    context.now = START.plusSeconds(1);
    batches.deadlineReached(BATCH);
    assertThat(context.ready).isEqualTo(1);
  }

  @Test
  void cancelledBatchWaitsForItsOpenSharesOnly() {
    batches.add(batch("1\n2\n3"));
    batches.start(BATCH);
    JobSpec open = batches.cut(BATCH, peer(1), 1);
    batches.cancel(BATCH, "changed my mind");
    assertThat(context.ready).isZero();
    assertThat(context.cancelled).containsExactly(open.id());
    assertThat(context.outcome).isNull();
    batches.shareRead(delivered(open), found());
    assertThat(context.outcome).isEqualTo(JobStatus.CANCELLED);
  }

  @Test
  void expiredBatchIsNotReady() {
    batches.add(batch("1\n2"));
    batches.start(BATCH);
    context.now = START.plusSeconds(60);
    assertThat(batches.ready(BATCH)).isZero();
    batches.deadlineReached(BATCH);
    assertThat(context.outcome).isEqualTo(JobStatus.EXPIRED);
  }

  @Test
  void batchContinuesAfterARestartAlthoughItsFirstShareWasRefused() {
    batches.resume(batch("1\n2\n3"));
    JobSpec refused = share(2, item(1));
    JobSpec delivered = share(3, item(2));
    Failure refusal = Failure.permanent(FailureCode.ALL_REFUSED, "too large");
    ShareResult first =
        new ShareResult(
            refused.id(),
            JobStatus.REFUSED,
            itemsOf(refused),
            List.of(),
            refusal,
            null,
            false,
            START,
            null);
    batches.sharesRead(BATCH, List.of(first, delivered(delivered)), List.of(), found());
    assertThat(context.outcome).isNull();
    assertThat(context.ready).isEqualTo(1);
    assertThat(itemsOf(batches.cut(BATCH, peer(1), 1))).containsExactly(item(3));
  }

  private static JobEvent.Submitted batch(String items) {
    JobSpec plain = spec(1, 3, Delivery.AT_LEAST_ONCE);
    JobSpec batch =
        new JobSpec(
            BATCH,
            plain.type(),
            Content.of(ShareFormat.ITEMS_MEDIA_TYPE, items.getBytes(UTF_8)),
            plain.options().toBuilder().maxAttempts(3).build(),
            BATCH,
            null);
    return new JobEvent.Submitted(BATCH, START, batch, peer(100));
  }

  private static JobSpec share(int number, BatchItem item) {
    return spec(number, 1, Delivery.AT_LEAST_ONCE).withPayload(ShareFormat.encode(List.of(item)));
  }

  private static List<BatchItem> itemsOf(JobSpec share) {
    return ShareFormat.decode(share.payload());
  }

  private static BatchItem item(int number) {
    return new BatchItem(number, 1, Bytes.wrap(new byte[] {(byte) ('0' + number)}));
  }

  private static FoundItems found() {
    return new FoundItems(BatchPlan.FIXED);
  }

  private static ShareResult delivered(JobSpec share) {
    List<ItemResult> results =
        itemsOf(share).stream()
            .map(item -> ItemResult.succeeded(item.number(), content("x")))
            .toList();
    return new ShareResult(
        share.id(), JobStatus.SUCCEEDED, itemsOf(share), results, null, peer(1), true, START, null);
  }

  private static ShareResult failed(JobSpec share, PeerId worker) {
    Failure lost = Failure.transientFailure(FailureCode.ATTEMPTS_EXHAUSTED, "connection lost");
    return new ShareResult(
        share.id(), JobStatus.FAILED, itemsOf(share), List.of(), lost, worker, true, START, null);
  }

  /** Records what a batch asks for. */
  private static final class Context implements BatchContext {
    private final List<JobId> cancelled = new ArrayList<>();
    private Instant now = START;
    private Optional<Instant> deadline = Optional.empty();
    private int ready;
    private int shares = 100;
    private @Nullable JobStatus outcome;

    @Override
    public Instant now() {
      return now;
    }

    @Override
    public JobId nextId() {
      return job(shares++);
    }

    @Override
    public void cancelShare(JobId share, String reason) {
      cancelled.add(share);
    }

    @Override
    public BatchPlan plan(JobSpec batch) {
      return BatchPlan.FIXED;
    }

    @Override
    public void readShare(JobId share, BatchPlan plan) {}

    @Override
    public void readShares(JobId batch, BatchPlan plan) {}

    @Override
    public void setDeadline(JobId batch, Optional<Instant> at) {
      deadline = at;
    }

    @Override
    public void shareFinished(JobId batch, JobId share, boolean again) {}

    @Override
    public void itemsChanged(JobId batch, int count) {
      ready = count;
    }

    @Override
    public void progressed(JobId batch, BatchProgress progress) {}

    @Override
    public void conclude(
        JobSpec batch, JobStatus status, @Nullable Failure failure, BatchProgress progress) {
      outcome = status;
    }
  }
}
