package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.message.Sample;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.market.Offers;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OffersTest {

  private int capable;
  private final Offers offers = new Offers();

  @Test
  void firstOfferIsDueAtOnceAndLaterOnesAfterGrowingPauses() {
    assertThat(offers.due(1)).isBefore(START);
    Instant now = START;
    List<Long> pauses = new ArrayList<>();
    for (int offer = 0; offer < 7; offer++) {
      ask(1, now);
      Instant due = offers.due(1);
      pauses.add(Duration.between(now, due).toMillis());
      now = due;
    }
    assertThat(pauses).containsExactly(100L, 200L, 400L, 800L, 1_600L, 2_000L, 2_000L);
  }

  @Test
  void offerIsDueAtOnceWhenTwiceAsManyJobsWait() {
    ask(10, START);
    assertThat(offers.due(19)).isEqualTo(START.plusMillis(100));
    assertThat(offers.due(20)).isEqualTo(START.plusMillis(5));
  }

  @Test
  void offerIsDueAtOnceAfterAllJobsGotASlot() {
    ask(1, START);
    ask(1, START.plusMillis(100));
    offers.satisfied();
    assertThat(offers.due(1)).isEqualTo(START.plusMillis(105));
    ask(1, START.plusMillis(200));
    assertThat(offers.due(1)).as("the pause is short again").isEqualTo(START.plusMillis(300));
  }

  @Test
  void refreshIsDueTwoSecondsAfterTheLatestOffer() {
    assertThat(offers.isRefreshDue(START)).isTrue();
    ask(1, START);
    assertThat(offers.isRefreshDue(START.plusMillis(1_999))).isFalse();
    assertThat(offers.isRefreshDue(START.plusSeconds(2))).isTrue();
  }

  @Test
  void pausesGrowWithTheNetwork() {
    capable = 3_200;
    ask(1, START);
    assertThat(offers.due(1)).isEqualTo(START.plusSeconds(1));
    assertThat(offers.due(2)).isEqualTo(START.plusMillis(500));
    assertThat(offers.isRefreshDue(START.plusSeconds(59))).isFalse();
    IntStream.range(0, 5).forEach(_ -> ask(1, START));
    assertThat(offers.due(1)).isEqualTo(START.plusSeconds(4));
  }

  @Test
  void offerAsksAllOfAFewDozenWorkers() {
    capable = 64;
    assertThat(ask(1, START)).isEqualTo(Sample.ALL);
  }

  @Test
  void sampleOfBusyWorkersGrowsToItsLimitAndNoFurther() {
    capable = 3_200;
    assertThat(answersToOffers(5, _ -> true))
        .satisfiesExactly(near(32), near(128), near(256), near(256), near(256));
    offers.satisfied();
    assertThat(ask(1, START.plusSeconds(99)).width()).isBetween(7_000, 13_000);
  }

  @Test
  void sampleHasMoreWorkersForMoreJobs() {
    capable = 3_200;
    assertThat(ask(200, START).width()).isEqualTo(Sample.RING / 32);
    assertThat(ask(1_000_000, START).width()).isEqualTo(80_000);
  }

  @Test
  void sampleDoesNotGrowBeforeItsAnswersCanHaveCome() {
    capable = 3_200;
    assertThat(ask(1, START)).isEqualTo(ask(2, START.plusMillis(500)));
  }

  @Test
  void secondOfferFindsARareWorkerWithoutThousandsOfRefusals() {
    capable = 3_200;
    assertThat(answersToOffers(2, peer(7)::equals)).satisfiesExactly(near(32), near(32));
    assertThat(ask(1, START.plusSeconds(99)).width()).isEqualTo(Sample.RING);
  }

  @Test
  void sampleGrowsToAllIfTheAnnouncedWorkersAreInvented() {
    capable = 3_200;
    assertThat(IntStream.range(0, 5).map(offer -> ask(1, START.plusSeconds(9L * offer)).width()))
        .containsExactly(10_000, 40_000, 160_000, Sample.RING, Sample.RING);
  }

  @Test
  void sampleDoesNotGrowWhileOffersReachNobody() {
    capable = 3_200;
    Sample first = ask(1, START);
    offers.published(0, 0);
    assertThat(ask(1, START.plusSeconds(9))).isEqualTo(first);
  }

  @Test
  void answersNarrowTheSampleOfARequesterThatKnewNoWorker() {
    ask(1, START);
    IntStream.range(0, 1_000).forEach(worker -> offers.answered(peer(worker), true));
    offers.satisfied();
    assertThat(ask(1, START.plusSeconds(9)).width()).isEqualTo(32_000);
  }

  @Test
  void offerIsOpenUntilAllExpectedAnswersHaveCome() {
    assertThat(offers.openSince()).isEqualTo(Instant.EPOCH);
    ask(1, START.minusSeconds(1));
    assertThat(offers.openSince())
        .as("the first answers take longer")
        .isEqualTo(START.minusMillis(750));
    ask(1, START);
    offers.answered(peer(1), true);
    assertThat(offers.openSince()).as("gossip still sends it").isEqualTo(START);
    offers.published(2, 2);
    assertThat(offers.openSince()).isEqualTo(START);
    offers.answered(peer(2), true);
    assertThat(offers.openSince()).isEqualTo(Instant.EPOCH);
    assertThat(offers.recipients()).isEqualTo(2);
  }

  @Test
  void refusalIsKeptUntilTheWorkerAnswersAgain() {
    ask(1, START);
    Refusal refusal = new Refusal(1, peer(1), RefusalReason.UNSUITABLE, "no gpu");
    offers.refused(refusal);
    assertThat(offers.refusals()).containsExactly(refusal);
    offers.answered(peer(1), true);
    assertThat(offers.refusals()).isEmpty();
  }

  /** Repeats the offer for one job, and returns how many workers answer each time. */
  private List<Integer> answersToOffers(int count, Predicate<PeerId> isSuitable) {
    List<Integer> answers = new ArrayList<>();
    for (int offer = 0; offer < count; offer++) {
      Sample sample = ask(1, START.plusSeconds(9L * offer));
      List<PeerId> workers =
          IntStream.range(0, capable)
              .mapToObj(JobSamples::peer)
              .filter(
                  one -> isSuitable.test(one) ? sample.includes(one) : sample.wantsRefusalOf(one))
              .toList();
      workers.forEach(one -> offers.answered(one, isSuitable.test(one)));
      answers.add(workers.size());
    }
    return answers;
  }

  private static Consumer<Integer> near(int expected) {
    return count -> assertThat(count).isBetween(expected * 2 / 3, expected * 3 / 2);
  }

  private Sample ask(int jobs, Instant now) {
    return offers.ask(jobs, capable, OptionalInt.of(0), now);
  }
}
