package io.grapevine.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.service.GrapevineService;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Whole peers in this process, on loopback, with a common secret as the Helm chart has. */
public final class Deployment implements AutoCloseable {
  public static final Duration PATIENCE = Duration.ofSeconds(90);

  private final Path data;
  private final HttpClient client = HttpClient.newHttpClient();
  private final Map<String, ConfigurableApplicationContext> peers = new LinkedHashMap<>();

  /** One server-sent event. */
  public record Event(String id, String name, JsonNode data) {}

  /** An open stream, with the events that it has had so far. */
  public record Events(Queue<Event> all, Stream<String> lines) implements AutoCloseable {
    /** The data of the events with this name. */
    public List<JsonNode> named(String name) {
      return all.stream().filter(event -> event.name().equals(name)).map(Event::data).toList();
    }

    @Override
    public void close() {
      lines.close();
    }
  }

  public Deployment(Path data) {
    this.data = data;
  }

  /**
   * Starts or restarts a peer, and waits until it is connected to all others.
   *
   * @param settings win over the usual ones
   */
  public void start(String name, String database, List<String> settings) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--server.port=0",
                "--grapevine.name=" + name,
                "--grapevine.identity.key-file=" + data.resolve(name).resolve("peer.key"),
                "--grapevine.access.key-file=" + data.resolve(name).resolve("access.key"),
                "--grapevine.jobs.drain-limit=1s",
                "--grapevine.network.secret-file=" + data.resolve("secret"),
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false",
                "--grapevine.storage.url=" + database));
    for (String setting : settings) {
      arguments.removeIf(usual -> usual.startsWith(setting.substring(0, setting.indexOf('=') + 1)));
      arguments.add(setting);
    }
    for (String other : peers.keySet()) { // Spring joins the values of a repeated option.
      arguments.add(
          "--grapevine.network.bootstrap=" + service(other).network().addresses().getFirst());
    }
    peers.put(
        name,
        new SpringApplicationBuilder(GrapevineService.class).run(arguments.toArray(String[]::new)));
    await()
        .atMost(PATIENCE)
        .until(() -> peers.keySet().stream().allMatch(one -> isConnected(one, name)));
  }

  private boolean isConnected(String one, String other) {
    return bean(one, PeerNames.class).find(bean(other, PeerNames.class).self()).isPresent()
        && (one.equals(other)
            || service(one).network().connections().stream()
                .anyMatch(to -> to.peerId().equals(bean(other, PeerNames.class).self())));
  }

  /** Stops a peer in order. */
  public void stop(String name) {
    Objects.requireNonNull(peers.remove(name)).close();
  }

  public <T> T bean(String peer, Class<T> type) {
    return Objects.requireNonNull(peers.get(peer)).getBean(type);
  }

  public CoordinationService service(String peer) {
    return bean(peer, CoordinationService.class);
  }

  /** The JSON of a successful call below {@code /api/v1/}. */
  public JsonNode get(String peer, String path, String key) {
    return json(send(to(peer, path, key)));
  }

  /** The JSON of a successful call below {@code /api/v1/}. */
  public JsonNode post(String peer, String path, String key, String json, String... headers) {
    HttpRequest.Builder request =
        to(peer, path, key)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(json));
    return json(send(headers.length == 0 ? request : request.headers(headers)));
  }

  /** Opens an event stream below {@code /api/v1/}. */
  public Events follow(String peer, String path, String key) {
    Stream<String> lines = lines(to(peer, path, key).header("Accept", "text/event-stream"));
    Events events = new Events(new ConcurrentLinkedQueue<>(), lines);
    Thread.startVirtualThread(() -> read(events));
    return events;
  }

  /** The lines of a successful response, as they arrive. */
  public Stream<String> lines(HttpRequest.Builder request) {
    HttpResponse<Stream<String>> response =
        client.sendAsync(request.build(), BodyHandlers.ofLines()).join();
    assertThat(response.statusCode()).isEqualTo(200);
    return response.body();
  }

  private static void read(Events events) {
    List<String> fields = new ArrayList<>();
    try {
      events
          .lines()
          .filter(line -> line.contains(": "))
          .forEach(
              line -> {
                fields.add(line.substring(line.indexOf(": ") + 2));
                if (line.startsWith("data: ")) {
                  JsonNode data = JsonMapper.shared().readTree(fields.get(2));
                  events.all().add(new Event(fields.get(0), fields.get(1), data));
                  fields.clear();
                }
              });
    } catch (UncheckedIOException closed) {
      // The test has closed the stream.
    }
  }

  public HttpResponse<String> send(HttpRequest.Builder request) {
    return client.sendAsync(request.timeout(PATIENCE).build(), BodyHandlers.ofString()).join();
  }

  private static JsonNode json(HttpResponse<String> response) {
    assertThat(response.statusCode()).as(response.body()).isIn(200, 202);
    return JsonMapper.shared().readTree(response.body());
  }

  /** Begins a request. A path without a leading slash is below {@code /api/v1/}. */
  public HttpRequest.Builder to(String peer, String path, String key) {
    String port =
        Objects.requireNonNull(peers.get(peer)).getEnvironment().getProperty("local.server.port");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/").resolve(path))
        .header("Authorization", "Bearer " + key);
  }

  @Override
  public void close() {
    client.shutdownNow();
    List.copyOf(peers.keySet()).forEach(this::stop);
  }
}
