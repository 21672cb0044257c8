package io.grapevine.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.storage.sql.TestPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/**
 * Two requesters that share one PostgreSQL, and two workers, as processes of their own. One
 * requester is killed, or stopped for longer than its lease, in the middle of its jobs.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class TakeOver {
  private static final Duration LEASE = Duration.ofSeconds(3);

  /** Three ticks of a third of a lease and then the jobs themselves, on a busy machine. */
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private static final int LONG = 12;
  private static final int QUEUED = 20;
  private static final int ITEMS = 30;

  private final Map<String, String> expected = new LinkedHashMap<>();
  private Path directory;
  private Cluster cluster;
  private Clients clients;
  private ClusterPeer first;
  private ClusterPeer second;
  private long earlierTakeOvers;

  @BeforeAll
  void start() throws IOException {
    Path root = Files.createDirectories(Path.of("target", "take-over"));
    directory = Files.createTempDirectory(root, "run-").toAbsolutePath();
    cluster =
        Cluster.start(
            directory,
            2,
            2,
            List.of(
                "--grapevine.storage.url=" + TestPostgres.freshUrl(),
                "--grapevine.storage.lease=" + LEASE,
                "--grapevine.jobs.active-max=" + (LONG + 4)));
    first = cluster.requesters().getFirst();
    second = cluster.requesters().getLast();
    clients = new Clients(first);
  }

  @BeforeEach
  void forgetEarlierJobs() throws IOException {
    expected.clear();
    earlierTakeOvers = takeOvers();
    awaitConnections(first);
    awaitConnections(second);
  }

  @AfterAll
  void stop() throws IOException {
    if (cluster != null) {
      clients.close();
      cluster.close();
    }
  }

  @Test
  void jobsOfAKilledRequesterAreFinishedByAnotherAndStayFinished() throws Exception {
    submitAll();
    first.kill();
    long killed = System.nanoTime();
    awaitTakenOver();
    Duration takenOver = Duration.ofNanos(System.nanoTime() - killed);
    releaseLongJobs();
    Map<String, JsonNode> ends = awaitOutcomes(second);
    Duration over = Duration.ofNanos(System.nanoTime() - killed);
    judge(second, ends);
    first.start();
    first.awaitUp();
    awaitConnections(first);
    String later = submit(first, 10);
    expected.put(later, "SUCCEEDED");
    ends.put(later, awaitOutcome(first, later));
    judge(first, ends);
    judge(second, ends);
    report("killed", ends, takenOver, over);
    assertThat(log(first)).as("log of who returned").noneMatch(line -> line.contains(" ERROR "));
  }

  @Test
  void frozenRequesterRelinquishesJobsThatOthersTookOver() throws Exception {
    submitAll();
    first.freeze();
    long frozen = System.nanoTime();
    awaitTakenOver();
    Duration takenOver = Duration.ofNanos(System.nanoTime() - frozen);
    first.thaw();
    await("the lease to be known as lost")
        .atMost(PATIENCE)
        .until(
            () ->
                log(first).stream()
                    .anyMatch(line -> line.contains("did not renew its lease in time")));
    await("a new lease")
        .atMost(PATIENCE)
        .until(() -> log(first).stream().anyMatch(line -> line.contains("has a new lease")));
    releaseLongJobs();
    Map<String, JsonNode> ends = awaitOutcomes(second);
    Duration over = Duration.ofNanos(System.nanoTime() - frozen);
    String later = submit(first, 10);
    expected.put(later, "SUCCEEDED");
    ends.put(later, awaitOutcome(first, later));
    judge(first, ends);
    judge(second, ends);
    report("frozen", ends, takenOver, over);
    assertThat(log(first)).as("log of who was stopped").noneMatch(line -> line.contains(" ERROR "));
  }

  /** Some that run until they are released, a batch, and some that wait for their turn. */
  private void submitAll() throws Exception {
    Files.writeString(directory.resolve(LoggedWork.HOLD), "");
    for (int i = 0; i < LONG; i++) {
      expected.put(submit(first, LoggedWork.HELD), "SUCCEEDED");
    }
    String items =
        IntStream.range(0, ITEMS)
            .mapToObj(i -> "{\"number\":%d,\"millis\":300}".formatted(i))
            .collect(Collectors.joining(","));
    String batch = "{\"type\":\"%s\",\"items\":[%s]}".formatted(LoggedWork.TYPE, items);
    expected.put(clients.post(first, "/api/v1/batches", batch).path("id").asString(), "SUCCEEDED");
    for (int i = 0; i < QUEUED; i++) {
      expected.put(submit(first, 20), "SUCCEEDED");
    }
    await("jobs that run").atMost(PATIENCE).until(() -> running() >= LONG);
  }

  private void releaseLongJobs() throws IOException {
    Files.delete(directory.resolve(LoggedWork.HOLD));
  }

  private String submit(ClusterPeer requester, int millis) throws Exception {
    String body =
        """
        {"type":"%s","payload":{"number":1,"millis":%d},"timeout":"PT3M","maxAttempts":20}\
        """
            .formatted(LoggedWork.TYPE, millis);
    return clients.post(requester, "/api/v1/jobs", body).path("id").asString();
  }

  private int running() {
    return clients
        .get(first, "/api/v1/jobs?status=RUNNING&limit=100")
        .map(page -> page.path("items").size())
        .orElse(0);
  }

  private long takeOvers() throws IOException {
    return log(second).stream()
        .filter(line -> line.contains("is taken over from another requester"))
        .count();
  }

  private void awaitTakenOver() {
    await("jobs taken over")
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(100))
        .until(() -> takeOvers() - earlierTakeOvers >= LONG);
  }

  private Map<String, JsonNode> awaitOutcomes(ClusterPeer at) {
    Map<String, JsonNode> ends = new LinkedHashMap<>();
    expected.keySet().forEach(job -> ends.put(job, awaitOutcome(at, job)));
    return ends;
  }

  private JsonNode awaitOutcome(ClusterPeer at, String job) {
    return await("outcome of job " + job + ", logs in " + directory)
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(50))
        .until(() -> read(at, job), found -> found.path("finishedAt").isString());
  }

  private JsonNode read(ClusterPeer at, String job) {
    Optional<JsonNode> found = clients.get(at, "/api/v1/jobs/" + job);
    return found.or(() -> clients.get(at, "/api/v1/batches/" + job)).orElseThrow();
  }

  /** The same outcome wherever one asks, once in each history, and no attempt run twice. */
  private void judge(ClusterPeer at, Map<String, JsonNode> ends) throws IOException {
    Map<String, String> statuses = new LinkedHashMap<>();
    for (String job : ends.keySet()) {
      JsonNode found = read(at, job);
      statuses.put(job, found.path("status").asString());
      assertThat(found.path("finishedAt")).isEqualTo(ends.get(job).path("finishedAt"));
      Optional<JsonNode> history = clients.get(at, "/api/v1/jobs/" + job + "/events");
      history.ifPresent(
          events ->
              assertThat(events.path("items").valueStream().map(one -> one.path("kind").asString()))
                  .as("history of job " + job + ", logs in " + directory)
                  .containsOnlyOnce("CONCLUDED"));
    }
    assertThat(statuses).as("logs in " + directory).isEqualTo(expected);
    assertThat(RunLog.of(cluster.workers()).repeated()).as("attempts run twice").isEmpty();
  }

  private void awaitConnections(ClusterPeer member) {
    await("workers known to " + member.name())
        .atMost(PATIENCE)
        .until(
            () ->
                clients
                        .get(member, "/api/v1/network")
                        .map(network -> network.path("connections").size())
                        .orElse(0)
                    >= 3);
  }

  private static List<String> log(ClusterPeer member) throws IOException {
    List<String> lines = new ArrayList<>();
    try (var files = Files.list(member.directory())) {
      for (Path file :
          files.filter(one -> one.getFileName().toString().startsWith("log-")).toList()) {
        lines.addAll(Files.readAllLines(file));
      }
    }
    return lines;
  }

  private void report(String fault, Map<String, JsonNode> ends, Duration takenOver, Duration over)
      throws IOException {
    Map<String, Integer> attempts = new TreeMap<>();
    ends.values()
        .forEach(
            job ->
                job.path("attempts")
                    .forEach(
                        one -> attempts.merge(one.path("end").asString("?"), 1, Integer::sum)));
    RunLog audit = RunLog.of(cluster.workers());
    System.out.printf(
        "take-over: %s, %d jobs, running ones taken over after %d ms, all over after %d ms,"
            + " attempts %s, runs %d, re-runs %d%n",
        fault,
        ends.size(),
        takenOver.toMillis(),
        over.toMillis(),
        attempts,
        audit.runs(),
        audit.runs() - audit.jobs());
  }
}
