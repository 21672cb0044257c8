package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.FanOut;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.libp2p.host.Reachability;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.Membership;
import io.grapevine.service.GrapevineService;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Ports;
import io.grapevine.testing.TcpRelay;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Whole peers that share a secret behind a load balancer, and the machines that they invite. */
@Tag("slow")
class ClusterTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String TEMPORARY = "storage.url=memory";
  private static final String WORKER = "roles=worker";

  private final List<Machine> machines = new ArrayList<>();
  private final TcpRelay balancer = new TcpRelay(Duration.ZERO);
  private final String bootstrap = "network.bootstrap=/ip4/127.0.0.1/tcp/" + balancer.port();
  private final String outside = "network.outside-addresses=/dns/localhost/tcp/" + balancer.port();
  private final Path data;
  private final String secret;

  record Handlers(JobClient jobs) {
    @JobHandler("split")
    FanOut split(int number) {
      return FanOut.of(List.of(jobs.job("double", number)));
    }

    @JobHandler("double")
    int twice(int number) {
      return 2 * number;
    }

    @JobHandler("negate")
    int negate(int number) {
      return -number;
    }
  }

  ClusterTest(@TempDir Path data) throws IOException {
    this.data = data;
    secret = "network.secret-file=" + data.resolve("secret");
  }

  @AfterEach
  void stop() throws IOException {
    machines.reversed().forEach(Machine::close);
    balancer.close();
  }

  @Test
  void applicationWithTheSecretStartsFirstAndSplitsTheJobsOfAnInvitedMember() throws Exception {
    application("pod", secret, WORKER, bootstrap);
    Machine requester = service("requester", secret, TEMPORARY, outside);
    balancer.connectTo(requester.port);
    assertThat(requester.run("split", 21)).isEqualTo("[42]");

    Machine member = service("member", TEMPORARY, requester.invite("{\"member\":true}"));

    assertThat(member.run("split", 4)).isEqualTo("[8]");
    assertThat(member.post("network/invitations", "{\"member\":true}").toString())
        .contains("Run the command on one of the deployment's own peers.");
  }

  @Test
  void invitedWorkersThatReachOneRequesterServeAllAndSurviveItsReplacement() throws Exception {
    String store = "storage.url=" + TestPostgres.freshUrl();
    Machine front = application("front", secret, store, hidden(), "roles=requester");
    balancer.connectTo(front.port);
    Machine back = service("back", secret, store, hidden(), outside, bootstrap);
    Machine single =
        application("single", WORKER, hidden(), back.invite("{\"types\":[\"double\"]}"));
    Machine pooled =
        application(
            "pooled", WORKER, hidden(), back.invite("{\"types\":[\"negate\"],\"pool\":\"gpus\"}"));
    // The front may claim the back's jobs from their store, but this one needs it as a relay.
    Machine apart = application("apart", secret, hidden(), bootstrap, "roles=requester");
    assertBothTypesRunAt(back, front, apart);
    assertThat(apart.peer().ownHost().orElseThrow().reachability())
        .extractingByKeys(single.id(), pooled.id())
        .allMatch(it -> it != null && it.kind() == Reachability.Kind.RELAYED);

    front.close();
    Machine next = application("front", secret, store, hidden(), "roles=requester");
    balancer.connectTo(next.port);

    assertBothTypesRunAt(back, next, apart);
    back.membership().remove(single.id());
    back.membership().remove(back.membership().pools().iterator().next());
    for (Machine removed : List.of(single, pooled)) {
      await()
          .atMost(PATIENCE)
          .until(() -> removed.peer().coordination().network().connections().isEmpty());
    }
  }

  /** An address at which no peer answers, as that of a pod does not from outside. */
  private static String hidden() {
    return "network.announce=/ip4/127.0.0.1/tcp/" + Ports.reserve();
  }

  private static void assertBothTypesRunAt(Machine... requesters) throws Exception {
    for (Machine requester : requesters) {
      assertThat(requester.run("double", 2)).isEqualTo("4");
      assertThat(requester.run("negate", 2)).isEqualTo("-2");
    }
  }

  @Test
  void replacedPodCausesNoLastingWarningAtTheRequesterOrAnInvitedWorker() throws Exception {
    Machine requester = service("requester", secret, TEMPORARY, outside);
    balancer.connectTo(requester.port);
    Machine box = service("box", TEMPORARY, WORKER, requester.invite("{\"types\":[\"echo\"]}"));
    try (Machine former = application("pod", secret, WORKER, bootstrap)) {
      awaitNamed(former, requester, box);
    }
    awaitNamed(application("pod", secret, WORKER, bootstrap), requester, box);

    for (Machine machine : List.of(requester, box)) {
      // The former pod counts as a namesake until its last announcement has expired.
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() -> assertNetworkIsHealthy(machine));
      assertThat(machine.members())
          .map(it -> it.path("name").asString() + " " + it.path("administrator"))
          .containsOnly("requester true", "pod true", "box false");
    }
  }

  private static void assertNetworkIsHealthy(Machine machine) throws Exception {
    assertThat(machine.get("doctor").path("findings").valueStream())
        .filteredOn(
            it ->
                it.path("subject")
                    .asString()
                    .matches("network|machine names|bootstrap|port|peer .*"))
        .isNotEmpty()
        .allMatch(it -> it.path("severity").asString().equals("OK"));
  }

  private static void awaitNamed(Machine pod, Machine... observers) {
    String id = pod.id().toString();
    for (Machine observer : observers) {
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  observer
                      .members()
                      .anyMatch(
                          it -> it.path("peerId").asString().equals(id) && it.hasNonNull("name")));
    }
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void newSecretWarnsOfItsEmptyListAndLeavesTheFormerOneIntact(CapturedOutput log)
      throws Exception {
    String store = "storage.url=" + TestPostgres.freshUrl();
    try (Machine first = application("a", secret, store, outside)) {
      first.membership().invite(Rights.parse("gpus,double"));
    }

    try (Machine other = application("a", secret + "-new", store)) {
      assertThat(other.membership().pools()).isEmpty();
      assertThat(log).contains("under another network secret (1 in all)");
    }
    assertThat(application("a", secret, store).membership().pools()).hasSize(1);
    assertThat(log).containsOnlyOnce("under another network secret");
  }

  @Test
  void shortSecretStopsTheStartAndIsNotShown() throws IOException {
    Files.writeString(data.resolve("secret"), "hush".repeat(7) + "123\n");

    assertThatThrownBy(() -> application("a", secret))
        .hasMessageContainingAll("secret-file", "at least 32")
        .hasMessageNotContaining("hush");
  }

  private Machine service(String name, String... further) {
    int port = Ports.reserve();
    Stream<String> own =
        Stream.of(
            "server.port=0",
            "grapevine.access.open=true",
            "grapevine.access.key-file=" + data.resolve(port + "/access.key"));
    String[] arguments =
        Stream.concat(own, settings(name, port, further)).map("--"::concat).toArray(String[]::new);
    machines.add(new Machine(SpringApplication.run(GrapevineService.class, arguments), port));
    return machines.getLast();
  }

  private Machine application(String name, String... further) {
    int port = Ports.reserve();
    var context = new AnnotationConfigApplicationContext();
    TestPropertyValues.of(settings(name, port, further)).applyTo(context);
    context.register(Handlers.class, PeerAutoConfiguration.class);
    context.refresh();
    machines.add(new Machine(context, port));
    return machines.getLast();
  }

  /** Each start has a new folder and so a new identity, as a pod has. */
  private Stream<String> settings(String name, int port, String... further) {
    Stream<String> usual =
        Stream.of(
            "name=" + name,
            "identity.key-file=" + data.resolve(port + "/peer.key"),
            "jobs.drain-limit=100ms",
            "network.listen=/ip4/127.0.0.1/tcp/" + port,
            "network.mdns=false");
    return Stream.concat(usual, Stream.of(further)).map("grapevine."::concat);
  }

  private record Machine(ConfigurableApplicationContext context, int port)
      implements AutoCloseable {
    Peer peer() {
      return context.getBean(Peer.class);
    }

    PeerId id() {
      return peer().peerId();
    }

    Membership membership() {
      return context.getBean(Membership.class);
    }

    /** Returns the result of a job as JSON. */
    String run(String type, int payload) throws Exception {
      JobClient jobs = context.getBeanProvider(JobClient.class).getIfAvailable();
      if (jobs == null) {
        JsonNode job = post("jobs", "{\"type\":\"%s\",\"payload\":%s}".formatted(type, payload));
        return get("jobs/" + job.path("id").asString() + "/result").toString();
      }
      return jobs.await(jobs.submit(type, payload), PATIENCE).as(JsonNode.class).toString();
    }

    /** Returns the setting with which the invited machine joins. */
    String invite(String rights) throws Exception {
      JsonNode invitation = post("network/invitations", rights);
      assertThat(invitation.path("warning").isNull()).as("%s", invitation).isTrue();
      return "network.invitation=" + invitation.path("line").asString();
    }

    Stream<JsonNode> members() throws Exception {
      return get("network/members").path("items").valueStream();
    }

    JsonNode get(String path) throws Exception {
      return send(path, HttpRequest.newBuilder());
    }

    JsonNode post(String path, String json) throws Exception {
      return send(
          path,
          HttpRequest.newBuilder()
              .headers("Content-Type", "application/json", "Prefer", "wait=60")
              .POST(BodyPublishers.ofString(json)));
    }

    private JsonNode send(String path, HttpRequest.Builder request) throws Exception {
      String httpPort = context.getEnvironment().getProperty("local.server.port");
      request.uri(URI.create("http://127.0.0.1:" + httpPort + "/api/v1/" + path));
      try (HttpClient http = HttpClient.newHttpClient()) {
        return JsonMapper.shared()
            .readTree(http.send(request.build(), BodyHandlers.ofString()).body());
      }
    }

    @Override
    public void close() {
      context.close();
    }
  }
}
