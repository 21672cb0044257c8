package io.grapevine.coordination.journal;

import static io.grapevine.testing.CoordinationSamples.T0;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.BatchResults;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.Submission;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.job.batch.ItemResult;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.DamagedSource;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.NoArchive;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JournalBatchResultsTest {
  private static final PeerNames NAMES =
      new PeerNames(JobSamples.peer(1), "laptop", new NoArchive());
  private static final JobId BATCH = job(1);
  private static final JobId SHARE = job(2);

  private final JobJournal journal = new InMemoryJobJournal();
  private final FinishedShares shares = new FinishedShares();

  @Test
  void itemThatWaitsForARetryHasAResultAfterTheBatchExpired() throws Exception {
    BatchResults lines =
        new JournalBatchResults(
            journal, NAMES, submit(BATCH, batchPayload()), BatchPlan.FIXED, 1, shares, 0);
    submit(SHARE, sharePayload());
    conclude(CoordinationSamples.succeeded(SHARE, peer(1), retryableFailure()), retryableFailure());
    shares.add(SHARE, false);

    assertThat(lines.next()).hasValueSatisfying(none -> assertThat(none).isEmpty());
    assertThat(lines.isCaughtUp()).as("while the batch goes on").isTrue();

    conclude(expired(), null);
    shares.complete();
    assertThat(lines.isCaughtUp()).as("after the end of the batch").isFalse();
    assertThat(lines.next())
        .hasValueSatisfying(
            last -> assertThat(new String(last, UTF_8)).contains("\"item\":1", "out of time"));
    assertThat(lines.isCaughtUp()).isTrue();
    assertThat(lines.next()).isEmpty();
  }

  @Test
  void readerContinuesAfterTheLastLineThatItHas() throws Exception {
    Job batch = submit(BATCH, batchPayload());
    for (int item : List.of(3, 1, 2)) {
      finish(item, false);
    }
    assertThat(items(batch, 0)).containsExactly(3, 1, 2);
    assertThat(items(batch, 3)).containsExactly(1, 2);
    assertThat(items(batch, 2)).isEmpty();
    assertThat(items(batch, 4)).as("after an item without a line").containsExactly(3, 1, 2);
  }

  @Test
  void pausedReaderServesOneClientThatHasItsLastLine() throws Exception {
    Job batch = submit(BATCH, batchPayload());
    BatchResults reader =
        new JournalBatchResults(journal, NAMES, batch, BatchPlan.FIXED, 3, shares, 0);
    finish(3, false);
    assertThat(reader.next()).isPresent();
    PausedReaders paused = new PausedReaders();
    paused.add(reader);
    finish(1, false);

    assertThat(paused.take(shares, 0)).as("for a client without lines").isEmpty();
    assertThat(paused.take(new FinishedShares(), 3)).as("for another batch").isEmpty();
    assertThat(paused.take(shares, 3).orElseThrow().next().orElseThrow())
        .asString()
        .startsWith("{\"item\":1,");
    assertThat(paused.take(shares, 1)).as("while it is in use").isEmpty();
  }

  @Test
  void readerGetsAllLinesAgainIfTheirOrderMayHaveChanged() throws Exception {
    Job batch = submit(BATCH, batchPayload());
    finish(1, true);
    finish(2, true);
    finish(3, false);
    assertThat(items(batch, 2)).containsExactly(1, 2, 3);
    assertThat(items(batch, 3)).isEmpty();
  }

  @Test
  void lineSeparatorsOfUnicodeAreEscaped() throws Exception {
    Job batch = submit(BATCH, batchPayload());
    finish(1, false, "\"a\u2028b\u2029c\u0085d…Å\"");
    BatchResults lines =
        new JournalBatchResults(journal, NAMES, batch, BatchPlan.FIXED, 1, shares, 0);
    assertThat(new String(lines.next().orElseThrow(), UTF_8))
        .contains("\"a\\u2028b\\u2029c\\u0085d…Å\"");
  }

  @Test
  void itemWithADamagedResultFailsAndTheOthersAreRead() throws Exception {
    Job batch = submit(BATCH, batchPayload());
    submit(SHARE, sharePayload());
    Content damaged = DamagedSource.of(retryableFailure());
    conclude(CoordinationSamples.succeeded(SHARE, peer(1), damaged), damaged);
    shares.add(SHARE, false);
    finish(2, false, "42");
    conclude(expired(), null);
    shares.complete();
    BatchResults lines =
        new JournalBatchResults(journal, NAMES, batch, BatchPlan.FIXED, 2, shares, 0);
    StringBuilder all = new StringBuilder();
    while (!lines.isCaughtUp()) {
      all.append(new String(lines.next().orElseThrow(), UTF_8));
    }
    assertThat(all.toString()).hasLineCount(2).contains("\"result\":42", "is damaged on the disk");
  }

  @Test
  void itemsThatNeverRanComeInBlocksOfLimitedSize() {
    Job batch = submit(BATCH, batchPayload());
    conclude(expired(), null);
    shares.complete();
    BatchResults lines =
        new JournalBatchResults(journal, NAMES, batch, BatchPlan.FIXED, 2_500, shares, 0);

    assertThat(Stream.generate(lines::next).takeWhile(Optional::isPresent))
        .extracting(block -> new String(block.orElseThrow(), UTF_8).lines().count())
        .containsExactly(1_000L, 1_000L, 500L);
  }

  private void finish(int item, boolean again) {
    finish(item, again, "1");
  }

  /** Finishes a share with this item. */
  private void finish(int item, boolean again, String result) {
    JobId share = job(10 + item);
    submit(
        share, ShareFormat.encode(List.of(new BatchItem(item, 1, Bytes.wrap(new byte[] {'1'})))));
    Content line =
        Content.of(
            ShareFormat.RESULT_MEDIA_TYPE,
            ItemResult.succeeded(item, Content.of(Content.JSON, result.getBytes(UTF_8)))
                .text()
                .array());
    conclude(CoordinationSamples.succeeded(share, peer(1), line), line);
    shares.add(share, again);
  }

  /** The items of the lines that can be read now. */
  private List<Integer> items(Job batch, int after) throws InterruptedException {
    BatchResults lines =
        new JournalBatchResults(journal, NAMES, batch, BatchPlan.FIXED, 3, shares, after);
    List<Integer> items = new ArrayList<>();
    while (!lines.isCaughtUp()) {
      new String(lines.next().orElseThrow(), UTF_8)
          .lines()
          .forEach(line -> items.add(ItemResult.parse(line.getBytes(UTF_8)).item()));
    }
    return items;
  }

  private Job submit(JobId id, Content payload) {
    JobSpec spec =
        new JobSpec(id, CoordinationSamples.ECHO, payload, JobSamples.OPTIONS, BATCH, "ada");
    JobEvent.Submitted submitted = new JobEvent.Submitted(id, T0, spec, CoordinationSamples.SELF);
    return ((Submission.Accepted) journal.admit(submitted, null, null).join()).job();
  }

  private void conclude(Outcome outcome, @Nullable Content result) {
    journal.append(CoordinationSamples.concluded(outcome), result).join();
  }

  private static Content batchPayload() {
    return Content.of(ShareFormat.ITEMS_MEDIA_TYPE, "1".getBytes(UTF_8));
  }

  private static Content sharePayload() {
    return ShareFormat.encode(List.of(new BatchItem(1, 1, Bytes.wrap("1".getBytes(UTF_8)))));
  }

  private static Content retryableFailure() {
    Failure failure = Failure.transientFailure(FailureCode.WORK_FAILED, "not now");
    return Content.of(ShareFormat.RESULT_MEDIA_TYPE, ItemResult.failed(1, failure).text().array());
  }

  private static Outcome expired() {
    return new Outcome(
        BATCH,
        CoordinationSamples.ECHO,
        JobStatus.EXPIRED,
        CoordinationSamples.SELF,
        null,
        1,
        Failure.transientFailure(FailureCode.DEADLINE_EXCEEDED, "out of time"),
        null);
  }
}
