package io.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.files.PrivateFiles;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.identity.KeyFileException;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.JoinClient;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.json.JsonMapper;

/**
 * Holds the table in the operators' page against two running peers. The table is about the laptop,
 * where Ada submits jobs. It began the network, and the NAS has joined.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WhoMayIT {
  private static final Path PAGE = Path.of("docs/reference/access.md");
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String JOBS = "/api/v1/jobs";
  private static final String BATCHES = "/api/v1/batches";
  private static final String INVITATIONS = "/api/v1/network/invitations";
  private static final String SECRET = "secret";
  private static final String ECHO = "\"type\":\"echo\",\"labels\":{\"a\":\"secret\"},\"payload\":";

  @TempDir private static Path data;

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<ConfigurableApplicationContext> peers = new ArrayList<>();
  private RSAKey issuer;
  private ConfigurableApplicationContext laptop;
  private ConfigurableApplicationContext nas;
  private User ada;
  private Work ofAda;

  /** A finished job and a finished batch of one client. */
  private record Work(String job, String batch) {}

  @BeforeAll
  void startTwoPeers() throws Exception {
    issuer = new RSAKeyGenerator(2048).generate();
    Files.writeString(
        data.resolve("issuer.pem"),
        "-----BEGIN PUBLIC KEY-----\n%s\n-----END PUBLIC KEY-----\n"
            .formatted(Base64.getEncoder().encodeToString(issuer.toPublicKey().getEncoded())));
    Membership.found(identity("laptop"), MembershipFile.beside(keyFile("laptop")));
    laptop =
        start(
            "laptop",
            "prometheus:metrics rita:read ben:submit ada:submit root:admin",
            "--grapevine.roles=requester");
    Invitation invitation = laptop.getBean(NetworkMembers.class).invite(Rights.FULL);
    JoinClient.join(invitation, identity("nas"), MembershipFile.beside(keyFile("nas")));
    nas = start("nas", "boss:admin ben:submit root:admin");
    await().atMost(PATIENCE).until(() -> knows(laptop, nas) && knows(nas, laptop));
    ada = new User(laptop, key("ada"));
    ofAda = work(ada);
    User root = new User(laptop, key("root"));
    User boss = new User(nas, key("boss"));
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                Stream.of(root, boss)
                    .allMatch(user -> user.get("/api/v1/outcomes").body().contains(ofAda.job())));
  }

  @AfterAll
  void stop() {
    http.shutdownNow();
    peers.reversed().forEach(ConfigurableApplicationContext::close);
  }

  static Stream<Arguments> cells() throws IOException {
    List<List<String>> table =
        Files.readAllLines(PAGE).stream()
            .dropWhile(line -> !line.startsWith("|"))
            .takeWhile(line -> line.startsWith("|"))
            .map(line -> Arrays.stream(line.substring(1).split("\\|")).map(String::strip).toList())
            .toList();
    List<String> head = table.getFirst();
    return table.stream()
        .skip(2)
        .flatMap(
            row ->
                IntStream.range(1, head.size())
                    .mapToObj(at -> Arguments.of(head.get(at), row.getFirst(), row.get(at))));
  }

  @ParameterizedTest(name = "{0}: {1}: {2}")
  @MethodSource("cells")
  void documentedPermissionTableMatchesTheActualAccessRules(
      String column, String action, String cell) {
    assertThat(cell).matches("(yes|no)¹?");
    assertThat(attempts(action, user(column))).containsOnly(cell.startsWith("yes"));
  }

  private User user(String column) {
    return switch (column) {
      case "Stranger" -> new User(laptop, "", "X-Forwarded-For", "203.0.113.9");
      case "Local user" -> new User(laptop, "");
      case "`metrics`" -> new User(laptop, key("prometheus"));
      case "`read`" -> new User(laptop, key("rita"));
      case "`submit`" -> new User(laptop, key("ben"));
      case "Member" -> new User(nas, key("boss"));
      case "Administrator" -> new User(laptop, key("root"));
      default -> throw new AssertionError("no test for the column " + column);
    };
  }

  /** Whether each way of doing something works. */
  private List<Boolean> attempts(String action, User user) {
    return switch (action) {
      case "see that the peer is alive" -> List.of(user.may("GET", "/actuator/health/liveness"));
      case "read its meters and health" ->
          List.of(
              user.mayAtLaptop("GET", "/actuator/prometheus"),
              user.mayAtLaptop("GET", "/actuator/health"));
      case "see machines, work types and outcomes" ->
          Stream.of("workers", "work-types", "outcomes")
              .map(path -> user.may("GET", "/api/v1/" + path))
              .toList();
      case "submit jobs" -> Stream.of(JOBS, BATCHES).map(path -> user.may("POST", path)).toList();
      case "read the jobs of others" -> reads(user, ofAda);
      case "cancel the jobs of others" -> cancels(user, ofAda);
      case "invite machines" ->
          List.of(
              user.send("POST", INVITATIONS, "{\"member\":true}").statusCode() == 201,
              user.mayAtLaptop("POST", INVITATIONS));
      default -> throw new AssertionError("no test for the row " + action);
    };
  }

  private static List<Boolean> reads(User user, Work work) {
    String job = JOBS + "/" + work.job();
    String batch = BATCHES + "/" + work.batch();
    return List.of(
        user.seesSecret(job),
        user.seesSecret(job + "/payload"),
        user.seesSecret(job + "/result"),
        user.get(job + "/events").statusCode() == 200,
        user.seesSecret(JOBS + "/" + work.batch()),
        user.seesSecret(batch + "/results"),
        user.seesSecret(JOBS + "/" + work.batch() + "/payload"));
  }

  /** A client that may cancel hears that it is too late. */
  private static List<Boolean> cancels(User user, Work work) {
    return Stream.of(JOBS + "/" + work.job(), JOBS + "/" + work.batch())
        .map(path -> user.send("POST", path + "/cancel", "").statusCode() == 409)
        .toList();
  }

  @Test
  void runNowReleaseAndDeletionAreForTheSubmitterButNotForAnotherClient() {
    String job =
        ada.send("POST", JOBS, "{" + ECHO + "1,\"delay\":\"2h\"}")
            .headers()
            .firstValue("Location")
            .orElseThrow();
    User ben = user("`submit`");

    assertThat(ben.send("POST", job + "/run", "").statusCode()).isEqualTo(404);
    assertThat(ada.send("POST", job + "/run", "").statusCode()).isEqualTo(202);
    await().atMost(PATIENCE).until(() -> ada.get(job + "/result").statusCode() == 200);

    assertThat(ben.send("POST", job + "/release", "").statusCode()).isEqualTo(404);
    assertThat(ada.send("POST", job + "/release", "").statusCode()).isEqualTo(204);

    assertThat(ben.send("DELETE", job, "").statusCode()).isEqualTo(404);
    assertThat(ada.send("DELETE", job, "").statusCode()).isEqualTo(204);
    assertThat(ada.get(job + "/result").statusCode()).isEqualTo(404);
  }

  @Test
  void listsAndSearchHaveOnlyTheJobsOfTheirClient() {
    User ben = user("`submit`");
    Work ofBen = work(ben);

    for (String list : List.of(JOBS, JOBS + "?search=secret", JOBS + "?label=a=secret")) {
      assertThat(ben.get(list).body()).contains(ofBen.job()).doesNotContain(ofAda.job());
      assertThat(ada.get(list).body()).contains(ofAda.job()).doesNotContain(ofBen.job());
    }
    assertThat(ben.get(JOBS).body()).contains(ofBen.batch()).doesNotContain(ofAda.batch());
    assertThat(ben.get(JOBS + "?parent=" + ofBen.batch()).body()).contains("\"submitter\":\"ben\"");
    assertThat(ben.seesSecret(JOBS + "?parent=" + ofAda.batch())).isFalse();
  }

  @Test
  void keyWithTheRightReadListsNoJob() {
    for (String list : List.of(JOBS, JOBS + "?search=secret", JOBS + "?parent=" + ofAda.batch())) {
      assertThat(ada.get(list).body()).contains("\"submitter\"");
      assertThat(user("`read`").get(list).body()).doesNotContain("\"submitter\"");
    }
  }

  @Test
  void streamOfAllJobsHasOnlyTheJobsOfItsClient() {
    User ben = user("`submit`");
    HttpRequest follow = ben.request("GET", JOBS + "/events", "").build();
    try (Stream<String> lines = send(follow, BodyHandlers.ofLines()).body()) {
      Iterator<String> data = lines.filter(line -> line.startsWith("data:")).iterator();
      assertThat(data.next()).isEqualTo("data: {}");

      job(ada);
      String own = job(ben);

      assertThat(data.next()).contains(own);
    }
  }

  @Test
  void otherClientGetsThePublicOutcomeAndNoMore() {
    for (String column : List.of("`read`", "Member")) {
      assertThat(user(column).get(JOBS + "/" + ofAda.job()).body())
          .contains("\"outcomeOnly\":true", "SUCCEEDED")
          .doesNotContain(SECRET, "\"ada\"");
    }
  }

  @Test
  void keyThatBothPeersHaveReadsJobsOnlyAtTheirRequester() {
    assertThat(reads(new User(nas, key("root")), ofAda)).containsOnly(false);
  }

  @Test
  void unauthenticatedClientCannotTellWhetherAJobExists() {
    String none = JobId.at(1, 2, 3).toString();
    User stranger = new User(nas, key("guess"));

    HttpResponse<String> answer = stranger.get(JOBS + "/" + ofAda.job());

    assertThat(answer.statusCode()).isEqualTo(401);
    assertThat(answer.body().replace(ofAda.job(), none))
        .isEqualTo(stranger.get(JOBS + "/" + none).body());
  }

  @Test
  void subjectReadsOnlyItsOwnJobsUnlessItIsAnAdministrator() throws JOSEException {
    String result = JOBS + "/" + job(new User(laptop, token("ada", "submit"))) + "/result";

    assertThat(new User(laptop, token("ada", "read")).seesSecret(result)).isTrue();
    assertThat(new User(laptop, token("eve", "submit")).seesSecret(result)).isFalse();
    assertThat(new User(laptop, token("eve", "admin")).seesSecret(result)).isTrue();
  }

  @Test
  void clientCannotPoseAsAnotherClient() {
    String[] forged = {"X-Client-Id", "ada"};

    assertThat(reads(new User(laptop, "", forged), ofAda)).containsOnly(false);
    assertThat(reads(new User(laptop, key("ben"), forged), ofAda)).containsOnly(false);
  }

  private static Work work(User submitter) {
    String items = "{\"type\":\"echo\",\"items\":[\"secret\"]}";
    String batch = idOf(submitter.send("POST", BATCHES + "?label=a=secret", items));
    awaitSuccess(submitter, JOBS + "/" + batch);
    return new Work(job(submitter), batch);
  }

  private static String job(User submitter) {
    String id = idOf(submitter.send("POST", JOBS, "{%s\"secret\"}".formatted(ECHO)));
    awaitSuccess(submitter, JOBS + "/" + id);
    return id;
  }

  private static void awaitSuccess(User user, String path) {
    await()
        .atMost(PATIENCE)
        .until(() -> user.get(path).body().contains("\"status\":\"SUCCEEDED\""));
  }

  private static String idOf(HttpResponse<String> answer) {
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    return JsonMapper.shared().readTree(answer.body()).path("id").asString();
  }

  private static String key(String name) {
    return name + "-0123456789abcdef";
  }

  private String token(String subject, String scope) throws JOSEException {
    SignedJWT token =
        new SignedJWT(
            new JWSHeader(JWSAlgorithm.RS256),
            new JWTClaimsSet.Builder()
                .expirationTime(Date.from(Instant.now().plus(Duration.ofHours(1))))
                .subject(subject)
                .audience("grapevine")
                .claim("scope", scope)
                .build());
    token.sign(new RSASSASigner(issuer));
    return token.serialize();
  }

  private static Path keyFile(String machine) {
    return data.resolve(machine).resolve("peer.key");
  }

  private static KeyPair identity(String machine) throws IOException, KeyFileException {
    PrivateFiles.createDirectoryOf(keyFile(machine));
    return KeyFile.loadOrCreate(keyFile(machine));
  }

  private static PeerId id(ConfigurableApplicationContext peer) {
    return peer.getBean(Peer.class).peerId();
  }

  private static boolean knows(
      ConfigurableApplicationContext peer, ConfigurableApplicationContext other) {
    return peer.getBean(PeerNames.class).find(id(other)).isPresent();
  }

  /**
   * @param keys each as name:right
   */
  private ConfigurableApplicationContext start(String name, String keys, String... more) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--server.port=0",
                "--spring.security.oauth2.resourceserver.jwt.public-key-location="
                    + data.resolve("issuer.pem").toUri(),
                "--spring.security.oauth2.resourceserver.jwt.audiences=grapevine",
                "--grapevine.jobs.drain-limit=1s",
                "--grapevine.name=" + name,
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false",
                "--grapevine.storage.url=memory",
                "--grapevine.access.key-file=" + data.resolve(name).resolve("access.key"),
                "--grapevine.identity.key-file=" + keyFile(name)));
    for (String key : keys.split(" ", -1)) {
      String[] parts = key.split(":", -1);
      arguments.add("--grapevine.access.keys.%s.key=%s".formatted(parts[0], key(parts[0])));
      arguments.add("--grapevine.access.keys.%s.right=%s".formatted(parts[0], parts[1]));
    }
    arguments.addAll(List.of(more));
    peers.add(
        new SpringApplicationBuilder(GrapevineService.class).run(arguments.toArray(String[]::new)));
    return peers.getLast();
  }

  private <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> body) {
    try {
      return http.send(request, body);
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new AssertionError(stopped);
    }
  }

  /** An HTTP client of one peer. */
  private final class User {
    private final ConfigurableApplicationContext peer;
    private final List<String> headers =
        new ArrayList<>(List.of("Content-Type", "application/json"));

    /**
     * @param key empty for none
     */
    User(ConfigurableApplicationContext peer, String key, String... more) {
      this.peer = peer;
      headers.addAll(key.isEmpty() ? List.of() : List.of("Authorization", "Bearer " + key));
      headers.addAll(List.of(more));
    }

    HttpRequest.Builder request(String method, String path, String body) {
      String port = peer.getEnvironment().getProperty("local.server.port");
      return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
          .headers(headers.toArray(String[]::new))
          .method(method, BodyPublishers.ofString(body))
          .timeout(PATIENCE);
    }

    HttpResponse<String> send(String method, String path, String body) {
      return WhoMayIT.this.send(request(method, path, body).build(), BodyHandlers.ofString());
    }

    HttpResponse<String> get(String path) {
      return send("GET", path, "");
    }

    boolean seesSecret(String path) {
      return get(path).body().contains(SECRET);
    }

    /** Whether a call is let in. Its body is invalid, so it starts no work. */
    boolean may(String method, String path) {
      int status = send(method, path, method.equals("POST") ? "{}" : "").statusCode();
      return status != 401 && status != 403;
    }

    /** Makes the call at the laptop, even if this client has its key from another peer. */
    boolean mayAtLaptop(String method, String path) {
      return new User(laptop, "", headers.stream().skip(2).toArray(String[]::new))
          .may(method, path);
    }
  }
}
