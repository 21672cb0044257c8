package io.grapevine.system;

import static io.grapevine.testing.Deployment.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.cli.FakeTerminal;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Deployment;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the commands against a real peer, which has the settings that {@code grapevine work}
 * computes. The commands find it by {@code GRAPEVINE_ACCESS_KEYFILE}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
class CommandLineIT {
  private static final String PEER = "laptop";

  @TempDir private static Path data;
  private Deployment peers;
  private FakeTerminal user;

  /** The names of the jobs that {@link #submitSamples} has submitted, by their ids. */
  private final Map<String, String> names = new HashMap<>();

  @BeforeAll
  void start() throws Exception {
    Path keyFile = data.resolve(PEER).resolve("peer.key");
    Membership.found(KeyFile.loadOrCreate(keyFile), MembershipFile.beside(keyFile));
    user = newUser();
    run(
        "work --type shell --concurrency 3 --grapevine.worker.work-types=shell,echo"
            + " --grapevine.jobs.drain-limit=1s --grapevine.network.secret-file= -- sh");
    peers = new Deployment(data);
    peers.start(PEER, "memory", user.starts.getFirst());
    submitSamples("list");
  }

  @AfterAll
  void stop() {
    peers.close();
  }

  @Test
  void workRunsAsManyCommandsAtOnceAsItsConcurrency(@TempDir Path arrived) throws IOException {
    String barrier =
        script("cd '%s'; touch $$; until [ $(ls | wc -l) = 3 ]; do sleep 0.1; done", arrived);

    List<String> jobs = Stream.generate(() -> run("submit shell " + barrier)).limit(3).toList();

    jobs.forEach(job -> awaitStatus(job, "SUCCEEDED"));
  }

  @Test
  void submitWaitsForTheResultOfItsPayload() throws IOException {
    assertThat(run("submit echo [1] --wait")).isEqualTo("[1]");
    // The job outlasts the first long poll of the command.
    assertThat(run("submit shell -o delay=1500ms --wait " + script("echo %s", "late")))
        .isEqualTo("late");
  }

  @Test
  void mapGivesItsOptionsToEachJob() throws IOException {
    Path input = Files.createDirectory(data.resolve("in"));
    Files.writeString(input.resolve("a.sh"), "echo a");
    Files.writeString(input.resolve("b.sh"), "echo b");

    run("map shell in --save out -o label=from=map");

    assertThat(json("jobs --label from=map")).hasSize(2);
  }

  @Test
  void logsFollowsARunningJobToItsEnd() throws IOException {
    Path gate = data.resolve("gate");
    String job =
        run(
            "submit shell "
                + script(
                    "echo one >&2; until [ -e '%s' ]; do sleep 0.1; done; echo two >&2", gate));
    FakeTerminal reader = newUser();

    var exitCode = CompletableFuture.supplyAsync(() -> reader.run("logs", "--follow", job));
    await().atMost(PATIENCE).until(reader::out, it -> it.contains("one"));
    Files.createFile(gate);

    assertThat(exitCode).succeedsWithin(PATIENCE).isEqualTo(0);
    assertThat(reader.out().lines()).containsExactly("one", "two");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --dead                       | failed retry
          --dead --status expired      |
          --retrying                   | retrying
          --status succeeded,scheduled | succeeded scheduled retrying
          --type unserved              | scheduled
          --label name=failed          | failed
          needle                       | succeeded
          """)
  void jobsListsOnlyWhatItsFilterSelects(String filter, @Nullable String expected) {
    assertThat(json("jobs --label set=list " + filter))
        .map(job -> names.get(job.path("id").asString()))
        .containsExactlyInAnyOrder(expected == null ? new String[0] : expected.split(" "));
  }

  @Test
  void changeAffectsOnlyWhatItsFilterSelects() {
    submitSamples("change");

    // These three filters contradict their command.
    assertThat(user.run("cancel", "--label=set=change", "--dead")).isOne();
    assertThat(change("retry --retrying")).isEmpty();
    assertThat(change("delete --retrying")).isEmpty();

    assertThat(change("cancel --retrying")).containsExactly("retrying");
    assertThat(change("cancel --status running")).isEmpty();
    assertThat(change("cancel")).containsExactly("scheduled");
    assertThat(change("delete --status succeeded")).containsExactly("succeeded");
    assertThat(change("retry --dead --status cancelled --label name=scheduled"))
        .containsExactly("scheduled");
    assertThat(change("delete --dead")).containsExactlyInAnyOrder("failed", "retry");
  }

  @Test
  void queueStartsNoJobBetweenPauseAndResume() {
    run("queues pause echo");
    String job = run("submit echo 1");
    await().atMost(PATIENCE).until(() -> run("show " + job), it -> it.contains("paused"));

    run("queues resume echo");
    awaitStatus(job, "SUCCEEDED");
  }

  @ParameterizedTest
  @CsvSource({
    "queues, type, echo",
    "workers, name, laptop",
    "schedules, name, new-year",
    "doctor, subject, network"
  })
  void listPrintsATableOrJson(String command, String field, String value) throws IOException {
    String schedule = "{\"every\":\"90m\",\"job\":{\"type\":\"echo\",\"payload\":1}}";
    String key = Files.readString(data.resolve(PEER).resolve("access.key")).strip();
    peers.send(
        peers
            .to(PEER, "schedules/new-year", key)
            .header("Content-Type", "application/json")
            .PUT(BodyPublishers.ofString(schedule)));

    // The exit code of doctor depends on the machine.
    user.run(command);
    assertThat(user.out()).contains(value).doesNotStartWith("[");
    assertThat(user.out().contains("every 1h30m")).isEqualTo(command.equals("schedules"));
    user.run(command, "--json");
    assertThat(JsonMapper.shared().readTree(user.out()).findValuesAsString(field)).contains(value);
  }

  @Test
  void machineHasTheRightsThatInviteAndAllowGrant() throws IOException {
    String box = join("box", run("invite shell"));
    assertThat(member(box)).contains("  worker for shell  ");

    run("allow %s echo shell --children".formatted(box));
    assertThat(member(box)).contains("  worker for echo, shell with children  ");
    run("allow %s --member".formatted(box));
    assertThat(member(box)).contains("  member  ");
    run("appoint " + box);
    assertThat(member(box)).contains("  administrator  ");
    run("remove " + box);
    assertThat(member(box)).isEmpty();
  }

  @Test
  void poolInvitationAdmitsSeveralMachines() throws IOException {
    String invitation = run("invite --pool gpus shell");

    join("first", invitation);
    join("second", invitation);

    assertThat(member("gpus")).contains("pool", "worker for shell");
  }

  @Test
  void schemaPreparesADatabaseForAUserWhoCannotCreateTables(@TempDir Path folder)
      throws SQLException {
    String url = TestPostgres.freshUrl();
    try (var administrator = DriverManager.getConnection(url);
        var statement = administrator.createStatement()) {
      statement.execute(run("schema jobs"));
      statement.execute(
          """
          CREATE USER shop;
          GRANT USAGE ON SCHEMA jobs TO shop;
          GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA jobs TO shop
          """);
    }
    FakeTerminal client = new FakeTerminal(folder);
    client.environment.put("GRAPEVINE_ACCESS_KEYFILE", "shop/access.key");

    try (var shop = new Deployment(folder)) {
      shop.start(
          "shop",
          url.replace("user=postgres", "user=shop"),
          List.of("--grapevine.storage.schema=jobs"));

      assertThat(client.run("submit", "echo", "1", "--wait")).as(client::err).isZero();
      assertThat(client.run("schedules")).as(client::err).isZero();
    }
  }

  /** Submits jobs in different states. They have the labels {@code set} and {@code name}. */
  private void submitSamples(String set) {
    String failure = "echo {\"failure\":\"permanent\"}";
    submit(set, "scheduled", "unserved 1 -o delay=1h");
    awaitStatus(submit(set, "succeeded", "echo \"needle\""), "SUCCEEDED");
    awaitStatus(submit(set, "failed", failure), "FAILED");
    String retried = submit(set, "retried", failure);
    awaitStatus(retried, "FAILED");
    String retry = run("retry " + retried);
    names.put(retry, "retry");
    awaitStatus(retry, "FAILED");
    String retrying =
        submit(set, "retrying", "echo {\"failFirst\":1} -o backoff={\"initial\":\"1h\"}");
    await()
        .atMost(PATIENCE)
        .until(() -> json("show " + retrying).path("retrying").asBoolean(false));
  }

  private String submit(String set, String name, String job) {
    String id = run("submit %s -o label=set=%s -o label=name=%s".formatted(job, set, name));
    names.put(id, name);
    return id;
  }

  /** Runs a command on the set "change", and returns the names of the affected jobs. */
  private List<String> change(String command) {
    return run(command + " --label set=change")
        .lines()
        .map(id -> names.containsKey(id) ? id : json("show " + id).path("retryOf").asString())
        .map(id -> names.getOrDefault(id, id))
        .toList();
  }

  private void awaitStatus(String job, String status) {
    await()
        .pollInSameThread()
        .atMost(PATIENCE)
        .until(() -> json("show " + job).path("status").asString(), status::equals);
  }

  /** Redeems the invitation for a new machine without starting it, and returns its peer id. */
  private static String join(String name, String invitation) throws IOException {
    Path keyFile = data.resolve(name).resolve("own.key");
    FakeTerminal owner = new FakeTerminal(data);
    owner.environment.put("GRAPEVINE_INVITATION", invitation);
    owner.environment.put("GRAPEVINE_IDENTITY_KEYFILE", keyFile.toString());
    assertThat(owner.run("serve", "--join")).as(owner::err).isZero();
    return KeyFile.loadOrCreate(keyFile).peerId().toString();
  }

  /** Returns the first line of {@code members} that has the given text, or an empty string. */
  private String member(String text) {
    return run("members").lines().filter(line -> line.contains(text)).findFirst().orElse("");
  }

  /** Writes a shell script, and returns the argument that submits it. */
  private static String script(String format, Object argument) throws IOException {
    Path file = Files.createTempFile(data, "script", ".sh");
    return "@" + Files.writeString(file, format.formatted(argument)).getFileName();
  }

  private static FakeTerminal newUser() {
    FakeTerminal terminal = new FakeTerminal(data);
    terminal.environment.put("GRAPEVINE_ACCESS_KEYFILE", PEER + "/access.key");
    return terminal;
  }

  private JsonNode json(String line) {
    return JsonMapper.shared().readTree(run(line + " --json"));
  }

  private String run(String line) {
    assertThat(user.run(line.split(" "))).as(user::err).isZero();
    return user.out().strip();
  }
}
