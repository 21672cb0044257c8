package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.service.GrapevineService;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Bulk submissions over HTTP, with one real peer. Bodies have single quotes for double ones. */
@Tag("slow")
class BulkTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String ECHO = "{'type':'echo','payload':1}";
  private static final String LATER = "{'type':'echo','payload':1,'delay':'2h'}";
  private static final ContractSchemas SCHEMAS = new ContractSchemas(Contract.json("/").toString());
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private static ConfigurableApplicationContext peer;

  /** Tests of the limits have clients of their own, so that they use up nothing of the others. */
  @BeforeAll
  static void start(@TempDir Path data) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--server.port=0",
                "--grapevine.access.key-file=" + data.resolve("access.key"),
                "--grapevine.identity.key-file=" + data.resolve("peer.key"),
                "--grapevine.storage.url=jdbc:sqlite:" + data.resolve("store.db"),
                "--grapevine.jobs.max-client-waiting=1000",
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false"));
    for (String client : List.of("ada", "bob", "wrong", "full", "greedy")) {
      arguments.add("--grapevine.access.keys.%s.key=%s".formatted(client, key(client)));
      arguments.add("--grapevine.access.keys.%s.right=submit".formatted(client));
    }
    peer = SpringApplication.run(GrapevineService.class, arguments.toArray(String[]::new));
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  @Test
  void answerHasTheJobsInTheirOrderAndEachRuns() {
    List<String> jobs =
        IntStream.range(0, 20).mapToObj("{'type':'echo','payload':%d}"::formatted).toList();

    JsonNode answer = expect(202, post("ada", "jobs/bulk", bulk(jobs)));

    assertThat(SCHEMAS.errors("Bulk", answer.toString())).isEmpty();
    assertThat(ids(answer))
        .map(id -> result(id).asInt())
        .isEqualTo(IntStream.range(0, 20).boxed().toList());
  }

  @Test
  void finishedJobsAreShownOnlyToTheirClientAndUnfinishedOnesAreLeftOut() {
    List<String> ids = ids(expect(202, post("ada", "jobs/bulk", bulk(List.of(ECHO, LATER)))));
    var _ = result(ids.getFirst());
    String unknown = UUID.randomUUID().toString();
    String body = "{'ids':['%s','%s','%s']}".formatted(ids.getFirst(), ids.getLast(), unknown);

    JsonNode own = expect(200, post("ada", "jobs/finished", body));
    JsonNode foreign = expect(200, post("bob", "jobs/finished", body));

    assertThat(SCHEMAS.errors("FinishedJobs", own.toString())).isEmpty();
    assertThat(ids(own)).containsExactly(ids.getFirst());
    assertThat(own.path("missing")).map(JsonNode::asString).containsExactly(unknown);
    assertThat(ids(foreign)).isEmpty();
    assertThat(foreign.path("missing"))
        .map(JsonNode::asString)
        .containsExactly(ids.getFirst(), ids.getLast(), unknown);
    expect(400, post("ada", "jobs/finished", "{'ids':['seven']}"));
    expect(400, post("ada", "jobs/finished", "{'ids':[null]}"));
    assertThat(ids(expect(200, post("ada", "jobs/finished", "{'ids':[]}")))).isEmpty();
  }

  @Test
  void resultsComeInTheOrderAskedAndOnlyPlainOnesAreBrief() {
    String large = "{'type':'echo','payload':'%s'}".formatted("x".repeat(70_000));
    List<String> jobs = List.of(ECHO, "{'type':'echo','payload':null}", large, LATER, LATER);
    List<String> ids = ids(expect(202, post("ada", "jobs/bulk", bulk(jobs))));
    ids.subList(0, 3).forEach(BulkTest::result);
    expect(202, post("ada", "jobs/" + ids.get(3) + "/cancel", ""));
    String unknown = UUID.randomUUID().toString();
    List<String> asked = List.of(ids.get(3), unknown, ids.get(2), ids.get(1), ids.get(0));

    JsonNode answer =
        expect(
            200,
            post(
                "ada",
                "jobs/results",
                idList(Stream.of(ids.subList(4, 5), asked, asked).flatMap(List::stream).toList())));

    assertThat(SCHEMAS.errors("JobResults", answer.toString())).isEmpty();
    assertThat(ids(answer)).isEqualTo(asked);
    assertThat(answer.path("items"))
        .map(it -> String.join(" ", it.propertyNames()))
        .containsExactly("id job", "id", "id job", "id result", "id result");
    assertThat(answer.at("/items/0/job/failure/code").asString()).isEqualTo("CANCELLED");
    assertThat(answer.at("/items/4/result").asInt()).isEqualTo(1);
  }

  @Test
  void resultsEndTheirPageBySize() {
    String job = "{'type':'echo','payload':'%s'}".formatted("x".repeat(60_000));
    List<String> ids = ids(expect(202, post("ada", "jobs/bulk", copies(20, job))));
    ids.forEach(BulkTest::result);

    JsonNode first = expect(200, post("ada", "jobs/results", idList(ids)));
    JsonNode rest = expect(200, post("ada", "jobs/results", idList(ids.subList(18, 20))));

    assertThat(Stream.of(first, rest))
        .map(BulkTest::ids)
        .containsExactly(ids.subList(0, 18), ids.subList(18, 20));
    assertThat(Stream.of(first, rest))
        .map(it -> it.path("more").asBoolean())
        .containsExactly(true, false);
  }

  @Test
  void resultsWaitUntilAnyListedJobHasFinished() {
    String soon = "{'type':'echo','payload':1,'delay':'1s'}";
    List<String> ids = ids(expect(202, post("ada", "jobs/bulk", bulk(List.of(LATER, soon)))));

    var call = send(to("ada", "jobs/results").header("Prefer", "wait=25").POST(json(idList(ids))));

    assertThat(ids(expect(200, call))).containsExactly(ids.getLast());
  }

  @Test
  void jobsOfAnotherClientAreNeitherShownNorReleased() {
    List<String> ids = ids(expect(202, post("ada", "jobs/bulk", bulk(List.of(ECHO, LATER)))));
    var _ = result(ids.getFirst());

    JsonNode shown = expect(200, post("bob", "jobs/results", idList(ids)));
    JsonNode foreign = expect(200, post("bob", "jobs/bulk-release", idList(ids)));

    assertThat(shown.path("items")).hasSize(2).allMatch(it -> it.size() == 1);
    assertThat(foreign.findValuesAsString("detail"))
        .hasSize(2)
        .allMatch(it -> it.contains("does not have"));
    assertThat(isReleased(ids.getFirst())).isFalse();
  }

  @Test
  void releaseByIdSkipsUnfinishedJobs() {
    List<String> ids = ids(expect(202, post("ada", "jobs/bulk", bulk(List.of(ECHO, LATER)))));
    var _ = result(ids.getFirst());

    JsonNode answer = expect(200, post("ada", "jobs/bulk-release", idList(ids)));

    assertThat(SCHEMAS.errors("ReleasedJobs", answer.toString())).isEmpty();
    assertThat(answer.findValuesAsString("id")).containsExactly(ids.getLast());
    assertThat(ids).map(BulkTest::isReleased).containsExactly(true, false);
  }

  @Test
  void jobsMayDifferInEverything() {
    String earlier = expect(202, post("ada", "jobs", ECHO)).path("id").asString();
    String large = "x".repeat(300_000);
    List<String> jobs =
        List.of(
            "{'type':'unserved','payload':{},'priority':'HIGH','labels':{'a':'b'},'timeout':'1h'}",
            LATER,
            "{'type':'echo','payload':2,'after':['%s'],'concurrencyKey':'k'}".formatted(earlier),
            "{'type':'echo','payload':'%s','delivery':'AT_MOST_ONCE'}".formatted(large));

    JsonNode answer = expect(202, post("ada", "jobs/bulk", bulk(jobs)));

    List<String> ids = ids(answer);
    assertThat(answer.findValuesAsString("type"))
        .containsExactly("unserved", "echo", "echo", "echo");
    assertThat(answer.findValuesAsString("status"))
        .containsExactly("QUEUED", "SCHEDULED", "SCHEDULED", "QUEUED");
    JsonNode first = get("ada", "jobs/" + ids.getFirst());
    assertThat(Stream.of("/priority", "/labels/a", "/timeout"))
        .map(pointer -> first.at(pointer).asString())
        .containsExactly("HIGH", "b", "PT1H");
    assertThat(result(ids.get(2)).asInt()).isEqualTo(2);
    assertThat(large.equals(result(ids.get(3)).asString())).isTrue();
    assertThat(get("ada", "jobs/" + ids.get(1)).path("status").asString()).isEqualTo("SCHEDULED");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          {'payload':1}                                                               | /jobs/1/type
          {'type':'echo','payload':1,'timeout':'soon'}                                | /jobs/1/timeout
          {'type':'echo','payload':1,'maxAttempts':26}                                | /jobs/1/maxAttempts
          {'type':'echo','payload':1,'when':1}                                        | /jobs/1/when
          {'type':'echo','payload':{'delay':1}}                                       | /jobs/1/payload/delay
          {'type':'echo','payload':1,'after':['00000000-0000-7000-8000-000000000007']} | /jobs/1/after
          {'type':'echo','type':'echo','payload':1}                                   | /jobs/1
          7                                                                           | /jobs/1
          null                                                                        | /jobs/1
          []                                                                          | /jobs/1
          """)
  void wrongJobIsNamedByItsIndexAndNoneIsStored(String job, String pointer) {
    JsonNode problem = expect(400, post("wrong", "jobs/bulk", bulk(List.of(ECHO, job, ECHO))));

    assertThat(problem.findValuesAsString("pointer"))
        .as(problem.toString())
        .containsExactly(pointer);
    assertThat(ids(get("wrong", "jobs"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[]",
        "{}",
        "{'jobs':{}}",
        "{'jobs':[{'type':}]}",
        "{'jobs':[" + ECHO + "],'x':1}"
      })
  void bodyThatIsNoListOfJobsIsRefused(String body) {
    expect(400, post("wrong", "jobs/bulk", body));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_001})
  void callHasOneToAThousandJobs(int count) {
    JsonNode problem = expect(400, post("wrong", "jobs/bulk", copies(count, ECHO)));

    assertThat(problem.findValuesAsString("pointer")).containsExactly("/jobs");
    assertThat(ids(get("wrong", "jobs"))).isEmpty();
  }

  @Test
  void duplicatesAreMarkedByUniqueKeyAndByIdempotencyKey() {
    String body =
        copies(2, "{\"type\":\"echo\",\"payload\":1,\"delay\":\"1h\",\"uniqueKey\":\"u\"}");
    assertThat(expect(202, keyed("ada", "jobs/bulk", body, "k")).path("items").values())
        .map(item -> item.has("duplicate"))
        .containsExactly(false, true);
    assertThat(expect(202, keyed("ada", "jobs/bulk", body, "k")).findValuesAsString("duplicate"))
        .containsExactly("true", "true");
    assertThat(expect(202, keyed("ada", "jobs", ECHO, "single")).has("duplicate")).isFalse();
    assertThat(expect(202, keyed("ada", "jobs", ECHO, "single")).has("duplicate")).isTrue();
  }

  @Test
  void idempotencyKeyCoversTheWholeCall() {
    String body = bulk(List.of(ECHO, LATER, ECHO));
    List<String> ids = ids(expect(202, keyed("ada", "jobs/bulk", body, "whole")));

    assertThat(ids(expect(202, keyed("ada", "jobs/bulk", body, "whole"))))
        .isEqualTo(ids)
        .doesNotHaveDuplicates();
    expect(409, keyed("ada", "jobs/bulk", bulk(List.of(ECHO, LATER, LATER)), "whole"));
    expect(409, keyed("ada", "jobs/bulk", bulk(List.of(ECHO, LATER)), "whole"));
    assertThat(ids(expect(202, keyed("bob", "jobs/bulk", body, "whole"))))
        .doesNotContainAnyElementsOf(ids);
  }

  @Test
  void concurrentCallsWithOneKeyStoreTheJobsOnce() {
    String body = copies(10, "{'type':'echo','payload':1,'labels':{'test':'race'}}");

    var calls = Stream.generate(() -> keyed("ada", "jobs/bulk", body, "race")).limit(8).toList();

    List<String> ids = ids(expect(202, calls.getFirst()));
    assertThat(calls).map(call -> ids(expect(202, call))).containsOnly(ids);
    assertThat(ids(get("ada", "jobs?label=test=race"))).containsExactlyInAnyOrderElementsOf(ids);
  }

  @Test
  void keyOfASingleJobConflictsWithABulkOfThatJob() {
    expect(202, keyed("ada", "jobs", ECHO, "single first"));
    expect(409, keyed("ada", "jobs/bulk", copies(1, ECHO), "single first"));

    expect(202, keyed("ada", "jobs/bulk", copies(1, ECHO), "bulk first"));
    expect(409, keyed("ada", "jobs", ECHO, "bulk first"));
  }

  @Test
  void thousandJobsFillAQuotaOfAThousandAndCanStillBeRepeated() {
    List<String> ids = ids(expect(202, keyed("full", "jobs/bulk", copies(1_000, LATER), "all")));

    assertThat(ids).hasSize(1_000).isSorted();
    expect(429, post("full", "jobs/bulk", copies(1, LATER)));
    assertThat(ids(expect(202, keyed("full", "jobs/bulk", copies(1_000, LATER), "all"))))
        .isEqualTo(ids);
  }

  @Test
  void callThatWouldExceedTheQuotaStoresNothing() {
    expect(202, post("greedy", "jobs", LATER));

    expect(429, post("greedy", "jobs/bulk", copies(1_000, LATER)));

    assertThat(ids(get("greedy", "jobs"))).hasSize(1);
  }

  private static String bulk(List<String> jobs) {
    return "{'jobs':[" + String.join(",", jobs) + "]}";
  }

  private static String idList(List<String> ids) {
    return "{'ids':['" + String.join("','", ids) + "']}";
  }

  /** Reads the store, because the API does not show whether a job is released. */
  private static boolean isReleased(String id) {
    String url = peer.getEnvironment().getRequiredProperty("grapevine.storage.url");
    return JdbcClient.create(new DriverManagerDataSource(url))
        .sql("SELECT released IS NOT NULL FROM jobs WHERE id = unhex(?, '-')")
        .param(id)
        .query(Boolean.class)
        .single();
  }

  private static String copies(int count, String job) {
    return bulk(Collections.nCopies(count, job));
  }

  private static List<String> ids(JsonNode page) {
    return page.path("items").valueStream().map(item -> item.path("id").asString()).toList();
  }

  private static JsonNode result(String id) {
    await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .until(() -> get("ada", "jobs/" + id).path("status").asString(), "SUCCEEDED"::equals);
    return get("ada", "jobs/" + id + "/result");
  }

  private static JsonNode expect(int status, CompletableFuture<HttpResponse<String>> call) {
    HttpResponse<String> answer = call.join();
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(status);
    return JsonMapper.shared().readTree(answer.body());
  }

  private static JsonNode get(String client, String path) {
    return expect(200, send(to(client, path)));
  }

  private static CompletableFuture<HttpResponse<String>> post(
      String client, String path, String body) {
    return send(to(client, path).POST(json(body)));
  }

  private static CompletableFuture<HttpResponse<String>> keyed(
      String client, String path, String body, String key) {
    return send(to(client, path).header("Idempotency-Key", key).POST(json(body)));
  }

  private static HttpRequest.BodyPublisher json(String body) {
    return BodyPublishers.ofString(body.replace('\'', '"'));
  }

  private static CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder request) {
    return HTTP.sendAsync(request.build(), BodyHandlers.ofString());
  }

  private static HttpRequest.Builder to(String client, String path) {
    String port = peer.getEnvironment().getProperty("local.server.port");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
        .headers("Authorization", "Bearer " + key(client), "Content-Type", "application/json")
        .timeout(PATIENCE);
  }

  private static String key(String client) {
    return client + "-0123456789abcdef";
  }
}
