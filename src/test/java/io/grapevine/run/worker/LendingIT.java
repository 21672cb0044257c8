package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Tree;
import io.grapevine.job.JobId;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.network.membership.Newcomer;
import io.grapevine.rest.access.Access;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.consent.ConsentFile;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.Lendings;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.workspace.WorkFolders;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** A laptop sends commands to a machine. The test's user counts as a normal one, also as root. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
@Tag("nightly")
class LendingIT {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final String SUBMITTER = "submitter-0123456789";
  private static final String SECRET = "open-sesame-4711";

  @TempDir private static Path data;

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<ConfigurableApplicationContext> peers = new ArrayList<>();
  private ConfigurableApplicationContext laptop;
  private ConfigurableApplicationContext box;

  @BeforeAll
  void startTwoPeers() throws Exception {
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    Membership.found(KeyFile.loadOrCreate(key("laptop")), MembershipFile.beside(key("laptop")));
    laptop = start("laptop");
    Invitation invitation = laptop.getBean(NetworkMembers.class).invite();
    Newcomer.join(invitation, KeyFile.loadOrCreate(key("box")), MembershipFile.beside(key("box")));
    box = start("box");
  }

  @BeforeEach
  void lend() throws Exception {
    lendTo(laptop);
    call(laptop, "PUT", "/api/v1/lenders/" + peer(box).peerId(), null);
  }

  @AfterAll
  void stop() {
    http.shutdownNow();
    peers.reversed().forEach(ConfigurableApplicationContext::close);
  }

  @Test
  void commandWhoseFilesAreNotHereIsRefused() throws Exception {
    String tree = new BlobId(Digest.of(new byte[1]), 99).toString();
    var job = Map.of("type", "run", "payload", sh("true").put("files", tree));

    assertThat(call(laptop, "POST", "/api/v1/jobs", job).body())
        .contains("/payload/files", "upload them first");
  }

  @Test
  void commandRunsWithItsFilesAndCannotReadTheKey() throws Exception {
    BlockStore store = laptop.getBean(BlockStore.class);
    BlobId text = Blobs.write(store, new ByteArrayInputStream("hello".getBytes(UTF_8)));
    BlobId files = Tree.of(List.of(Tree.Entry.file("in", text, 0))).write(store);

    JsonNode result =
        result(submit(sh("cat in; ! cat " + key("box")).put("files", files.toString())));

    assertThat(result.path("machine").asString()).isEqualTo("box");
    assertThat(result.path("bytesFetched").asLong()).isPositive();
    assertThat(output(result, "stdout")).isEqualTo("hello");
    assertThat(output(result, "stderr")).containsAnyOf("Permission denied", "No such file");
  }

  @Test
  void commandCannotReadTheRecordsOfRunsBelowAnOpenedFolder() throws Exception {
    Path state = Files.createDirectories(data.resolve("state/grapevine"));
    Files.writeString(state.resolve("run.json"), "closed");
    Files.writeString(state.resolveSibling("other"), "open");
    String to = peer(laptop).peerId().toString();
    call(box, "PUT", "/api/v1/lending", Map.of("to", List.of(to), "read", List.of("" + data)));

    JsonNode result =
        result(submit(sh("! cat %s/run.json %s".formatted(state, state.resolveSibling("other")))));

    assertThat(output(result, "stdout")).isEqualTo("open");
  }

  @Test
  void readerAtAnotherPeerGetsTheOutputButNoChannel() throws Exception {
    var request =
        Map.of(
            "type",
            "run",
            "payload",
            sh("echo said"),
            "readers",
            List.of("admin@" + peer(box).peerId()));
    String job =
        call(laptop, "POST", "/api/v1/jobs", request)
            .headers()
            .firstValue("Location")
            .orElseThrow();
    result(job);

    assertThat(call(box, "GET", job + "/output", null).body()).endsWith("said\n");
    assertThat(call(box, "GET", job + "/channel?name=input", null).body())
        .contains("channel-refused", "Connect to laptop");
  }

  @Test
  void peerWithoutConsentIsRefused() throws Exception {
    lendTo(box);

    String job = submit(sh("true"));

    await()
        .atMost(PATIENCE)
        .until(() -> call(laptop, "GET", job, null).body().contains("does not lend to you"));
    // A slot that an earlier job has left brings an award without an offer.
    assertThat(JSON.readTree(call(laptop, "GET", job, null).body()).path("attempts"))
        .allMatch(attempt -> attempt.path("end").asString().matches("DECLINED|WORK_FAILED"));
    call(laptop, "POST", job + "/cancel", null);
  }

  @Test
  void obstaclesOfARunAreThoseOfTheMachinesThatItNames() throws Exception {
    List<String> named = List.of(peer(laptop).peerId().toString());
    var run = Map.of("type", "run", "payload", sh("true"), "workers", named);
    String job =
        call(laptop, "POST", "/api/v1/jobs", run).headers().firstValue("Location").orElseThrow();

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(call(laptop, "GET", job + "/obstacles", null).body())
                    .contains("\"laptop ", "lend --to laptop")
                    .doesNotContain("box"));
    call(laptop, "POST", job + "/cancel", null);
  }

  @Test
  void runThatIsRepeatedAfterAChangeOfTrustIsTheSameJob() throws Exception {
    String lender = "/api/v1/lenders/" + peer(box).peerId();
    String run = JSON.writeValueAsString(Map.of("type", "run", "payload", sh("true")));
    String[] headers = {"Authorization", bearer(laptop), "Idempotency-Key", "once"};
    call(laptop, "DELETE", lender, null);
    HttpResponse<String> first = send(laptop, "POST", "/api/v1/jobs", run, headers);
    call(laptop, "PUT", lender, null);

    HttpResponse<String> again = send(laptop, "POST", "/api/v1/jobs", run, headers);

    call(laptop, "POST", first.headers().firstValue("Location").orElseThrow() + "/cancel", null);
    assertThat(JSON.readTree(again.body()).path("id"))
        .isEqualTo(JSON.readTree(first.body()).path("id"));
  }

  @Test
  void machineThatIsNotTrustedGetsNoCommandEvenIfItIsNamed() throws Exception {
    String id = peer(box).peerId().toString();
    assertThat(call(laptop, "DELETE", "/api/v1/lenders/" + id, null).statusCode()).isEqualTo(204);
    String kept = submit(sh("true"));
    var named = Map.of("type", "run", "payload", sh("true"), "workers", List.of(id));
    var batch = Map.of("type", "run", "items", List.of(sh("true")));

    List<HttpResponse<String>> refused =
        List.of(
            call(laptop, "POST", "/api/v1/jobs", named),
            call(laptop, "POST", "/api/v1/batches?worker=" + id, batch));

    JsonNode job = JSON.readTree(call(laptop, "GET", kept, null).body());
    call(laptop, "POST", kept + "/cancel", null);
    assertThat(refused)
        .allSatisfy(
            answer -> assertThat(answer.body()).contains("not-trusted", "grapevine trust "));
    assertThat(job.path("attempts")).isEmpty();
    assertThat(job.path("workers").toString())
        .contains("" + peer(laptop).peerId())
        .doesNotContain(id);
  }

  @Test
  void ownMachineRunsCommandsWithoutFurtherConsentUntilItIsRemoved() throws Exception {
    Invitation invitation = laptop.getBean(NetworkMembers.class).inviteOwn();
    Newcomer.join(invitation, KeyFile.loadOrCreate(key("nas")), MembershipFile.beside(key("nas")));
    ConsentFile.recordJoin(data.resolve("nas"), false, false);
    try (ConfigurableApplicationContext nas = start("nas")) {
      call(nas, "POST", "/api/v1/jobs", Map.of("type", "run", "payload", sh("sleep 765.432")));
      await().atMost(PATIENCE).until(() -> isRunning("765.432"));

      call(laptop, "DELETE", "/api/v1/network/members/" + peer(nas).peerId(), null);

      await().atMost(PATIENCE).until(() -> !isRunning("765.432"));
      assertThat(laptop.getBean(Lending.class).terms().to()).isEmpty();
      assertThat(laptop.getBean(Consent.class).trusted()).containsOnly(peer(box).peerId());
    }
  }

  private static boolean isRunning(String argument) {
    return ProcessHandle.allProcesses()
        .anyMatch(one -> one.info().commandLine().orElse("").endsWith("sleep " + argument));
  }

  @Test
  void localUserWebPageAndLesserKeyGetNothingToRun() throws Exception {
    String job = JSON.writeValueAsString(Map.of("type", "run", "payload", sh("true")));
    String[] page = {"Authorization", bearer(laptop), "Origin", "https://evil.example"};

    for (String path : List.of("/api/v1/jobs", "/api/v1/jobs/live")) {
      assertThat(status("POST", path, job, "Accept", "*/*")).isEqualTo(401);
      assertThat(status("POST", path, job, page)).isEqualTo(403);
      assertThat(status("POST", path, job, "Authorization", "Bearer " + SUBMITTER)).isEqualTo(403);
    }
    assertThat(status("PUT", "/api/v1/lending", "{\"to\":[]}", "Accept", "*/*")).isEqualTo(401);
    assertThat(status("PUT", "/api/v1/lending", "{\"to\":[]}", page)).isEqualTo(403);
  }

  @Test
  void programOfTheSameUserCannotPoseAsAPeer() throws Exception {
    Path socket =
        Stream.of(
                ((TomcatWebServer)
                        Objects.requireNonNull(
                            ((WebServerApplicationContext) laptop).getWebServer()))
                    .getTomcat()
                    .getService()
                    .findConnectors())
            .map(connector -> connector.getProperty("unixDomainSocketPath"))
            .filter(Objects::nonNull)
            .map(path -> Path.of(path.toString()))
            .findFirst()
            .orElseThrow();
    String request =
        "GET %s HTTP/1.1\r\nHost: localhost\r\nGrapevine-Caller: %s\r\n\r\n"
            .formatted(submit(sh("true")), peer(box).peerId());

    try (SocketChannel door = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      door.write(UTF_8.encode(request));

      assertThat(Channels.newInputStream(door).readNBytes(12)).asString().isEqualTo("HTTP/1.1 403");
    }
  }

  @Test
  void checkpointGoesToTheRequesterAndReturnsWithTheNextAttempt() throws Exception {
    ObjectNode payload =
        sh("cat saved/step && exit; mkdir saved; echo 7 >saved/step; touch ~/saved; sleep 999");
    payload.putArray("keep").add("saved");
    String job = submit(payload);
    JobId id = JobId.parse(job.substring(job.lastIndexOf('/') + 1)).orElseThrow();
    awaitInHome("saved");
    Checkpoints ofAnother = laptop.getBean(Checkpoints.class);
    assertThatThrownBy(() -> ofAnother.load(peer(laptop).peerId(), id, this))
        .hasMessageContaining("does not have this job");

    box.getBean(RunHandler.class).drain(true);

    assertThat(output(result(job), "stdout")).isEqualTo("7\n");
  }

  @Test
  void itemFindsItsOwnCheckpointInItsNextShare() throws Exception {
    ObjectNode item = sh("test -e saved && exit ${#TOKEN}; mkdir saved; touch ~/item; sleep 999");
    item.putArray("keep").add("saved");
    item.putObject("env").put("TOKEN", SECRET);
    Map<String, ?> batch = Map.of("type", "run", "items", List.of(item));
    String path =
        call(laptop, "POST", "/api/v1/batches", batch)
            .headers()
            .firstValue("Location")
            .orElseThrow();
    awaitInHome("item");

    box.getBean(RunHandler.class).drain(true);

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(call(laptop, "GET", path + "/results", null).body())
                    .contains("\"exitCode\":" + SECRET.length()));
    awaitNoSecretOnDisk();
  }

  @Test
  void commandGoesOnWhileItsPeerRestarts() throws Exception {
    String job =
        submit(sh("echo once >>~/begun; until [ -e ~/go ]; do sleep 0.1; done; cat ~/begun"));
    awaitInHome("begun");

    box.close();
    box = start("box");
    Files.createFile(home().resolve("go"));

    assertThat(output(result(job), "stdout")).isEqualTo("once\n");
  }

  @Test
  void variablesAreInNoAnswerAndLeaveTheDisk() throws Exception {
    ObjectNode payload =
        sh("until [ -e ~/seen ]; do sleep 0.1; done; test ${#TOKEN} = " + SECRET.length());
    payload.putObject("env").put("TOKEN", SECRET);
    String job = submit(payload);

    assertThat(call(laptop, "GET", job + "/payload", null).body()).contains("\"TOKEN\":\"***\"");
    Files.createFile(Files.createDirectories(home()).resolve("seen"));
    assertThat(result(job).path("exitCode").asInt()).isZero();

    for (String path : List.of(job, job + "/events", "/api/v1/jobs", "/api/v1/outcomes")) {
      assertThat(call(laptop, "GET", path, null).body()).doesNotContain(SECRET, "TOKEN");
    }
    awaitNoSecretOnDisk();
  }

  private static void awaitNoSecretOnDisk() {
    // Another process, since closing a file here would give up the locks of the database.
    await()
        .atMost(PATIENCE)
        .until(
            () -> InstalledPrograms.ask("grep", "-rl", SECRET, data.toString()), Optional::isEmpty);
  }

  private static Path key(String name) {
    return data.resolve(name).resolve("peer.key");
  }

  private ConfigurableApplicationContext start(String name) throws IOException {
    Lending lending =
        new Lending(key(name).resolveSibling("lending.json"), false, false, Optional::empty);
    var state = new MapPropertySource("state", Map.of("XDG_STATE_HOME", data + "/state"));
    peers.add(
        new SpringApplicationBuilder(GrapevineService.class)
            .initializers(
                (GenericApplicationContext context) ->
                    context.registerBean(
                        "asUser", Lending.class, () -> lending, it -> it.setPrimary(true)))
            .initializers(context -> context.getEnvironment().getPropertySources().addFirst(state))
            .run(
                "--server.port=0",
                "--grapevine.name=" + name,
                "--grapevine.jobs.drain-limit=1s",
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false",
                "--grapevine.storage.url=jdbc:sqlite:" + key(name).resolveSibling("grapevine.db"),
                "--grapevine.access.key-file=" + key(name).resolveSibling("access.key"),
                "--grapevine.access.keys.submitter.key=" + SUBMITTER,
                "--grapevine.access.keys.submitter.right=submit",
                "--grapevine.identity.key-file=" + key(name)));
    return peers.getLast();
  }

  private static Peer peer(ConfigurableApplicationContext context) {
    return context.getBean(Peer.class);
  }

  private void lendTo(ConfigurableApplicationContext... requesters) throws Exception {
    Map<String, ?> terms =
        Map.of("to", Stream.of(requesters).map(it -> peer(it).peerId().toString()).toList());
    assertThat(call(box, "PUT", "/api/v1/lending", terms).statusCode()).isEqualTo(200);
  }

  private Path home() {
    return key("box")
        .resolveSibling(
            "runs/" + WorkFolders.nameOf(peer(laptop).peerId(), "admin") + "/home/files");
  }

  private void awaitInHome(String file) {
    await().atMost(PATIENCE).until(() -> Files.exists(home().resolve(file)));
  }

  private static ObjectNode sh(String script) {
    return JSON.valueToTree(Map.of("command", List.of("sh", "-c", script)));
  }

  /** Returns the path of the job. */
  private String submit(JsonNode payload) throws Exception {
    HttpResponse<String> answer =
        call(laptop, "POST", "/api/v1/jobs", Map.of("type", "run", "payload", payload));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    return answer.headers().firstValue("Location").orElseThrow();
  }

  private JsonNode result(String job) throws Exception {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(call(laptop, "GET", job, null).body())
                    .contains("\"status\":\"SUCCEEDED\""));
    return JSON.readTree(call(laptop, "GET", job + "/result", null).body());
  }

  private static String output(JsonNode result, String name) {
    StandardStream stream = name.equals("stdout") ? StandardStream.STDOUT : StandardStream.STDERR;
    return new String(InlineOutput.of(result.path("console")).bytes(stream), UTF_8);
  }

  private static String bearer(ConfigurableApplicationContext peer) {
    return "Bearer " + peer.getBean(Access.class).ownKey();
  }

  private HttpResponse<String> call(
      ConfigurableApplicationContext peer, String method, String path, @Nullable Object body)
      throws Exception {
    String json = body == null ? "" : JSON.writeValueAsString(body);
    return send(peer, method, path, json, "Authorization", bearer(peer));
  }

  private int status(String method, String path, String body, String... headers) throws Exception {
    return send(laptop, method, path, body, headers).statusCode();
  }

  private HttpResponse<String> send(
      ConfigurableApplicationContext peer,
      String method,
      String path,
      String body,
      String... headers)
      throws Exception {
    String port = peer.getEnvironment().getProperty("local.server.port");
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .header("Content-Type", "application/json")
            .headers(headers)
            .method(method, BodyPublishers.ofString(body))
            .build(),
        BodyHandlers.ofString());
  }
}
