package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.worker.WorkerFixture.OTHER;
import static io.grapevine.worker.WorkerFixture.REQUESTER;
import static io.grapevine.worker.WorkerFixture.SCRAPE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Priority;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.ReservationId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class WorkerBiddingTest {
  @Test
  void bidHasAsManySlotsAsWantedAndFree() {
    assertThat(WorkerFixture.withSlots(4).offer(3).lines()).containsExactly("bid 3 for 100");
    assertThat(WorkerFixture.withSlots(4).offer(9).lines()).containsExactly("bid 4 for 100");
    WorkerFixture fixture = WorkerFixture.withSlots(4).offer(2);
    assertThat(fixture.reports())
        .containsExactly(new WorkerReport.Reserved(fixture.latestOffer(), 2));
    assertThat(fixture.held()).isEqualTo(2);
  }

  @Test
  void bidContainsTheWorkerItsValidityAndItsLoad() {
    Bid bid = WorkerFixture.withSlots(4).offer(3).bid();
    assertThat(bid.worker()).isEqualTo(peer(1));
    assertThat(bid.validFor()).isEqualTo(WorkerFixture.settings(4).config().reservation());
    assertThat(bid.load()).isEqualTo(new Load(0, 3, 4, 0.5, 0));
  }

  @Test
  void typeHasItsOwnSlots() {
    WorkerFixture fixture = WorkerFixture.withSlots(3).offer(REQUESTER, SCRAPE, 5);
    assertThat(fixture.lines()).containsExactly("bid 1 for 100");
    assertThat(fixture.offer(REQUESTER, ECHO, 5).lines()).containsExactly("bid 3 for 100");
  }

  @Test
  void bidForARepeatedOfferIncludesTheSlotsAlreadyReserved() {
    WorkerFixture fixture = WorkerFixture.withSlots(4).offer(3);
    ReservationId reservation = fixture.bid().reservation();
    assertThat(fixture.offer(3).lines()).containsExactly("bid 3 for 100");
    assertThat(fixture.offer(9).lines()).containsExactly("bid 4 for 100");
    assertThat(fixture.bid().reservation()).isNotEqualTo(reservation);
    assertThat(fixture.held()).isEqualTo(4);
  }

  @Test
  void repeatedOfferDoesNotHoldUnusedSlotsForLonger() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).after(Duration.ofSeconds(2));
    assertThat(fixture.offer(1).bid().validFor()).isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void busyWorkerRefusesAndBidsWhenASlotIsFree() {
    WorkerFixture fixture = WorkerFixture.running().offer(OTHER, 1);
    assertThat(fixture.lines()).containsExactly("refuse BUSY");
    long offer = fixture.latestOffer();
    assertThat(fixture.failed(1).lines())
        .containsExactly("failure #1 WORK_FAILED", "bid 1 for another");
    assertThat(fixture.bid().offer()).isEqualTo(offer);
  }

  @Test
  void slotThatIsNotUsedInTimeIsFreed() {
    WorkerFixture fixture = WorkerFixture.withSlots(2).offer(2);
    assertThat(fixture.worker.nextDeadline()).contains(START.plus(fixture.config.reservation()));
    assertThat(fixture.whenDue().reports()).containsExactly(new WorkerReport.Unused(2));
    assertThat(fixture.held()).isZero();
    assertThat(fixture.lines()).as("its requester has to ask again").isEmpty();
    assertThat(fixture.worker.nextDeadline()).isEmpty();
  }

  @Test
  void timersAreHandledBeforeALaterEvent() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(OTHER, 1);
    fixture.now = fixture.now.plusSeconds(10);
    assertThat(fixture.offer(1).lines()).containsExactly("bid 1 for 100");
  }

  /** The requester asks again in time if it still wants slots. */
  @Test
  void offerIsForgottenAfterAWhile() {
    WorkerFixture fixture = WorkerFixture.running().offer(OTHER, 1).after(Duration.ofSeconds(10));
    assertThat(fixture.completed(1).lines()).containsExactly("result #1 and keep the slot");
  }

  // Run times

  @Test
  void bidSaysHowLongSuchJobsTook() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    assertThat(fixture.offer(1).bid().runTime()).isNull();
    fixture.start(1).after(Duration.ofSeconds(3)).completed(1);
    assertThat(fixture.offer(1).bid().runTime()).isEqualTo(Duration.ofSeconds(3));
  }

  @Test
  void runTimesFromBeforeARestartAreInTheBid() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    fixture.send(new WorkerEvent.RunTimesFound(ECHO, List.of(Duration.ofSeconds(8))));
    assertThat(fixture.offer(1).bid().runTime()).isEqualTo(Duration.ofSeconds(8));
  }

  @Test
  void readinessOfTheHandlerIsInTheBid() {
    List<Requirement> large = List.of(new Requirement("model", Comparison.CONTAINS, "large"));
    Readiness ready = new Readiness(Attributes.of(Map.of("model", "tiny, large")));
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(large, ready);
    assertThat(fixture.bid().attributes().find("model")).contains("tiny, large");
    assertThat(fixture.offer(large, Readiness.READY).lines()).containsExactly("refuse UNSUITABLE");
  }

  // Refusals

  @Test
  void obstacleOfTheHandlerIsARefusal() {
    WorkerFixture fixture =
        WorkerFixture.withSlots(1).offer(List.of(), Readiness.unavailable("the endpoint is down"));
    assertThat(fixture.lines()).containsExactly("refuse UNAVAILABLE");
    assertThat(detail(fixture)).isEqualTo("the endpoint is down");
    assertThat(fixture.offer(1).lines()).containsExactly("bid 1 for 100");
  }

  @Test
  void refusalNamesTheMissedRequirement() {
    Attributes attributes = Attributes.of(Map.of("region", "eu", "cpus", "4"));
    WorkerFixture fixture =
        new WorkerFixture(WorkerFixture.settings(9).attributes(attributes).config());
    assertThat(fixture.offer(hard("region", Comparison.EQUALS, "us"), Readiness.READY).lines())
        .containsExactly("refuse UNSUITABLE");
    assertThat(detail(fixture)).isEqualTo("region is eu here");
    assertThat(fixture.offer(hard("gpu", Comparison.AT_LEAST, "1"), Readiness.READY).lines())
        .containsExactly("refuse UNSUITABLE");
    assertThat(detail(fixture)).isEqualTo("this worker does not have gpu 1");
    assertThat(fixture.offer(hard("cpus", Comparison.AT_LEAST, "4"), Readiness.READY).lines())
        .containsExactly("bid 1 for 100");
    assertThat(fixture.bid().attributes()).isEqualTo(attributes);
  }

  // Silence

  @Test
  void offerOfAnUnknownTypeIsIgnored() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(REQUESTER, new WorkType("other"), 1);
    assertThat(fixture.effects()).isEmpty();
  }

  @Test
  void offerOutsideTheSampleIsIgnored() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);

    assertThat(fixture.offer(sampled(10, 10, List.of()), Readiness.READY).lines()).isEmpty();
    assertThat(fixture.reports())
        .containsExactly(new WorkerReport.Skipped(1, WorkerReport.SkipReason.NOT_SAMPLED));
    assertThat(fixture.offer(sampled(11, 1, List.of()), Readiness.READY).lines())
        .containsExactly("bid 1 for 100");
  }

  @Test
  void unsuitableWorkerAnswersOnlyInTheFirstPartOfTheSample() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    List<Requirement> gpu = List.of(new Requirement("gpus", Comparison.AT_LEAST, "1"));

    assertThat(fixture.offer(sampled(99, 10, gpu), Readiness.READY).lines()).isEmpty();
    assertThat(fixture.offer(sampled(99, 11, gpu), Readiness.READY).lines()).hasSize(1);
  }

  /** An offer whose sample begins ten positions before the worker. */
  private static Offer sampled(int width, int refusalWidth, List<Requirement> requirements) {
    Sample sample = new Sample(Sample.position(peer(1)) - 10, width, refusalWidth);
    return new Offer(1, ECHO, peer(REQUESTER), 1, Priority.NORMAL, sample, requirements, Set.of());
  }

  @Test
  void offerForOtherWorkersIsIgnored() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    assertThat(fixture.offer(offerFor(1, 2), Readiness.READY).lines()).isEmpty();
    assertThat(fixture.offer(offerFor(2, 1), Readiness.READY).lines())
        .containsExactly("bid 1 for 100");
  }

  @Test
  void offersOfARequesterAreLimitedPerSecond() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    for (int offer = 1; offer <= OfferRates.PER_SECOND; offer++) {
      assertThat(fixture.offer(1).lines()).containsExactly("bid 1 for 100");
    }
    assertThat(fixture.offer(1).reports())
        .containsExactly(
            new WorkerReport.Skipped(fixture.latestOffer(), WorkerReport.SkipReason.TOO_OFTEN));
    assertThat(fixture.lines()).isEmpty();
    assertThat(fixture.offer(OTHER, 1).lines())
        .as("another requester has a rate of its own")
        .containsExactly("refuse BUSY");
    assertThat(fixture.after(Duration.ofMillis(1)).offer(1).lines())
        .containsExactly("bid 1 for 100");
  }

  @Test
  void requestersWithAnOfferRateAreLimited() {
    OfferRates rates = new OfferRates();
    for (int offer = 0; offer < OfferRates.PER_SECOND; offer++) {
      assertThat(rates.admits(peer(1), START)).isTrue();
    }
    assertThat(rates.admits(peer(1), START)).isFalse();
    for (int other = 2; other < 2 + OfferRates.MAX_REQUESTERS; other++) {
      assertThat(rates.admits(peer(other), START)).isTrue();
    }
    assertThat(rates.admits(peer(1), START)).as("it was silent for longest").isTrue();
  }

  @Test
  @Tag("slow")
  void floodOfRequestersEvictsTheOldestDemandWithoutASlot() {
    WorkerFixture fixture = WorkerFixture.running();
    for (int other = 1; other <= Bidder.MAX_DEMANDS; other++) {
      fixture.offer(REQUESTER + other, 1);
    }
    assertThat(fixture.completed(1).only(WorkerEffect.SendBid.class).requester())
        .isEqualTo(peer(REQUESTER + 2));
  }

  private static Offer offerFor(int id, int worker) {
    return new Offer(
        id, ECHO, peer(REQUESTER), 1, Priority.NORMAL, Sample.ALL, List.of(), Set.of(peer(worker)));
  }

  private static List<Requirement> hard(String name, Comparison comparison, String value) {
    return List.of(new Requirement(name, comparison, value));
  }

  private static String detail(WorkerFixture fixture) {
    return fixture.only(WorkerEffect.SendRefusal.class).refusal().detail();
  }
}
