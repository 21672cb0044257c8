package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.worker.WorkerFixture.AWARD_TIME;
import static io.grapevine.worker.WorkerFixture.OTHER;
import static io.grapevine.worker.WorkerFixture.REQUESTER;
import static io.grapevine.worker.WorkerFixture.SCRAPE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirement;
import io.grapevine.testing.Settings;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A worker with 4 processors, 16 GB and one GPU counts what its jobs use. */
class WorkerNeedsTest {
  private static final int MANY = 1_000;
  private static final int THIRD = 8;

  private final WorkerFixture fixture =
      new WorkerFixture(
          Settings.worker(Map.of(ECHO, 1_000, SCRAPE, 1_000))
              .attributes(Attributes.of(Map.of("cpus", "4", "memory-mb", "16000", "gpus", "1")))
              .config());

  @ParameterizedTest
  @CsvSource({
    "cpus=1, 4",
    "cpus=3, 1",
    "cpus=0.1, 40",
    "cpus=1 memory-mb=6000, 2",
    "cpus=1 gpus=1, 1",
    "gpus=0.5, 2"
  })
  void bidHasAsManySlotsAsFit(String needs, int slots) {
    assertThat(offer(REQUESTER, ECHO, MANY, needs).bid().slots()).isEqualTo(slots);
  }

  @Test
  void jobThatNeverFitsIsUnsuitable() {
    assertThat(offer(REQUESTER, ECHO, 1, "cpus=5").lines()).containsExactly("refuse UNSUITABLE");
  }

  @Test
  void jobWithoutMemoryUsesItsShareOfIt() {
    offer(OTHER, ECHO, 1, "cpus=1 memory-mb=12000").start(OTHER, 1, ECHO, 0);

    assertThat(offer(REQUESTER, ECHO, MANY, "cpus=1").bid().slots()).isEqualTo(1);
  }

  @Test
  void resourceIsCountedAcrossWorkTypes() {
    offer(OTHER, SCRAPE, 1, "gpus=1").start(OTHER, 1, SCRAPE, 0);

    assertThat(offer(REQUESTER, ECHO, 1, "gpus=1").lines()).containsExactly("refuse BUSY");
    assertThat(fixture.completed(OTHER, 1).lines()).containsExactly("result #1", "bid 1 for 100");
  }

  @Test
  void jobThatWaitsForTheGpuHoldsBackNoJobWithoutOne() {
    offer(OTHER, ECHO, MANY, "cpus=1 gpus=1").start(OTHER, 1, ECHO, MANY);
    offer(THIRD, ECHO, 1, "cpus=1 gpus=1");

    assertThat(offer(REQUESTER, ECHO, MANY, "cpus=1").lines()).containsExactly("bid 3 for 100");
  }

  @Test
  void largeJobGetsItsTurnAmongAQueueOfSmallOnes() {
    offer(OTHER, ECHO, MANY, "cpus=2").start(OTHER, 1, ECHO, MANY).start(OTHER, 2, ECHO, MANY);
    offer(REQUESTER, ECHO, 1, "cpus=4").after(AWARD_TIME);

    assertThat(fixture.completed(OTHER, 1).lines()).containsExactly("result #1");
    assertThat(fixture.completed(OTHER, 2).lines()).containsExactly("result #2", "bid 1 for 100");
  }

  @Test
  void largeJobWaitingForOneRunningJobLeavesTheFreeCpusToSmallJobs() {
    offer(OTHER, ECHO, 1, "cpus=2").start(OTHER, 1, ECHO, 0);
    offer(THIRD, ECHO, 1, "cpus=4");

    assertThat(offer(REQUESTER, ECHO, MANY, "cpus=1").lines()).containsExactly("bid 2 for 100");
  }

  @Test
  void loadCountsTheJobsThatFit() {
    offer(REQUESTER, ECHO, 1, "cpus=2").start(1);

    assertThat(fixture.worker.load(0, 0, SCRAPE::equals).slots()).isEqualTo(2);
    assertThat(fixture.worker.load(0, 0, _ -> false).slots()).isEqualTo(2 + 1_000);
  }

  @Test
  void loadCountsSharedSlotsOnceAndNoNominalOnesFromTheStart() {
    var limits = Map.of(ECHO, 64, new WorkType("a"), 0, new WorkType("b"), 0, new WorkType("c"), 3);
    var pod = new WorkerFixture(Settings.worker(limits).processors(2).sharedSlots(16).config());

    assertThat(pod.worker.load(0, 0, ECHO::equals).slots()).isEqualTo(16 + 3);
    pod.offer(1).start(1);
    assertThat(pod.worker.load(0, 0, ECHO::equals).slots()).isEqualTo(16 + 3);
    assertThat(pod.worker.load(0, 0, _ -> true).slots()).isEqualTo(64);
  }

  private WorkerFixture offer(int requester, WorkType type, int jobs, String needs) {
    List<Requirement> uses =
        Stream.of(needs.split(" "))
            .map(need -> need.split("=", 2))
            .map(need -> new Requirement(need[0], Comparison.USES, need[1]))
            .toList();
    return fixture.offer(fixture.offerOf(requester, type, jobs, uses), Readiness.READY);
  }
}
