package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Kind;
import io.grapevine.job.Offer;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OffersTest {
  private static final Kind KIND = new Kind(ECHO, List.of());

  private int capable;
  private final Offers offers = new Offers(peer(100), _ -> capable, _ -> true);

  @Test
  void firstOfferIsDueAtOnceAndLaterOnesAfterGrowingPauses() {
    assertThat(offers.due(KIND, 1)).isBefore(START);
    Instant now = START;
    List<Long> pauses = new ArrayList<>();
    for (int offer = 0; offer < 7; offer++) {
      ask(1, now);
      Instant due = offers.due(KIND, 1);
      pauses.add(Duration.between(now, due).toMillis());
      now = due;
    }
    assertThat(pauses).containsExactly(100L, 200L, 400L, 800L, 1_600L, 2_000L, 2_000L);
  }

  @Test
  void offerIsDueAtOnceWhenTwiceAsManyJobsWait() {
    ask(10, START);
    assertThat(offers.due(KIND, 19)).isEqualTo(START.plusMillis(100));
    assertThat(offers.due(KIND, 20)).isEqualTo(START.plusMillis(5));
  }

  @Test
  void offerIsDueAtOnceAfterAllJobsGotASlot() {
    ask(1, START);
    ask(1, START.plusMillis(100));
    offers.satisfied(KIND);
    assertThat(offers.due(KIND, 1)).isEqualTo(START.plusMillis(105));
    ask(1, START.plusMillis(200));
    assertThat(offers.due(KIND, 1)).as("the pause is short again").isEqualTo(START.plusMillis(300));
  }

  @Test
  void refreshIsDueTwoSecondsAfterTheLatestOffer() {
    assertThat(offers.isRefreshDue(KIND, START)).isTrue();
    ask(1, START);
    assertThat(offers.isRefreshDue(KIND, START.plusMillis(1_999))).isFalse();
    assertThat(offers.isRefreshDue(KIND, START.plusSeconds(2))).isTrue();
  }

  @Test
  void offerAsksASampleThatGrows() {
    capable = 32 * 100;
    List<Integer> rates = new ArrayList<>();
    for (int offer = 0; offer < 5; offer++) {
      rates.add(ask(1, START.plusSeconds(offer)).samplingRate());
    }
    assertThat(rates).containsExactly(10_000, 40_000, 160_000, 640_000, Offer.SAMPLE_ALL);
    offers.satisfied(KIND);
    assertThat(ask(1, START.plusSeconds(9)).samplingRate()).isEqualTo(10_000);
  }

  @Test
  void namedWorkersAreAllAsked() {
    capable = 32 * 100;
    Offer offer = offers.ask(KIND, 1, job(1), Set.of(peer(7)), START);
    assertThat(offer.samplingRate()).isEqualTo(Offer.SAMPLE_ALL);
    assertThat(offer.workers()).containsExactly(peer(7));
  }

  @Test
  void idsGrowEvenIfTheClockIsSetBack() {
    long first = ask(1, START).id();
    assertThat(ask(1, START.minusSeconds(9)).id()).isGreaterThan(first);
  }

  @Test
  void offerIsOpenUntilAllExpectedAnswersHaveCome() {
    assertThat(offers.openSince(KIND)).isEqualTo(Instant.EPOCH);
    ask(1, START.minusSeconds(1));
    assertThat(offers.openSince(KIND))
        .as("the first answers take longer")
        .isEqualTo(START.minusMillis(750));
    long offer = ask(1, START).id();
    assertThat(offers.answered(offer, peer(1))).contains(KIND);
    assertThat(offers.openSince(KIND)).as("gossip still sends it").isEqualTo(START);
    assertThat(offers.published(offer, 2, 2)).contains(job(1));
    assertThat(offers.openSince(KIND)).isEqualTo(START);
    offers.answered(offer, peer(2));
    assertThat(offers.openSince(KIND)).isEqualTo(Instant.EPOCH);
    assertThat(offers.recipients(KIND)).isEqualTo(2);
  }

  @Test
  void refusalIsKeptUntilTheWorkerAnswersAgain() {
    long offer = ask(1, START).id();
    Refusal refusal = new Refusal(offer, peer(1), RefusalReason.UNSUITABLE, "no gpu");
    offers.refused(KIND, refusal);
    assertThat(offers.refusals(KIND)).containsExactly(refusal);
    offers.answered(offer, peer(1));
    assertThat(offers.refusals(KIND)).isEmpty();
  }

  @Test
  void answerToAnUnknownOfferIsIgnored() {
    assertThat(offers.answered(1, peer(1))).isEmpty();
    assertThat(offers.published(1, 1, 1)).isEmpty();
  }

  private Offer ask(int jobs, Instant now) {
    return offers.ask(KIND, jobs, job(1), Set.of(), now);
  }
}
