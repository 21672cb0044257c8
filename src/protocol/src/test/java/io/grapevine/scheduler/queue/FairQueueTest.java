package io.grapevine.scheduler.queue;

import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Priority;
import io.grapevine.job.WorkType;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private static final KindQueue ECHO = kindQueue("echo", "c");
  private static final KindQueue OTHER = kindQueue("other", "c");

  private final FairQueue queue = new FairQueue();
  private final Map<JobId, String> names = new LinkedHashMap<>();

  // Priorities and clients

  @Test
  void tenTurnsFollowTheSharesOfThePriorities() {
    for (Priority priority : Priority.values()) {
      add(priority, "c", 1_000);
    }
    for (int tens = 0; tens < 50; tens++) {
      assertThat(turns(10))
          .isEqualTo(
              Map.of(
                  "HIGH", 6L,
                  "NORMAL", 3L,
                  "LOW", 1L));
    }
  }

  @Test
  void lowestPriorityGetsATurnWithinTen() {
    add(Priority.HIGH, "busy", 100);
    add(Priority.NORMAL, "busy", 100);
    start(37);
    add(Priority.LOW, "patient", 1);
    assertThat(turns(10)).containsEntry("LOW", 1L);
  }

  @Test
  void priorityWithoutJobsDoesNotGetItsShareBackLater() {
    add(Priority.LOW, "c", 200);
    assertThat(turns(100)).containsExactly(Map.entry("LOW", 100L));
    add(Priority.HIGH, "c", 200);
    assertThat(turns(20).get("LOW")).isBetween(2L, 4L);
  }

  @Test
  void clientsOfAPriorityTakeTurns() {
    add(Priority.NORMAL, "greedy", 100);
    add(Priority.NORMAL, "modest", 2);
    assertThat(start(5))
        .containsExactly(
            "NORMAL greedy 0",
            "NORMAL modest 0",
            "NORMAL greedy 1",
            "NORMAL modest 1",
            "NORMAL greedy 2");
  }

  @Test
  void jobThatWaitsAgainKeepsItsPlace() {
    FairQueue.Place first = queue.newPlace(spec(Priority.NORMAL));
    queue.add(job(1), ECHO, first, 1);
    queue.add(job(2), ECHO, queue.newPlace(spec(Priority.NORMAL)), 1);
    start(queue, job(1));
    queue.add(job(1), ECHO, first, 1);
    assertThat(queue.next(List.of(ECHO.kind(), OTHER.kind()))).contains(job(1));
  }

  // Lines

  @Test
  void skippedQueueDoesNotBlockOtherQueues() {
    queue.add(job(1), ECHO, queue.newPlace(spec(Priority.HIGH)), 1);
    queue.add(job(2), ECHO, queue.newPlace(spec(Priority.NORMAL)), 1);
    queue.add(job(3), OTHER, queue.newPlace(spec(Priority.LOW)), 1);
    queue.skip(ECHO);
    assertThat(queue.next(List.of(ECHO.kind(), OTHER.kind()))).contains(job(3));
    start(queue, job(3));
    assertThat(queue.next(List.of(ECHO.kind(), OTHER.kind()))).isEmpty();
    queue.add(job(4), ECHO, queue.newPlace(spec(Priority.HIGH)), 1);
    assertThat(queue.next(List.of(ECHO.kind(), OTHER.kind()))).as("also for new jobs").isEmpty();
    queue.release();
    assertThat(queue.next(List.of(ECHO.kind(), OTHER.kind()))).contains(job(1));
  }

  @Test
  void jobsOfAKindAreCountedWithThoseOfItsLanes() {
    queue.add(job(1), ECHO, queue.newPlace(spec(Priority.HIGH)), 1);
    queue.add(job(2), ECHO, queue.newPlace(spec(Priority.LOW)), 70);
    assertThat(queue.size(ECHO.kind())).isEqualTo(71);
    assertThat(queue.queuesOf(ECHO.kind())).containsExactly(ECHO);
    start(queue, job(1));
    queue.remove(job(2));
    queue.remove(job(2));
    assertThat(queue.size(ECHO.kind())).isZero();
    assertThat(queue.queuesOf(ECHO.kind())).isEmpty();
  }

  /** Compares the queue with a model that looks at every job. */
  @Test
  void nextJobAlwaysComesFromAQueueThatIsNotSkipped() {
    List<Kind> kinds =
        IntStream.range(0, 4).mapToObj(type -> kindQueue("type-" + type, "c").kind()).toList();
    Randomised.runs(200)
        .check(
            random -> {
              FairQueue any = new FairQueue();
              Map<JobId, KindQueue> model = new LinkedHashMap<>();
              Set<KindQueue> held = new LinkedHashSet<>();
              for (int step = 0; step < 300; step++) {
                JobId id = job(random.nextInt(60));
                KindQueue kindQueue =
                    kindQueue("type-" + random.nextInt(4), "c" + random.nextInt(4));
                switch (random.nextInt(6)) {
                  case 0 -> {
                    any.skip(kindQueue);
                    held.add(kindQueue);
                  }
                  case 1 -> {
                    any.release();
                    held.clear();
                  }
                  case 2 -> {
                    any.remove(id);
                    model.remove(id);
                  }
                  case 3 -> {
                    start(any, id);
                    model.remove(id);
                  }
                  default -> {
                    Priority priority = List.of(Priority.values()).get(random.nextInt(3));
                    any.add(id, kindQueue, any.newPlace(spec(priority)), 1);
                    model.put(id, kindQueue);
                  }
                }
                List<KindQueue> open =
                    model.values().stream().filter(each -> !held.contains(each)).toList();
                assertThat(any.next(kinds).map(model::get).isPresent()).isEqualTo(!open.isEmpty());
                any.next(kinds).ifPresent(next -> assertThat(open).contains(model.get(next)));
                assertThat(any.queueOf(id)).isEqualTo(Optional.ofNullable(model.get(id)));
                int sizes =
                    model.values().stream()
                        .map(KindQueue::kind)
                        .distinct()
                        .mapToInt(any::size)
                        .sum();
                assertThat(sizes).isEqualTo(model.size());
              }
            });
  }

  private static JobSpec spec(Priority priority) {
    return new JobSpec(
        job(0),
        JobSamples.ECHO,
        JobSamples.content("x"),
        JobSamples.OPTIONS.toBuilder().priority(priority).build(),
        null,
        "c");
  }

  private static KindQueue kindQueue(String type, String client) {
    return new KindQueue(
        new Kind(new WorkType(type), List.of()), Set.of(), client, 1, Set.of(), false);
  }

  private void add(Priority priority, String client, int count) {
    for (int i = 0; i < count; i++) {
      JobId id = job(names.size());
      names.put(id, priority + " " + client + " " + i);
      queue.add(id, kindQueue("echo", client), queue.newPlace(spec(priority)), 1);
    }
  }

  private List<String> start(int count) {
    List<String> started = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      JobId next = queue.next(List.of(ECHO.kind(), OTHER.kind())).orElseThrow();
      started.add(names.get(next));
      start(queue, next);
    }
    return started;
  }

  /** How many of the next turns each priority gets. */
  private Map<String, Long> turns(int count) {
    return start(count).stream()
        .collect(
            Collectors.groupingBy(
                name -> name.substring(0, name.indexOf(' ')), Collectors.counting()));
  }

  private static void start(FairQueue from, JobId job) {
    from.countStarts(job, 1);
    from.remove(job);
  }
}
