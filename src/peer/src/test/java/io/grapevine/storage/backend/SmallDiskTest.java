package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.SmallDiskWorld.OTHER_SPLIT;
import static io.grapevine.storage.backend.SmallDiskWorld.SPACE;
import static io.grapevine.storage.backend.SmallDiskWorld.SPLIT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.tree.JobTrees.Counts;
import io.grapevine.coordination.tree.TreeOrder;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.market.StalledTrees;
import io.grapevine.storage.backend.SmallDiskWorld.Plan;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Random trees that together need far more than the disk. The seed decides the trees and the
 * machines, but not the order of the threads.
 */
@Tag("slow")
@Timeout(value = 1, unit = TimeUnit.HOURS)
class SmallDiskTest {
  private static final int WORLDS = Integer.getInteger("grapevine.simulation.worlds", 100) / 50;

  @TempDir Path directory;

  @Test
  void treesOfOneClientAndTypeAllSucceedIfEachNeedsLessThanAQuarter() {
    Randomised.runs(WORLDS)
        .check(
            random -> {
              try (SmallDiskWorld world = anyWorld(random)) {
                List<JobId> jobs = new ArrayList<>();
                for (int count = 0; count < 14; count++) {
                  world.submit("ada", anyTree(random, SPLIT, SPACE / 4 - 1)).ifPresent(jobs::add);
                }
                world.runUntilEnded(jobs);
                assertThat(jobs)
                    .hasSizeGreaterThan(8)
                    .map(world::job)
                    .allSatisfy(
                        job ->
                            assertThat(job.status())
                                .as("%s", job.outcome())
                                .isEqualTo(JobStatus.SUCCEEDED));
              }
            });
  }

  @Test
  void treesOfSeveralClientsAllEndWhateverTheirSize() {
    Randomised.runs(WORLDS)
        .check(
            random -> {
              try (SmallDiskWorld world = anyWorld(random)) {
                List<JobId> jobs = new ArrayList<>();
                for (int count = 0; count < 12; count++) {
                  Plan plan =
                      switch (random.nextInt(6)) {
                        case 0 -> Plan.leaf(1 + random.nextInt(5), 1 + random.nextInt(5));
                        case 1 -> anyTree(random, OTHER_SPLIT, 3 * SPACE);
                        default -> anyTree(random, SPLIT, SPACE / 2);
                      };
                  world.submit("client-" + random.nextInt(3), plan).ifPresent(jobs::add);
                }
                world.runUntilEnded(jobs);
              }
            });
  }

  @ParameterizedTest
  @CsvSource({"true, 134217728", "false, 134217728", "false, 1048576"})
  void treeTooLargeForTheDiskFailsAloneAndFreesItsPartsButKeepsItsPayload(
      boolean isWorkerRemote, long reserve) throws Exception {
    try (var world = new SmallDiskWorld(directory, isWorkerRemote, 2, reserve)) {
      JobId giant = world.submit("ada", video(4, Plan.leaf(5, 40))).orElseThrow();
      JobOptions later = JobOptions.builder().delay(Duration.ofMinutes(5)).build();
      JobId next =
          world
              .submit("ada", new Plan(SPLIT, 2, 1, Collections.nCopies(2, Plan.leaf(3, 15)), later))
              .orElseThrow();

      world.runUntilEnded(List.of(giant, next));

      assertThat(world.job(giant).outcome())
          .extracting(Outcome::failure)
          .isEqualTo(StalledTrees.NO_SPACE);
      assertThat(world.job(next).status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(world.job(next).finishedAt())
          .as("long before the parts are an hour old")
          .isBefore(requireNonNull(world.job(giant).finishedAt()).plus(Duration.ofMinutes(50)));
      Content payload = world.store.payload(giant).orElseThrow();
      assertThat(world.store.files().isAnyGone(giant, payload)).isFalse();

      // This tree needs the space of those parts.
      JobId large = world.submit("ada", video(2, Plan.leaf(5, 35))).orElseThrow();
      world.runUntilEnded(List.of(large));
      assertThat(world.job(large).status()).isEqualTo(JobStatus.SUCCEEDED);
      JobId retry = world.retry(giant);
      world.runUntil(() -> !world.job(retry).attempts().isEmpty());
    }
  }

  @Test
  void treeTooLargeForTheDiskIsTheOnlyBatchItemThatFailsAndIsRetried() throws Exception {
    try (var world = new SmallDiskWorld(directory, true, 1, 128 << 20)) {
      List<Plan> items = new ArrayList<>(List.of(video(15, Plan.leaf(1, 10))));
      items.addAll(Collections.nCopies(3, video(1, Plan.leaf(12, 12))));
      JobId batch = world.submitBatch("ada", items);

      world.runUntilEnded(List.of(batch));

      assertThat(world.store.trees().counts(batch))
          .returns(3, Counts::succeeded)
          .returns(1, Counts::failed);
      JobId retry = world.retry(batch);
      world.runUntil(() -> world.store.trees().counts(retry).succeeded() == 3);
      JobId again = world.store.trees().firstUnfinished(retry).orElseThrow();
      world.runUntil(() -> !world.job(again).attempts().isEmpty());
      assertThat(world.store.trees().endedAfter(retry, 0))
          .allMatch(it -> batch.equals(world.job(it.job()).spec().parent()), "is reused");
    }
  }

  @Test
  void newerTreeNamesTheOlderOneAndHoldsUpNoPlainJobInItsLane() throws IOException {
    try (var world = new SmallDiskWorld(directory, true, 1, 128 << 20)) {
      var nowhere = new Plan(new WorkType("nowhere"), 1, 1, List.of(), JobOptions.DEFAULTS);
      JobId stuck = world.submit("ada", video(1, nowhere)).orElseThrow();
      JobId newer = world.submit("ada", video(30, Plan.leaf(1, 10))).orElseThrow();
      world.runUntil(() -> waitsFor(world, newer, Cause.OLDER_SPLIT_JOB));

      JobId plain = world.submit("ada", Plan.leaf(1, 1)).orElseThrow();
      world.runUntilEnded(List.of(plain));

      assertThat(world.job(plain).status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(waitOfNextChild(world, newer))
          .contains(new TreeOrder.Wait(Cause.OLDER_SPLIT_JOB, stuck));
    }
  }

  @Test
  void oldestTreeGetsTheSlotOfAPartWhoseResultIsRefused() throws IOException {
    try (var world = new SmallDiskWorld(directory, true, 1, 128 << 20)) {
      JobOptions later = JobOptions.builder().delay(Duration.ofMinutes(30)).build();
      Plan late = new Plan(SmallDiskWorld.CONVERT, 1, 1, List.of(), later);
      JobId oldest = world.submit("ada", video(1, late)).orElseThrow();
      JobId newer = world.submit("ada", video(1, Plan.leaf(1, 95))).orElseThrow();

      world.runUntilEnded(List.of(oldest, newer));

      assertThat(world.job(oldest).status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(world.job(newer).status()).isEqualTo(JobStatus.SUCCEEDED);
    }
  }

  @Test
  void cancelledOversizedTreeDoesNotBlockLaterBatches() throws IOException {
    try (var world = new SmallDiskWorld(directory, true, 1, 128 << 20)) {
      JobId giant = world.submit("ada", video(2, Plan.leaf(SPACE, 1))).orElseThrow();
      world.runUntil(() -> world.store.treeOrder().waitOf(world.job(giant).spec()).isPresent());
      assertThat(world.requester.coordination.cancel(giant, "")).isPresent();
      world.runUntilEnded(List.of(giant));

      // The child of a parent that does not lead, like that of a second batch.
      var item =
          new JobSpec(
              JobSamples.job(1),
              SPLIT,
              JobSamples.content(""),
              JobSamples.OPTIONS,
              JobSamples.job(2),
              "ada");
      assertThat(world.store.treeOrder().waitOf(item)).isEmpty();
    }
  }

  @Test
  void atMostOnceResultOfTheOwnWorkerIsStoredEvenWithinTheReserve() throws IOException {
    try (var world = new SmallDiskWorld(directory, false, 1, 128 << 20)) {
      JobOptions once = JobOptions.builder().delivery(Delivery.AT_MOST_ONCE).build();
      Plan part = new Plan(SmallDiskWorld.CONVERT, 1, SPACE + 1, List.of(), once);
      JobId parent = world.submit("ada", video(1, part)).orElseThrow();

      world.runUntil(() -> !world.store.trees().endedAfter(parent, 0).isEmpty());

      JobId first = world.store.trees().endedAfter(parent, 0).getFirst().job();
      assertThat(world.job(first).status()).isEqualTo(JobStatus.SUCCEEDED);
    }
  }

  private static Plan video(int parts, Plan each) {
    return Plan.tree(SPLIT, 2, 1, Collections.nCopies(parts, each));
  }

  private static boolean waitsFor(SmallDiskWorld world, JobId parent, Cause cause) {
    return waitOfNextChild(world, parent).filter(it -> it.cause() == cause).isPresent();
  }

  private static Optional<TreeOrder.Wait> waitOfNextChild(SmallDiskWorld world, JobId parent) {
    return world
        .store
        .trees()
        .firstUnfinished(parent)
        .flatMap(it -> world.store.treeOrder().waitOf(world.job(it).spec()));
  }

  private SmallDiskWorld anyWorld(RandomGenerator random) throws IOException {
    long reserve = random.nextBoolean() ? 128 << 20 : 1 << 20;
    Path own = Files.createTempDirectory(directory, "world");
    return new SmallDiskWorld(own, random.nextBoolean(), 1 + random.nextInt(4), reserve);
  }

  /** A tree that needs more than two thirds of this space, and no more than all of it. */
  private static Plan anyTree(RandomGenerator random, WorkType type, int space) {
    return Stream.generate(
            () -> anyPart(random, type, 2 + random.nextInt(4), space / 4, 1 + random.nextInt(2)))
        .filter(it -> it.need() <= space && it.need() > 2 * space / 3)
        .findFirst()
        .orElseThrow();
  }

  private static Plan anyPart(
      RandomGenerator random, WorkType type, int payload, int largest, int depth) {
    int result = 1 + random.nextInt(largest);
    if (depth == 0) {
      return Plan.leaf(payload, result);
    }
    List<Plan> children = new ArrayList<>();
    for (int count = 1 + random.nextInt(4); count > 0; count--) {
      children.add(
          anyPart(random, type, 1 + random.nextInt(largest), largest, random.nextInt(depth)));
    }
    return Plan.tree(type, payload, result, children);
  }
}
