package io.grapevine.chaos;

import io.grapevine.limits.Comparables;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A steady stream of jobs over HTTP. Each has an idempotency key, and is sent again under it until
 * it is acknowledged, as a client does that must not lose its job. One job in ten has a time to
 * start, and another one in ten has a concurrency key.
 */
final class Clients implements AutoCloseable {
  static final int CONCURRENCY_LIMIT = 2;

  private static final Duration ANSWER_MAX = Duration.ofSeconds(30);

  /** Shorter than some faults, so that jobs are sent again whose first request is still open. */
  private static final Duration ACKNOWLEDGEMENT_MAX = Duration.ofSeconds(5);

  private static final Duration PAUSE_MIN = Duration.ofMillis(250);

  /** Hundreds of clients that retry at once would keep a restarted peer from answering any. */
  private static final Duration PAUSE_MAX = Duration.ofSeconds(8);

  private final ClusterPeer requester;
  private final HttpClient http = HttpClient.newBuilder().connectTimeout(ANSWER_MAX).build();
  private final JsonMapper json = JsonMapper.shared();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<Integer, String> acknowledged = new ConcurrentHashMap<>();
  private volatile boolean giveUp;
  private int asked;

  Clients(ClusterPeer requester) {
    this.requester = requester;
  }

  /** Submits one job after the other at this rate, for so long. */
  void submit(int perSecond, Duration duration, RandomGenerator random)
      throws InterruptedException {
    long end = System.nanoTime() + duration.toNanos();
    while (System.nanoTime() < end) {
      int number = asked++;
      int millis = random.nextInt(5) == 0 ? random.nextInt(5_000) : random.nextInt(300);
      threads.execute(() -> submit(number, millis));
      TimeUnit.NANOSECONDS.sleep(Duration.ofSeconds(1).dividedBy(perSecond).toNanos());
    }
  }

  int asked() {
    return asked;
  }

  /** Ids of the jobs that were acknowledged, by their number. */
  Map<Integer, String> acknowledged() {
    return acknowledged;
  }

  /** What the peer answers to a question; empty if it does not answer. */
  Optional<JsonNode> get(ClusterPeer member, String path) {
    try {
      HttpRequest request = HttpRequest.newBuilder(uri(member, path)).timeout(ANSWER_MAX).build();
      HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
      return answer.statusCode() == 200
          ? Optional.of(json.readTree(answer.body()))
          : Optional.empty();
    } catch (IOException | IllegalStateException notNow) {
      return Optional.empty();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  /** What the peer answers to this document; anything but success is a failure of the test. */
  JsonNode post(ClusterPeer member, String path, String body)
      throws IOException, InterruptedException {
    return send(member, "POST", path, body);
  }

  /** The same with any method. */
  JsonNode send(ClusterPeer member, String method, String path, String body)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(uri(member, path))
            .timeout(ANSWER_MAX)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (answer.statusCode() / 100 != 2) {
      throw new AssertionError(path + ": " + answer.statusCode() + " " + answer.body());
    }
    return json.readTree(answer.body());
  }

  private void submit(int number, int millis) {
    boolean hasKey = number % 10 == 0;
    String options =
        hasKey
            ? ",\"concurrencyKey\":\"chaos\",\"concurrencyLimit\":" + CONCURRENCY_LIMIT
            : number % 10 == 5 ? ",\"runAt\":\"" + Instant.now().plusSeconds(3) + "\"" : "";
    // Jobs with the key are short, so that their backlog does not lengthen the test.
    String body =
        """
        {"type":"%s","payload":{"number":%d,"millis":%d},"timeout":"PT3M","maxAttempts":20%s}\
        """
            .formatted(LoggedWork.TYPE, number, hasKey ? millis % 100 : millis, options);
    try {
      Duration pause = PAUSE_MIN;
      while (!giveUp && !acknowledged.containsKey(number)) {
        acknowledgement(number, body).ifPresent(id -> acknowledged.put(number, id));
        if (!acknowledged.containsKey(number)) {
          TimeUnit.NANOSECONDS.sleep(pause.toNanos());
          pause = Comparables.min(pause.multipliedBy(2), PAUSE_MAX);
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private Optional<String> acknowledgement(int number, String body) throws InterruptedException {
    try {
      HttpRequest request =
          HttpRequest.newBuilder(uri(requester, "/api/v1/jobs"))
              .timeout(ACKNOWLEDGEMENT_MAX)
              .header("Content-Type", "application/json")
              .header("Idempotency-Key", "chaos-" + number)
              .POST(HttpRequest.BodyPublishers.ofString(body))
              .build();
      HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
      return switch (answer.statusCode()) {
        case 200, 202 -> Optional.of(json.readTree(answer.body()).path("id").asString());
        case 429, 503 -> Optional.empty();
        default -> throw new AssertionError(answer.statusCode() + ": " + answer.body());
      };
    } catch (IOException | IllegalStateException notNow) {
      return Optional.empty();
    }
  }

  private static URI uri(ClusterPeer member, String path) {
    return URI.create("http://127.0.0.1:" + member.http() + path);
  }

  @Override
  public void close() {
    giveUp = true;
    threads.close();
    http.shutdownNow();
  }
}
