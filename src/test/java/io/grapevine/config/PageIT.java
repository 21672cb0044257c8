package io.grapevine.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.GrapevineApplication;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.Submission;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Preferences;
import io.grapevine.job.Priority;
import io.grapevine.job.Receipt;
import io.grapevine.job.Requirements;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.KeyHistory;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.testing.Browser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The page at {@code /} in a real browser, in front of whole peers. With {@code
 * -Dscreenshots.renew=true} it makes the pictures of the README anew.
 */
class PageIT {
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final int MANY = 10_000;
  private static final String KEY = "a-key-that-lets-submit";
  private static final String HOSTILE = "<img src=x onerror=document.title='taken'>";

  private static final KeyHistory NETWORK =
      KeyHistory.founded(PreSharedKey.generate(new SecureRandom()));
  private static final Map<String, ConfigurableApplicationContext> PEERS = new LinkedHashMap<>();
  @TempDir private static Path data;
  private static HttpServer work;
  private static Browser browser;

  /** Work ends when this is open. */
  private static volatile CountDownLatch gate = new CountDownLatch(0);

  @BeforeAll
  static void start() throws IOException {
    browser = Browser.start();
    work = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    work.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    work.createContext("/", PageIT::answer);
    work.start();
    start("laptop", 0, "requester");
    for (String name : List.of("studio", "garage-pc", "attic-nas")) {
      start(name, 0, "requester,worker");
    }
  }

  @AfterAll
  static void stop() {
    if (browser != null) {
      browser.close();
    }
    gate.countDown();
    PEERS.values().forEach(ConfigurableApplicationContext::close);
    if (work != null) {
      work.stop(0);
    }
  }

  @AfterEach
  void openTheGate() {
    gate.countDown();
    assertThat(browser.complaints()).isEmpty();
  }

  @Test
  void jobOfTheFormShowsItsResult() {
    browser.open(page("laptop") + "#/new?type=echo");

    browser.fill("delay", "PT0.2S");
    browser.fill("More", "{\"pi\": 3.14159265358979323846}");
    browser.click("Options");
    browser.fill("Labels", "team=search");
    browser.click("Submit");

    browser.see("Succeeded after");
    browser.see("\"pi\": 3.14159265358979323846");
    browser.see("team=search");
  }

  @Test
  void wrongPayloadIsExplainedAtItsField() {
    browser.open(page("laptop") + "#/new?type=echo");

    browser.fill("delay", "soon");
    browser.click("Submit");

    browser.see("must be an ISO 8601 duration");
    assertThat(browser.script("return document.activeElement.id")).isEqualTo("field-delay");
  }

  @Test
  void failOverIsShownLive() {
    gate = new CountDownLatch(1);
    browser.open(page("laptop") + "#/new?type=transcribe");
    browser.click("Submit");
    browser.see("works on it");
    String first = browser.textOf(".steps > [data-tone=now] a");

    peer(first).getBean(Peer.class).host().close();

    browser.see(first + " was lost");
    browser.see("works on it");
    gate.countDown();
    browser.see("Succeeded after");
    browser.see("Fail-over.");
    browser.see("Chosen ");
    browser.see("Good morning");
    photograph("job", 1200, 890);
    restart(first);
  }

  @Test
  void machineIsOffDutyOutsideItsHours() {
    LocalTime later = LocalTime.now(ZoneId.systemDefault()).plusHours(2);
    String hours = "%tR-%tR".formatted(later, later.plusHours(1));
    start("night-owl", 0, "requester,worker", "--grapevine.worker.hours=" + hours);
    browser.open(page("night-owl"));

    browser.see("Off duty");

    peer("night-owl").close();
    PEERS.remove("night-owl");
  }

  @Test
  void machinesLinkToTheirJobs() {
    gate = new CountDownLatch(1);
    awaitMachines();
    browser.open(page("laptop"));
    for (String machine : List.of("studio", "garage-pc", "attic-nas")) {
      submit("transcribe", machine);
    }
    submit("summarise", "garage-pc");

    browser.see("slots busy");
    browser.see("4 running jobs");
    photograph("machines", 1200, 660);
    browser.click("summarise");
    browser.see("works on it");
    gate.countDown();
    browser.see("Succeeded after");
  }

  @Test
  void cancelledJobIsShownAsCancelled() {
    gate = new CountDownLatch(1);
    browser.open(page("laptop") + "#/jobs/" + submit("transcribe"));
    browser.see("works on it");

    browser.click("Cancel");

    browser.see("Cancelled after");
    assertThat(browser.text()).doesNotContain("works on it");
  }

  @Test
  void reloadAndTheBackButtonKeepTheView() {
    gate = new CountDownLatch(1);
    browser.open(page("laptop") + "#/jobs?type=summarise");
    JobId job = submit("summarise");
    browser.see("Running summarise");
    browser.script("document.querySelector('[data-key=\"" + job + "\"] a').click()");
    browser.see("works on it");

    browser.reload();

    browser.see("works on it");
    assertThat(browser.address()).endsWith("#/jobs/" + job);
    gate.countDown();
    browser.see("Succeeded after");
    browser.back();
    browser.see("New job");
    assertThat(browser.address()).endsWith("#/jobs?type=summarise");
  }

  @Test
  void keyboardAloneIsEnough() {
    browser.open(page("laptop"));
    browser.see("New job");

    browser.press(Keys.TAB);
    assertThat(browser.script("return document.activeElement.textContent"))
        .isEqualTo("Skip to the content");
    browser.tabTo("New job");
    browser.press(Keys.ENTER);
    browser.see("Work type");
    browser.tabTo("Submit");
    browser.press(Keys.ENTER);

    browser.see("Succeeded after");
  }

  @Test
  void newPeerOffersAnExample() {
    browser.open(page("studio"));
    browser.see("No job has been submitted to this peer yet.");

    browser.click("Run an example");

    browser.see("Succeeded after");
    browser.see("\"hello\": \"world\"");
  }

  @Test
  void pageAsksForAKeyAndShowsOnlyWhatTheKeyAllows() {
    String page = page("garage-pc");
    browser.open(page);
    browser.see("This peer asks for a key.");
    browser.fill("Key", "a-wrong-one");
    browser.click("Log in");
    browser.see("Log in This peer asks for a key. It printed an address with one in its log");

    browser.open(page + "#key=" + KEY);

    browser.see("New job");
    assertThat(browser.address()).isEqualTo(page + "#/");
    assertThat(browser.text()).doesNotContain("Add a machine");
    browser.click("Log out");
    browser.see("This peer asks for a key.");
  }

  @Test
  void invitationIsOneLineToCopy() {
    browser.open(page("laptop"));

    browser.click("Add a machine");
    browser.see("Members");
    browser.click("Make an invitation");

    browser.see("| java -jar grapevine.jar join");
    browser.see("Copy");
  }

  @Test
  void removedMachineIsNoMemberAnyMore() {
    PeerNames names = peer("laptop").getBean(PeerNames.class);
    names.heard(KeyPair.generate(new SecureRandom()).peerId(), "stolen-phone");
    browser.open(page("laptop") + "#/add");
    browser.see("stolen-phone not connected");

    browser.script(
        """
        [...document.querySelectorAll('.members tr')]
          .find(row => row.innerText.includes('stolen-phone')).querySelector('button').click()\
        """);
    browser.confirm();

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(browser.text()).doesNotContain("stolen-phone"));
    browser.see("Members");
  }

  @Test
  void pageContinuesWhenItsPeerIsBack() {
    browser.open(page("attic-nas"));
    browser.see("this one");

    int port = port("attic-nas");
    peer("attic-nas").close();
    browser.see("This peer does not answer");
    start("attic-nas", port, "requester,worker");

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(browser.text()).doesNotContain("does not answer"));
    browser.click("Run an example");
    browser.see("Succeeded after");
  }

  @Test
  void longListKeepsFewRowsAndReachesAll() {
    Instant past = Instant.now().minusSeconds(MANY + 60);
    for (int number = 0; number < MANY; number++) {
      Instant at = past.plusSeconds(number);
      end("counted", Map.of("number", "" + number), Content.of("text/plain", new byte[1]), at);
    }
    browser.open(page("laptop") + "#/jobs?type=counted");
    browser.see("number=" + (MANY - 1));
    browser.script("document.querySelector('.rows a').focus()");

    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              browser.press(Keys.END);
              return browser.text().contains("number=0 ");
            });

    String rows = browser.script("return document.querySelectorAll('.rows > *').length");
    assertThat(Integer.parseInt(rows)).isLessThan(80);
    assertThat(browser.script("return document.activeElement.parentElement.ariaPosInSet"))
        .isEqualTo("" + MANY);
  }

  @Test
  void hostileTextsAreShownAsText() {
    Content result = Content.of("text/html", ("<title>taken</title>" + HOSTILE).getBytes(UTF_8));
    JobId job = end("hostile", Map.of(HOSTILE, HOSTILE), result, Instant.now());

    browser.open(page("laptop") + "#/jobs?type=hostile");
    browser.see(HOSTILE + "=" + HOSTILE);
    browser.open(page("laptop") + "#/jobs/" + job);
    browser.see("<title>taken</title>" + HOSTILE);
    assertThat(browser.script("return document.title")).isEqualTo("hostile – Grapevine");
    browser.open(page("laptop") + "api/v1/jobs/" + job + "/result");
    assertThat(browser.script("return document.title")).isNotEqualTo("taken");
  }

  /** Writes a job that is over into the journal of the laptop, as if studio had done it. */
  private static JobId end(String type, Map<String, String> labels, Content result, Instant at) {
    Peer peer = peer("laptop").getBean(Peer.class);
    PeerId worker = peer("studio").getBean(Peer.class).peerId();
    JobId id = JobId.of(peer.peerId(), at.toEpochMilli(), 0, at.toEpochMilli());
    JobSpec spec =
        new JobSpec(
            id,
            new WorkType(type),
            Content.of(Content.JSON, "1".getBytes(UTF_8)),
            Duration.ofMinutes(1),
            new TreeMap<>(labels),
            3,
            Delivery.AT_LEAST_ONCE);
    AttemptId attempt = new AttemptId(id, 1);
    Usage usage = new Usage(Duration.ofSeconds(1), 1, result.size());
    Receipt receipt =
        new Receipt(
            attempt, peer.peerId(), worker, result.digest(), usage, Bytes.wrap(new byte[0]));
    Outcome outcome =
        new Outcome(id, spec.type(), JobStatus.SUCCEEDED, peer.peerId(), worker, 1, null, receipt);
    peer.journal().admit(new JobEvent.Submitted(id, at, spec, peer.peerId()), null).join();
    peer.journal().append(new JobEvent.Concluded(id, at.plusSeconds(1), outcome), result).join();
    return id;
  }

  /** Submits a job that any machine may have, or only the given ones. */
  private static JobId submit(String type, String... machines) {
    Set<PeerId> workers =
        Arrays.stream(machines)
            .map(name -> peer(name).getBean(Peer.class).peerId())
            .collect(Collectors.toSet());
    JobRequest request =
        new JobRequest(
            new WorkType(type),
            Content.of(Content.JSON, "{\"file\":\"episode-12.mp3\"}".getBytes(UTF_8)),
            Duration.ofMinutes(10),
            new TreeMap<>(Map.of("show", "the-vine")),
            null,
            Delivery.AT_LEAST_ONCE,
            new Preferences(Requirements.NONE, null, Priority.NORMAL, null, false, workers),
            "test",
            null);
    Submission answer = peer("laptop").getBean(Peer.class).coordination().submit(request);
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  private static void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      if (!gate.await(30, TimeUnit.SECONDS)) {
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

  private static void photograph(String name, int width, int height) {
    if (Boolean.getBoolean("screenshots.renew")) {
      browser.photograph(Path.of("docs", "images", name + ".png"), width, height, false);
    }
  }

  private static void restart(String name) {
    int port = port(name);
    peer(name).close();
    start(name, port, "requester,worker");
  }

  private static void start(String name, int port, String roles, String... more) {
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
                "--grapevine.worker.result-directory=" + data.resolve(name, "results"),
                "--grapevine.identity.key-file=" + join(name)));
    arguments.addAll(List.of(more));
    if (name.equals("garage-pc")) {
      arguments.add("--grapevine.access.keys.me.key=" + KEY);
      arguments.add("--grapevine.access.keys.me.right=submit");
    }
    if (!PEERS.isEmpty()) {
      Peer first = peer("laptop").getBean(Peer.class);
      arguments.add(
          "--grapevine.network.bootstrap="
              + first.addresses().getFirst().withPeer(first.peerId().toMultihash()));
    }
    PEERS.put(
        name,
        new SpringApplicationBuilder(GrapevineApplication.class)
            .run(arguments.toArray(String[]::new)));
  }

  /** Makes a machine a member of the private network, and gives its key file. */
  private static Path join(String name) {
    Path identity = data.resolve(name, "peer.key");
    try {
      MembershipFile file = MembershipFile.beside(identity);
      if (file.load().isEmpty()) {
        Files.createDirectories(identity.getParent());
        file.save(new MembershipFile.Content(NETWORK, List.of()));
      }
      return identity;
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    }
  }

  private static void awaitMachines() {
    Peer peer = peer("laptop").getBean(Peer.class);
    await().atMost(PATIENCE).until(() -> peer.coordination().workers().size() == PEERS.size());
  }

  private static int port(String name) {
    return peer(name).getEnvironment().getRequiredProperty("local.server.port", Integer.class);
  }

  private static String page(String name) {
    return "http://localhost:" + port(name) + "/";
  }

  private static ConfigurableApplicationContext peer(String name) {
    return Objects.requireNonNull(PEERS.get(name), name);
  }
}
