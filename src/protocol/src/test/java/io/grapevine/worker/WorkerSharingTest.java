package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.worker.WorkerFixture.AWARD_TIME;
import static io.grapevine.worker.WorkerFixture.OTHER;
import static io.grapevine.worker.WorkerFixture.REQUESTER;
import static io.grapevine.worker.WorkerFixture.SCRAPE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Priority;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** How requesters, and the kinds of jobs of one requester, share a worker. */
class WorkerSharingTest {
  private static final int MANY = 1_000;

  @Test
  void requesterWithoutRivalsGetsAllSlots() {
    assertThat(WorkerFixture.withSlots(4).offer(MANY).lines()).containsExactly("bid 4 for 100");
  }

  @Test
  void unusedSlotsGoToTheRequesterThatWaits() {
    WorkerFixture fixture = WorkerFixture.withSlots(4).offer(OTHER, MANY).offer(MANY);
    assertThat(fixture.lines()).as("awards may be on their way").containsExactly("refuse BUSY");
    assertThat(fixture.after(AWARD_TIME).lines()).containsExactly("bid 4 for 100");
    assertThat(fixture.held()).isEqualTo(4);
  }

  @Test
  void requesterWhoseAwardCameLateGetsTwiceTheTimeForItsNextOne() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(MANY).offer(OTHER, MANY);
    fixture.after(AWARD_TIME).start(OTHER, 1, ECHO, MANY);
    assertThat(fixture.award(REQUESTER, 2, 1, ECHO, MANY).lines())
        .containsExactly("decline #2 NO_CAPACITY");
    assertThat(fixture.offer(MANY).completed(OTHER, 1).lines())
        .containsExactly("result #1", "bid 1 for 100");
    assertThat(fixture.after(AWARD_TIME).lines()).isEmpty();
    assertThat(fixture.after(AWARD_TIME).lines()).containsExactly("bid 1 for another");
  }

  @Test
  void freedSlotGoesToTheRequesterThatWaits() {
    WorkerFixture fixture = WorkerFixture.running().offer(OTHER, 1);
    assertThat(fixture.lines()).containsExactly("refuse BUSY");
    assertThat(fixture.completed(1).lines()).containsExactly("result #1", "bid 1 for another");
  }

  @Test
  void slotOfACancelledAttemptIsGrantedAgainWhenItsHandlerEnds() {
    WorkerFixture fixture = WorkerFixture.running().offer(MANY);
    assertThat(fixture.cancelled(1).lines()).containsExactly("stop #1");
    assertThat(fixture.failed(1).lines()).containsExactly("bid 1 for 100");
  }

  @Test
  void requesterWithFewerSlotsKeepsItsSlot() {
    WorkerFixture fixture = WorkerFixture.withSlots(4).offer(OTHER, 3).offer(MANY);
    fixture.start(OTHER, 1, ECHO, MANY).start(OTHER, 2, ECHO, MANY);
    fixture.start(OTHER, 4, ECHO, MANY).start(REQUESTER, 3, ECHO, MANY);
    assertThat(fixture.completed(3).lines()).containsExactly("result #3 and keep the slot");
    assertThat(fixture.completed(OTHER, 1).lines()).containsExactly("result #1", "bid 2 for 100");
  }

  @Test
  void requestersTakeTurnsIfThereAreFewerSlots() {
    Rivals rivals = new Rivals(WorkerFixture.withSlots(2), 3);
    rivals.run(300);
    assertThat(rivals.runs.values()).allSatisfy(runs -> assertThat(runs).isBetween(98, 102));
  }

  @Test
  void requesterGetsNoMoreTurnsForMoreKinds() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    fixture.offer(OTHER, MANY).start(OTHER, 1, ECHO, MANY);
    fixture.offer(1);
    Readiness ready = new Readiness(Attributes.of(Map.of("model", "tiny")));
    fixture.offer(List.of(new Requirement("model", Comparison.EQUALS, "tiny")), ready);
    fixture.after(AWARD_TIME).completed(OTHER, 1).start(2).after(AWARD_TIME);
    assertThat(fixture.completed(2).lines()).containsExactly("result #2", "bid 1 for another");
  }

  @Test
  void kindsOfOneRequesterTakeTurns() {
    WorkerFixture fixture = new WorkerFixture(Settings.worker(Map.of(ECHO, 0, SCRAPE, 0)).config());
    fixture.offer(REQUESTER, ECHO, MANY);
    fixture.start(REQUESTER, 1, ECHO, MANY).start(REQUESTER, 2, ECHO, MANY);
    assertThat(fixture.offer(REQUESTER, SCRAPE, 1).lines()).containsExactly("refuse BUSY");
    fixture.after(Duration.ofSeconds(1)).completed(1);
    assertThat(fixture.lines()).containsExactly("result #1", "bid 1 for 100");
    assertThat(fixture.award(REQUESTER, 3, 1, SCRAPE, 0).lines()).containsExactly("confirm #3");
    assertThat(fixture.completed(2).lines()).containsExactly("result #2 and keep the slot");
  }

  @Test
  void kindsShareOneSlotByTheirPriorities() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    offerKind(fixture, 0, Priority.LOW, MANY);
    fixture.start(REQUESTER, 0, ECHO, MANY);
    offerKind(fixture, 1, Priority.NORMAL, MANY);
    offerKind(fixture, 2, Priority.HIGH, MANY);
    int[] starts = new int[3];
    int kind = 0;
    for (int job = 0; job < 100; job++) {
      starts[kind]++;
      kind = nextKind(fixture, job, kind);
      fixture.start(REQUESTER, job + 1, ECHO, MANY);
    }
    assertThat(starts).containsExactly(10, 30, 60);
  }

  @Test
  void jobKindWithABacklogIsNotStarvedByAStreamOfNewKinds() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    offerKind(fixture, 0, Priority.NORMAL, MANY);
    fixture.start(REQUESTER, 0, ECHO, MANY);
    List<Integer> kinds = new ArrayList<>(List.of(0));
    for (int job = 0; job < 5; job++) {
      offerKind(fixture, job + 1, Priority.NORMAL, 1);
      kinds.add(nextKind(fixture, job, kinds.getLast()));
      fixture.start(REQUESTER, job + 1, ECHO, kinds.getLast() == 0 ? MANY : 0);
    }
    assertThat(kinds).containsExactly(0, 1, 0, 2, 3, 0);
  }

  /** Offers jobs of a kind, whose number is also the id of the offer. */
  private static void offerKind(WorkerFixture fixture, int kind, Priority priority, int jobs) {
    List<Requirement> model = List.of(new Requirement("model", Comparison.EQUALS, "m" + kind));
    fixture.offer(
        new Offer(kind, ECHO, peer(REQUESTER), jobs, priority, Sample.ALL, model, Set.of()),
        new Readiness(Attributes.of(Map.of("model", "m" + kind))));
  }

  /** Completes a job of a kind, and returns the kind that gets its slot. */
  private static int nextKind(WorkerFixture fixture, int job, int kind) {
    fixture.after(Duration.ofMillis(10)).completed(job);
    boolean keepsSlot = fixture.only(WorkerEffect.SendResult.class).slotFor().isPositive();
    return keepsSlot ? kind : (int) fixture.bid().offer();
  }

  @Test
  void slotsOfAHandlerLimitTheJobsWithItsAttributes() {
    WorkerFixture fixture = WorkerFixture.withSlots(8);
    assertThat(offerOfModel(fixture, Comparison.EQUALS, "large")).containsExactly("bid 1 for 100");
    assertThat(offerOfModel(fixture, Comparison.ONE_OF, "large")).containsExactly("refuse BUSY");
    assertThat(offerOfModel(fixture, Comparison.EQUALS, "tiny")).containsExactly("bid 1 for 100");
  }

  private static List<String> offerOfModel(WorkerFixture fixture, Comparison is, String model) {
    Readiness oneAtATime = new Readiness(Attributes.of(Map.of("model", model))).withSlots(1);
    return fixture.offer(List.of(new Requirement("model", is, model)), oneAtATime).lines();
  }

  @Test
  void slotIsNotKeptOnceTheWorkerRefusesSuchJobs() {
    WorkerFixture fixture =
        WorkerFixture.running().offer(List.of(), Readiness.unavailable("outside its hours"));
    assertThat(fixture.completed(1).lines()).containsExactly("result #1");
  }

  /** Requesters that use each slot at once, and always have more jobs. */
  private static final class Rivals {
    private final Map<PeerId, Integer> runs = new LinkedHashMap<>();
    private final Deque<int[]> running = new ArrayDeque<>();
    private final WorkerFixture fixture;
    private final int count;
    private int job;

    Rivals(WorkerFixture fixture, int count) {
      this.fixture = fixture;
      this.count = count;
    }

    void run(int jobs) {
      for (int requester = 1; requester <= count; requester++) {
        runs.put(peer(requester), 0);
        fixture.offer(requester, MANY);
        useBids();
      }
      while (job < jobs) {
        int[] oldest = running.remove();
        fixture.after(Duration.ofMillis(100)).completed(oldest[0], oldest[1]);
        boolean keepsSlot = fixture.only(WorkerEffect.SendResult.class).slotFor().isPositive();
        useBids();
        if (keepsSlot) {
          start(oldest[0]);
        }
      }
    }

    private void useBids() {
      for (WorkerEffect effect : List.copyOf(fixture.effects())) {
        if (effect instanceof WorkerEffect.SendBid(PeerId to, Bid bid)) {
          for (int slot = 0; slot < bid.slots(); slot++) {
            start(List.copyOf(runs.keySet()).indexOf(to) + 1);
          }
        }
      }
    }

    private void start(int requester) {
      fixture.start(requester, ++job, ECHO, MANY);
      running.add(new int[] {requester, job});
      runs.merge(peer(requester), 1, Integer::sum);
    }
  }
}
