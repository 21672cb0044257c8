package io.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.simulation.ScaleRun.Arrivals;
import io.grapevine.simulation.ScaleRun.Result;
import io.grapevine.worker.WorkerEffect;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Bounds the costs that must not grow with the network. {@link ScaleSimulation} prints them all.
 */
@Tag("slow")
class ScaleTest {
  private final MessageSizes sizes = new MessageSizes();

  @Test
  void loneJobAmongHundredsCostsOneOfferAndAFewDozenAnswers() {
    Result result = ScaleRun.of(sizes, 300, Arrivals.LONE, 1);

    assertThat(result.traffic().offers).isEqualTo(result.jobs());
    assertThat(result.traffic().answers).isLessThan(40L * result.jobs());
    assertThat(result.traffic().maxConnections).isLessThan(64);
    assertThat(result.firstAward().toMillis()).isLessThan(500);
  }

  @Test
  void burstAmongHundredsKeepsToTheLimitOfConnectionsAndAvoidsSlowMachines() {
    Result result = ScaleRun.of(sizes, 600, Arrivals.BURST, 1);

    assertThat(result.traffic().offers).isLessThan(12);
    assertThat(result.traffic().maxConnections).isLessThan(320);
    assertThat(result.lastSeconds()).as("the slowest machines need 16 s").isLessThan(12);
  }

  @Test
  void runIsDecidedByItsSeed() {
    assertThat(ScaleRun.of(sizes, 30, Arrivals.LONE, 7))
        .usingRecursiveComparison()
        .comparingOnlyFields("firstAward", "lastSeconds", "traffic.directBytes")
        .isEqualTo(ScaleRun.of(sizes, 30, Arrivals.LONE, 7));
  }

  @Test
  void messagesForEachJobOfABacklogDoNotGrowWithTheWorkers() {
    assertThat(messagesForEachJob(64)).isLessThan(1.05 * messagesForEachJob(3));
  }

  /**
   * Counts what the requester sends and receives, with a copy of each offer for each worker. All
   * are equally far away, since that decides how many jobs they hold.
   */
  private double messagesForEachJob(int workers) {
    MeteredLinks links = new MeteredLinks(sizes, 1, workers + 1);
    SpreadWorld world =
        new SpreadWorld(
            1,
            new Links() {
              @Override
              public void sent(PeerId requester, SchedulerEffect effect, Instant now) {
                links.sent(requester, effect, now);
              }

              @Override
              public void sent(WorkerEffect effect) {
                links.sent(effect);
              }
            });
    SpreadWorld.Requester requester = world.requester();
    int jobs = 20 * workers;
    for (int count = 0; count < workers; count++) {
      world.machine(2, 1).trip = Duration.ofMillis(80);
    }
    for (int count = 0; count < jobs; count++) {
      requester.submit(1);
    }
    world.untilDone();
    double each = (double) (links.directMessages + links.offers * workers) / jobs;
    System.out.printf("Messages for each job among %d workers: %.2f%n", workers, each);
    return each;
  }
}
