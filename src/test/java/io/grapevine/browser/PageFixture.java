package io.grapevine.browser;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.cli.FakeTerminal;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import io.grapevine.testing.Browser;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/**
 * A real browser in front of four whole peers, new for each test class. The laptop only requests.
 * The studio, the garage-pc and the attic-nas also work. The garage-pc asks for a key.
 */
@Tag("nightly")
public abstract class PageFixture {
  protected static final Duration PATIENCE = Duration.ofSeconds(60);
  protected static final String KEY = "a-key-that-lets-submit";
  protected static final String HOSTILE = "<img src=x onerror=document.title='taken'>";

  private static final PreSharedKey NETWORK_KEY = PreSharedKey.generate(new SecureRandom());
  static final Map<String, ConfigurableApplicationContext> PEERS = new LinkedHashMap<>();
  @TempDir private static Path data;
  protected static HttpServer work;
  protected static Browser browser;

  /** Work ends when this is open. */
  protected static volatile CountDownLatch gate = new CountDownLatch(0);

  @BeforeAll
  static void start() throws IOException {
    browser = Browser.start();
    work = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    work.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    work.createContext("/", PageFixture::answer);
    work.start();
    start("laptop", 0, "requester");
    for (String name : List.of("studio", "garage-pc", "attic-nas")) {
      start(name, 0, "requester,worker");
    }
    awaitMachines();
  }

  @AfterAll
  static void stop() {
    if (browser != null) {
      browser.close();
    }
    gate.countDown();
    PEERS.values().forEach(ConfigurableApplicationContext::close);
    PEERS.clear();
    if (work != null) {
      work.stop(0);
    }
  }

  @AfterEach
  void openTheGate() {
    gate.countDown();
    assertThat(browser.complaints()).isEmpty();
  }

  /** Writes a job that is over into the store of the laptop, as if studio had done it. */
  static JobId end(String type, Map<String, String> labels, Content result, Instant at) {
    return ending(type, labels, result, at).join();
  }

  /** Ends jobs of the type "counted", one each second, with their number as a label. */
  static void endCounted(int count, Content result, Instant first) {
    for (int from = 0; from < count; from += 100) {
      IntStream.range(from, Math.min(from + 100, count))
          .mapToObj(
              it -> ending("counted", Map.of("number", "" + it), result, first.plusSeconds(it)))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private static CompletableFuture<JobId> ending(
      String type, Map<String, String> labels, Content result, Instant at) {
    Peer peer = peer("laptop").getBean(Peer.class);
    PeerId worker = peer("studio").getBean(Peer.class).peerId();
    JobId id = JobId.of(peer.peerId(), at.toEpochMilli(), 0, at.toEpochMilli());
    JobSpec spec =
        new JobSpec(
            id,
            new WorkType(type),
            Content.of(Content.JSON, "1".getBytes(UTF_8)),
            JobSamples.OPTIONS.toBuilder().labels(labels).build(),
            null,
            "ada");
    AttemptId attempt = new AttemptId(id, 1);
    Usage usage = new Usage(Duration.ofSeconds(1), 1, result.size());
    Receipt receipt =
        new Receipt(
            attempt, peer.peerId(), worker, result.digest(), usage, Bytes.wrap(new byte[0]));
    Outcome outcome =
        new Outcome(id, spec.type(), JobStatus.SUCCEEDED, peer.peerId(), worker, 1, null, receipt);
    JobStore store = peer.store();
    return Intakes.admit(store, new JobEvent.Submitted(id, at, spec, peer.peerId()), null, null)
        .thenCompose(
            _ -> store.append(new JobEvent.Concluded(id, at.plusSeconds(1), outcome), result))
        .thenApply(_ -> id);
  }

  /** Submits a job that any machine may have, or only the given ones. */
  static JobId submit(String type, String... machines) {
    Set<PeerId> workers =
        Arrays.stream(machines)
            .map(name -> peer(name).getBean(Peer.class).peerId())
            .collect(Collectors.toSet());
    // The same client as the browser.
    JobRequest request =
        new JobRequest(
            new WorkType(type),
            Content.of(Content.JSON, "{\"file\":\"episode-12.mp3\"}".getBytes(UTF_8)),
            JobOptions.builder()
                .timeout(Duration.ofMinutes(10))
                .labels(Map.of("show", "the-vine"))
                .workers(workers)
                .build(),
            InetAddress.getLoopbackAddress().getHostAddress(),
            null);
    Submission answer = peer("laptop").getBean(Peer.class).coordination().submit(request);
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  private static void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      if (!gate.await(5, TimeUnit.MINUTES)) {
        return;
      }
      byte[] answer =
          """
          {"language":"en","minutes":31,"text":"Good morning, and welcome to The Vine. Today: how to prune."}\
          """
              .getBytes(UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(200, answer.length);
      exchange.getResponseBody().write(answer);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /** Lets each machine do a few jobs, so that a picture does not show the times of a cold JVM. */
  static void warmUpForPictures() {
    if (Boolean.getBoolean("screenshots.renew")) {
      awaitMachines();
      for (String machine : List.of("studio", "garage-pc", "attic-nas")) {
        browser.open(page("laptop") + "#/jobs/" + submit("summarise", machine));
        browser.see("Good morning");
        browser.open("about:blank");
      }
    }
  }

  protected static void photograph(String name, int width, int height) {
    if (Boolean.getBoolean("screenshots.renew")) {
      browser.script("document.activeElement.blur(); scrollTo(0, 0)");
      browser.photograph(Path.of("docs", "images", name + ".png"), width, height, false);
    }
  }

  /** Sends an object in JavaScript's notation from the open page, and gives the answer's id. */
  static String callApi(String method, String path, String object) {
    return browser.script(
        """
        return fetch('api/v1/%s', {method: '%s', headers: {'Content-Type': 'application/json'}, body: JSON.stringify(%s)})
          .then(answer => answer.json()).then(body => body.id ?? '')
        """
            .formatted(path, method, object));
  }

  static void restart(String name) {
    peer(name).close();
    start(name, 0, "requester,worker");
  }

  protected static void start(String name, int port, String roles, String... more) {
    start(name, port, roles, _ -> {}, more);
  }

  protected static void start(
      String name,
      int port,
      String roles,
      ApplicationContextInitializer<GenericApplicationContext> initializer,
      String... more) {
    String endpoint = "http://127.0.0.1:" + work.getAddress().getPort() + "/";
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--server.port=" + port,
                "--grapevine.name=" + name,
                "--grapevine.roles=" + roles,
                "--grapevine.worker.processors=4",
                "--grapevine.jobs.drain-limit=1s",
                "--grapevine.http.endpoints.transcribe=" + endpoint,
                "--grapevine.http.endpoints.summarise=" + endpoint,
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false",
                "--grapevine.storage.url=memory",
                "--grapevine.access.key-file=" + data.resolve(name, "access.key"),
                "--grapevine.identity.key-file=" + join(name)));
    arguments.addAll(List.of(more));
    if (name.equals("garage-pc")) {
      arguments.add("--grapevine.access.keys.me.key=" + KEY);
      arguments.add("--grapevine.access.keys.me.right=submit");
    } else {
      arguments.add("--grapevine.access.open=true");
    }
    if (!PEERS.isEmpty()) {
      Peer first = peer("laptop").getBean(Peer.class);
      arguments.add(
          "--grapevine.network.bootstrap="
              + first.addresses().getFirst().withPeer(first.peerId().toMultihash()));
    }
    PEERS.put(
        name,
        new SpringApplicationBuilder(GrapevineService.class)
            .initializers(initializer)
            .run(arguments.toArray(String[]::new)));
  }

  /** The directory with the keys of a peer. */
  protected static Path data(String name) {
    return data.resolve(name);
  }

  /** The link that {@code grapevine open} prints for a key of the garage-pc. */
  protected static String loginLink(String key) {
    Path nowhere = data.resolve("nowhere");
    FakeTerminal user = new FakeTerminal(nowhere);
    user.environment.putAll(Map.of("GRAPEVINE_URL", page("garage-pc"), "GRAPEVINE_KEY", key));
    assertThat(user.run("open")).isZero();
    return user.out().strip();
  }

  protected static String administratorKey() throws IOException {
    return Files.readString(data.resolve("garage-pc", "access.key")).strip();
  }

  /** Makes a machine a member of the private network, and gives its key file. */
  private static Path join(String name) {
    Path identity = data.resolve(name, "peer.key");
    try {
      MembershipFile file = MembershipFile.beside(identity);
      if (Files.notExists(file.path())) {
        KeyPair first = KeyFile.loadOrCreate(data.resolve("laptop", "peer.key"));
        Digest nonce = Digest.of(new byte[0]);
        PeerId member = KeyFile.loadOrCreate(identity).peerId();
        file.create(
            NETWORK_KEY, MemberList.found(first, nonce).admit(first, member, Rights.FULL, nonce));
      }
      return identity;
    } catch (IOException | MembershipException broken) {
      throw new AssertionError(broken);
    }
  }

  static void awaitMachines() {
    Peer peer = peer("laptop").getBean(Peer.class);
    await().atMost(PATIENCE).until(() -> peer.coordination().workers().size() == PEERS.size());
  }

  static int port(String name) {
    return peer(name).getEnvironment().getRequiredProperty("local.server.port", Integer.class);
  }

  protected static String page(String name) {
    return "http://localhost:" + port(name) + "/";
  }

  protected static ConfigurableApplicationContext peer(String name) {
    return Objects.requireNonNull(PEERS.get(name), name);
  }
}
