package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Offer;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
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
  void offerAsksASampleThatGrows() {
    capable = 32 * 100;
    List<Integer> rates = new ArrayList<>();
    for (int offer = 0; offer < 5; offer++) {
      rates.add(ask(1, START.plusSeconds(offer)));
    }
    assertThat(rates).containsExactly(10_000, 40_000, 160_000, 640_000, Offer.SAMPLE_ALL);
    offers.satisfied();
    assertThat(ask(1, START.plusSeconds(9))).isEqualTo(10_000);
  }

  @Test
  void offerIsOpenUntilAllExpectedAnswersHaveCome() {
    assertThat(offers.openSince()).isEqualTo(Instant.EPOCH);
    ask(1, START.minusSeconds(1));
    assertThat(offers.openSince())
        .as("the first answers take longer")
        .isEqualTo(START.minusMillis(750));
    ask(1, START);
    offers.answered(peer(1));
    assertThat(offers.openSince()).as("gossip still sends it").isEqualTo(START);
    offers.published(2, 2);
    assertThat(offers.openSince()).isEqualTo(START);
    offers.answered(peer(2));
    assertThat(offers.openSince()).isEqualTo(Instant.EPOCH);
    assertThat(offers.recipients()).isEqualTo(2);
  }

  @Test
  void refusalIsKeptUntilTheWorkerAnswersAgain() {
    ask(1, START);
    Refusal refusal = new Refusal(1, peer(1), RefusalReason.UNSUITABLE, "no gpu");
    offers.refused(refusal);
    assertThat(offers.refusals()).containsExactly(refusal);
    offers.answered(peer(1));
    assertThat(offers.refusals()).isEmpty();
  }

  private int ask(int jobs, Instant now) {
    return offers.ask(jobs, capable, now);
  }
}
