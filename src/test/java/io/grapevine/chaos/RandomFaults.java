package io.grapevine.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * One requester and five workers as processes of their own, a steady stream of jobs over HTTP, and
 * a {@link FaultInjector}. When everything has healed, every job that was acknowledged has exactly
 * one outcome, and no worker ran an attempt twice. No job started before its time, no more jobs
 * than its limit had the concurrency key at once, and no tick of a schedule made two jobs.
 */
abstract class RandomFaults {
  private static final int WORKERS = 5;
  private static final int JOBS_PER_SECOND = 20;

  private static final String SCHEDULE_PATH = "/api/v1/schedules/chaos";
  private static final String SCHEDULE =
      """
      {"cron":"* * * * * *","zone":"UTC",
       "job":{"type":"%s","payload":{"number":-1,"millis":0},"timeout":"PT3M","maxAttempts":20}}
      """
          .formatted(LoggedWork.TYPE);

  /** Longer than the time of a job. */
  private static final Duration HEALING_MAX = Duration.ofMinutes(4);

  private final Duration duration = Duration.parse(System.getProperty("chaos.duration", "PT60S"));
  private final long seed = Long.getLong("chaos.seed", 796_093);
  private final Map<String, JsonNode> finished = new LinkedHashMap<>();

  @Test
  void acknowledgedJobsHaveOneOutcomeAndAttemptsRunOnce() throws Exception {
    System.out.printf("chaos: seed %d, %s of faults%n", seed, duration);
    Path root = Files.createDirectories(Path.of("target", "chaos"));
    Path directory = Files.createTempDirectory(root, "seed-" + seed + "-").toAbsolutePath();
    try (Cluster cluster = Cluster.start(directory, WORKERS);
        Clients clients = new Clients(cluster.requester())) {
      awaitWorkers(cluster, clients);
      FaultInjector nemesis = new FaultInjector(cluster, new Random(seed));
      clients.send(cluster.requester(), "PUT", SCHEDULE_PATH, SCHEDULE);
      run(clients, nemesis);
      awaitAcknowledgements(clients);
      clients.send(cluster.requester(), "DELETE", SCHEDULE_PATH, "");
      for (String job : clients.acknowledged().values()) {
        finished.put(job, awaitOutcome(cluster, clients, job));
      }
      for (String job : jobs(cluster, clients, "&label=schedule=chaos")) {
        finished.put(job, awaitOutcome(cluster, clients, job));
      }
      RunLog audit = RunLog.of(cluster.workers());
      report(nemesis, audit);
      judge(cluster, clients, audit);
      judgeTimes(audit);
      judgeKey(cluster, clients);
      assertThat(nemesis.killedWhileStopping()).as("peers that did not stop in time").isZero();
    } catch (Throwable failure) {
      throw new AssertionError("seed " + seed + ", logs in " + directory, failure);
    }
  }

  private static void awaitWorkers(Cluster cluster, Clients clients) {
    await("workers known to the requester")
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                clients
                        .get(cluster.requester(), "/api/v1/network")
                        .map(network -> network.path("connections").size())
                        .orElse(0)
                    >= WORKERS);
  }

  private void run(Clients clients, FaultInjector nemesis) throws Exception {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<?> harm =
          threads.submit(
              () -> {
                nemesis.rage(duration);
                return null;
              });
      clients.submit(JOBS_PER_SECOND, duration, new Random(seed + 1));
      harm.get();
    }
  }

  private static void awaitAcknowledgements(Clients clients) {
    await("acknowledgements")
        .atMost(HEALING_MAX)
        .until(() -> clients.acknowledged().size() == clients.asked());
  }

  private static JsonNode awaitOutcome(Cluster cluster, Clients clients, String id) {
    Optional<JsonNode> job =
        await("outcome of job " + id)
            .atMost(HEALING_MAX)
            .pollInterval(Duration.ofMillis(20))
            .until(
                () -> clients.get(cluster.requester(), "/api/v1/jobs/" + id),
                found -> found.isPresent() && found.get().hasNonNull("finishedAt"));
    return job.orElseThrow();
  }

  private void judge(Cluster cluster, Clients clients, RunLog audit) {
    assertThat(audit.repeated()).as("attempts that ran more than once").isEmpty();
    assertThat(new HashSet<>(clients.acknowledged().values()))
        .as("jobs behind the keys")
        .hasSize(clients.asked());
    assertThat(jobs(cluster, clients, ""))
        .as("jobs that the requester knows")
        .isEqualTo(finished.keySet());
    for (String job : finished.keySet()) {
      JsonNode history =
          clients.get(cluster.requester(), "/api/v1/jobs/" + job + "/events").orElseThrow();
      long ends =
          history
              .path("items")
              .valueStream()
              .filter(event -> event.path("kind").asString().equals("CONCLUDED"))
              .count();
      assertThat(ends).as(() -> "outcomes in " + history).isEqualTo(1);
      if (status(finished.get(job)).equals("SUCCEEDED")) {
        assertThat(audit.knows(job)).as("job " + job + " was run").isTrue();
      }
    }
  }

  private void judgeTimes(RunLog audit) {
    List<Instant> ticks = new ArrayList<>();
    finished.forEach(
        (id, job) -> {
          if (job.hasNonNull("runAt")) {
            Instant runAt = time(job, "runAt");
            assertThat(audit.firstStart(id).orElse(runAt))
                .as("start of job " + id)
                .isAfterOrEqualTo(runAt);
            if (job.path("labels").has("schedule")) {
              ticks.add(runAt);
            }
          }
        });
    assertThat(ticks).as("ticks that made a job").isNotEmpty().doesNotHaveDuplicates();
  }

  /** A job has the key from its release to its outcome. */
  private void judgeKey(Cluster cluster, Clients clients) {
    Map<Instant, Integer> changes = new TreeMap<>();
    finished.forEach(
        (id, job) -> {
          if (job.hasNonNull("concurrencyKey")) {
            JsonNode release =
                clients
                    .get(cluster.requester(), "/api/v1/jobs/" + id + "/events")
                    .orElseThrow()
                    .path("items")
                    .valueStream()
                    .filter(event -> event.path("kind").asString().equals("RELEASED"))
                    .findFirst()
                    .orElseThrow();
            changes.merge(time(release, "at"), 1, Integer::sum);
            changes.merge(time(job, "finishedAt"), -1, Integer::sum);
          }
        });
    int holders = 0;
    int most = 0;
    for (int change : changes.values()) {
      holders += change;
      most = Math.max(most, holders);
    }
    assertThat(most).as("jobs with the key at once").isBetween(1, Clients.CONCURRENCY_LIMIT);
  }

  private static Instant time(JsonNode object, String member) {
    return Instant.parse(object.path(member).asString());
  }

  private static Set<String> jobs(Cluster cluster, Clients clients, String filter) {
    Set<String> jobs = new HashSet<>();
    String cursor = "";
    do {
      JsonNode page =
          clients
              .get(cluster.requester(), "/api/v1/jobs?limit=100" + filter + cursor)
              .orElseThrow();
      page.path("items").forEach(job -> jobs.add(job.path("id").asString()));
      cursor = page.hasNonNull("nextCursor") ? "&cursor=" + page.path("nextCursor").asString() : "";
    } while (!cursor.isEmpty());
    return jobs;
  }

  private void report(FaultInjector nemesis, RunLog audit) {
    Map<String, Integer> statuses = new TreeMap<>();
    Map<String, Integer> ends = new TreeMap<>();
    for (JsonNode job : finished.values()) {
      statuses.merge(status(job), 1, Integer::sum);
      job.path("attempts")
          .forEach(one -> ends.merge(one.path("end").asString("?"), 1, Integer::sum));
    }
    long failedOver =
        finished.values().stream().filter(job -> job.path("attempts").size() > 1).count();
    System.out.printf("chaos: jobs %d %s%n", finished.size(), statuses);
    System.out.printf(
        "chaos: faults of the requester %s, of workers %s%n",
        nemesis.requesterFaults(), nemesis.workerFaults());
    System.out.printf(
        "chaos: attempts %s, jobs that failed over %d, runs %d, re-runs %d%n",
        ends, failedOver, audit.runs(), audit.runs() - audit.jobs());
  }

  private static String status(JsonNode job) {
    return job.path("status").asString();
  }
}
