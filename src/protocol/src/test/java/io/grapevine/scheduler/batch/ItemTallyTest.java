package io.grapevine.scheduler.batch;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.batch.ItemResult;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ItemTallyTest {
  private static final Failure PASSING =
      Failure.transientFailure(FailureCode.WORK_FAILED, "not now");
  private static final Failure LAST = Failure.permanent(FailureCode.WORK_FAILED, "never");

  private static final AttemptEnd LOST = AttemptEnd.CONNECTION_LOST;

  private static JobSpec batch(int maxAttempts, Delivery delivery) {
    return new JobSpec(
        job(1),
        ECHO,
        content("1\n"),
        JobSamples.OPTIONS.toBuilder().maxAttempts(maxAttempts).delivery(delivery).build(),
        null,
        "ada");
  }

  private static ItemTally tally(int items) {
    return new ItemTally(batch(3, Delivery.AT_LEAST_ONCE), items);
  }

  private static List<BatchItem> share(int... items) {
    return IntStream.of(items)
        .mapToObj(item -> new BatchItem(item, 1, Bytes.wrap("1".getBytes(UTF_8))))
        .toList();
  }

  private static ItemResult done(int item) {
    return ItemResult.succeeded(item, content("x"));
  }

  private static ItemResult deferred(int item) {
    return ItemResult.deferred(item, Duration.ZERO);
  }

  private static List<Integer> items(List<ItemResult> lines) {
    return lines.stream().map(ItemResult::item).toList();
  }

  @Test
  void succeededAndFailedItemsAreCounted() {
    ItemTally tally = tally(3);
    assertThat(items(tally.delivered(share(1, 2), List.of(done(1), ItemResult.failed(2, LAST)))))
        .containsExactly(1, 2);
    assertThat(tally.succeeded()).isEqualTo(1);
    assertThat(tally.failed()).isEqualTo(1);
    assertThat(tally.isComplete()).isFalse();
    tally.delivered(share(3), List.of(done(3)));
    assertThat(tally.isComplete()).isTrue();
  }

  @Test
  void itemIsRetriedUntilItsAttemptsAreUsedUp() {
    ItemTally tally = tally(1);
    for (int attempt = 1; attempt <= 2; attempt++) {
      assertThat(tally.nextAttempt(1)).isEqualTo(attempt);
      assertThat(tally.delivered(share(1), List.of(ItemResult.failed(1, PASSING)))).isEmpty();
    }
    assertThat(items(tally.delivered(share(1), List.of(ItemResult.failed(1, PASSING)))))
        .containsExactly(1);
    assertThat(tally.failed()).isEqualTo(1);
  }

  @Test
  void itemFailsWhenItHasLostAsManyWorkersAsItHasAttempts() {
    ItemTally tally = tally(1);
    assertThat(tally.failed(share(1), List.of(), PASSING, null)).as("no worker had it").isEmpty();
    assertThat(tally.nextAttempt(1)).isEqualTo(1);
    assertThat(tally.failed(share(1), List.of(), PASSING, LOST)).isEmpty();
    assertThat(tally.nextAttempt(1)).isEqualTo(2);
    tally.failed(share(1), List.of(), PASSING, LOST);
    assertThat(items(tally.failed(share(1), List.of(), PASSING, LOST))).containsExactly(1);
  }

  @Test
  void lossCountsOnlyForTheItemThatWasRunning() {
    ItemTally tally = tally(4);

    List<ItemResult> last =
        tally.failed(share(1, 2, 3, 4), List.of(done(1), done(2)), PASSING, LOST);

    assertThat(items(last)).containsExactly(1, 2);
    assertThat(tally.nextAttempt(3)).isEqualTo(2);
    assertThat(tally.nextAttempt(4)).isEqualTo(1);
    assertThat(tally.isAlone(4)).as("it may have begun unheard, and ended the worker").isTrue();
  }

  @Test
  void lineOfAnotherShareIsNoResult() {
    ItemTally tally = tally(2);
    tally.delivered(share(1), List.of(done(2)));
    assertThat(tally.nextAttempt(1)).isEqualTo(2);
  }

  @Test
  void atMostOnceItemIsNotRetried() {
    ItemTally tally = new ItemTally(batch(3, Delivery.AT_MOST_ONCE), 1);
    assertThat(items(tally.delivered(share(1), List.of(ItemResult.failed(1, PASSING)))))
        .containsExactly(1);
  }

  @Test
  void deferredItemHasNoFurtherAttempt() {
    ItemTally tally = tally(2);
    assertThat(items(tally.delivered(share(1, 2), List.of(done(1), deferred(2)))))
        .containsExactly(1);
    assertThat(tally.nextAttempt(2)).isEqualTo(1);
  }

  @Test
  void shareWithoutAnyResultCountsAsAnAttempt() {
    ItemTally tally = tally(2);
    for (int round = 1; round <= 3; round++) {
      tally.delivered(share(1, 2), List.of(deferred(1), deferred(2)));
    }
    assertThat(tally.isComplete()).isTrue();
    assertThat(tally.failed()).isEqualTo(2);
  }

  @Test
  void itemThatHasToWaitKeepsItsAttempts() {
    ItemTally tally = tally(1);
    for (int round = 1; round <= 5; round++) {
      tally.delivered(share(1), List.of(ItemResult.deferred(1, Duration.ofSeconds(9))));
    }
    assertThat(tally.nextAttempt(1)).isEqualTo(1);
  }

  @Test
  void resultsOfOtherSharesAndSecondResultsAreIgnored() {
    ItemTally tally = tally(3);
    List<ItemResult> lines = List.of(done(1), ItemResult.failed(1, LAST), done(3));
    assertThat(items(tally.delivered(share(1), lines))).containsExactly(1);
    assertThat(tally.succeeded()).isEqualTo(1);
    assertThat(tally.isSettled(3)).isFalse();
  }

  @Test
  void itemsOfAFailedShareAndThoseInNoShareFail() {
    ItemTally tally = tally(4);
    assertThat(items(tally.failed(share(2, 3), List.of(), LAST, null))).containsExactly(2, 3);
    assertThat(items(tally.abandon(LAST))).containsExactly(1, 4);
    assertThat(tally.isComplete()).isTrue();
  }

  /**
   * However shares end, each item gets exactly one final line, and never more attempts than set.
   */
  @Test
  void eachItemHasOneFinalResult() {
    Randomised.runs(500)
        .check(
            random -> {
              int count = 1 + random.nextInt(700);
              ItemTally tally = tally(count);
              List<Bytes> payloads =
                  IntStream.range(0, count).mapToObj(_ -> Bytes.wrap(new byte[] {'1'})).toList();
              ItemQueue queue = new ItemQueue(payloads, _ -> "", tally);
              List<Integer> settled = new ArrayList<>();
              while (queue.size() > 0 || queue.hasSuspects()) {
                List<BatchItem> share =
                    queue.cut(1 + random.nextInt(8), count, _ -> random.nextInt(4) == 0);
                assertThat(share).isNotEmpty().allMatch(item -> item.attempt() <= 5);
                List<ItemResult> lines = new ArrayList<>();
                for (BatchItem item : share) {
                  switch (random.nextInt(5)) {
                    case 0 -> lines.add(ItemResult.failed(item.number(), LAST));
                    case 1 -> lines.add(ItemResult.failed(item.number(), PASSING));
                    case 2 -> lines.add(deferred(item.number()));
                    case 3 -> {}
                    default -> lines.add(done(item.number()));
                  }
                }
                boolean lost = random.nextInt(10) == 0;
                settled.addAll(
                    items(
                        lost
                            ? tally.failed(
                                share, lines, PASSING, random.nextBoolean() ? LOST : null)
                            : tally.delivered(share, lines)));
                queue.learn(share.size(), Duration.ofMillis(random.nextInt(500)));
                queue.giveBack(share);
              }
              assertThat(settled)
                  .containsExactlyInAnyOrderElementsOf(
                      IntStream.rangeClosed(1, count).boxed().toList());
              assertThat(tally.isComplete()).isTrue();
            });
  }
}
