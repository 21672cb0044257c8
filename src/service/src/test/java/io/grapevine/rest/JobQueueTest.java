package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleService;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobSamples;
import io.grapevine.work.WorkResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Delays, keys, predecessors, retries and schedules over HTTP, with one real peer. */
@Tag("slow")
class JobQueueTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final String ADA = "ada-0123456789abcdef";
  private static final String BOB = "bob-0123456789abcdef";
  private static final String ADMIN = "admin-0123456789abcdef";
  private static final String FAILS = "{'failure':'permanent'}";
  private static final String YEARLY = "{'cron':'0 3 1 1 *','job':{'type':'echo','payload':1}}";
  private static final JsonNode CONTRACT = Contract.json("/");
  private static final ContractSchemas SCHEMAS = new ContractSchemas(CONTRACT.toString());
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private static HttpServer limited;
  private static ConfigurableApplicationContext peer;

  @BeforeAll
  static void start(@TempDir Path data) throws IOException {
    limited = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    limited.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("Retry-After", "7200");
            exchange.sendResponseHeaders(429, -1);
          }
        });
    limited.start();
    peer = startPeer(data);
  }

  private static ConfigurableApplicationContext startPeer(Path data) {
    return SpringApplication.run(
        GrapevineService.class,
        "--server.port=0",
        "--grapevine.access.keys.ada.key=" + ADA,
        "--grapevine.access.keys.ada.right=submit",
        "--grapevine.access.keys.bob.key=" + BOB,
        "--grapevine.access.keys.bob.right=submit",
        "--grapevine.access.keys.operator.key=" + ADMIN,
        "--grapevine.access.keys.operator.right=admin",
        "--grapevine.access.key-file=" + data.resolve("access.key"),
        "--grapevine.identity.key-file=" + data.resolve("peer.key"),
        "--grapevine.http.endpoints.limited=http://127.0.0.1:" + limited.getAddress().getPort(),
        "--grapevine.callbacks.allowed-networks=127.0.0.1/32",
        "--grapevine.storage.url=memory",
        "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
        "--grapevine.network.mdns=false");
  }

  @AfterAll
  static void stop() {
    peer.close();
    limited.stop(0);
  }

  @Test
  void delayedJobStartsNoEarlierThanItsTime() {
    JsonNode done = awaitStatus(echo("1", "'delay':'1s'"), "SUCCEEDED");

    assertThat(text(done, "/delay")).isEqualTo("PT1S");
    assertThat(time(done, "/runAt")).isAfter(time(done, "/submittedAt"));
    assertThat(time(done, "/attempts/0/awardedAt")).isAfterOrEqualTo(time(done, "/runAt"));
    assertThat(eventKinds(text(done, "/id"))).startsWith("SUBMITTED", "RELEASED");
  }

  @Test
  void scheduledJobIsListedWithItsReasonAndCanBeCancelled() {
    String id = echo("1", "'delay':'2h','labels':{'test':'listed'}");

    JsonNode listed = get("jobs?status=SCHEDULED,QUEUED&label=test=listed", "JobPage");
    assertThat(text(listed, "/items/0/status")).isEqualTo("SCHEDULED");
    assertThat(text(listed, "/items/0/waitsFor")).startsWith("Scheduled for");
    cancel(id);
    awaitStatus(id, "CANCELLED");
  }

  @Test
  @Timeout(30)
  void streamOfAllJobsHasAScheduledJob() throws Exception {
    HttpRequest follow = to(ADA, "jobs/events?status=SCHEDULED,FAILED&label=test=stream").build();
    try (Stream<String> lines = HTTP.send(follow, BodyHandlers.ofLines()).body()) {
      String id = echo("1", "'delay':'2h','labels':{'test':'stream'}");

      assertThat(lines.filter(line -> line.contains(id)).findFirst().orElseThrow())
          .contains("SCHEDULED");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"status=SUCCEEDED", "type=echo", "label=test=followed", "worker=SELF"})
  @Timeout(30)
  void streamOfAllJobsObeysTheFilter(String filter) throws Exception {
    HttpRequest follow = to(ADA, "jobs/events?" + filter.replace("SELF", self())).build();
    try (Stream<String> lines = HTTP.send(follow, BodyHandlers.ofLines()).body()) {
      String other = unserved("'labels':{'test':'ignored'}");
      String wanted = echo("1", "'labels':{'test':'followed'}");

      assertThat(lines.filter(line -> line.contains(other) || line.contains(wanted)).findFirst())
          .hasValueSatisfying(first -> assertThat(first).contains(wanted));
    }
  }

  @Test
  void backoffShowsTheNextAttempt() {
    String id = echo("{'failFirst':1}", "'backoff':{'initial':'1h'}");

    JsonNode job = awaitStatus(id, "SCHEDULED");
    assertThat(time(job, "/nextAttemptAt"))
        .isAfterOrEqualTo(time(job, "/submittedAt").plus(Duration.ofHours(1)));
    assertThat(text(job, "/backoff/max")).isEqualTo("PT6H");
    assertThat(eventKinds(id)).endsWith("DEFERRED");
  }

  @Test
  void backoffStopsDoublingAtItsMaximum() {
    String id = echo("{'failFirst':2}", "'backoff':{'initial':'1h','max':'80m'}");
    awaitStatus(id, "SCHEDULED");

    call(ADA, "POST", "jobs/" + id + "/run", "", 202);

    await().atMost(PATIENCE).until(() -> get("jobs/" + id, "Job").path("attempts").size() == 2);
    JsonNode job = awaitStatus(id, "SCHEDULED");
    assertThat(Duration.between(time(job, "/submittedAt"), time(job, "/nextAttemptAt")))
        .isBetween(Duration.ofMinutes(80), Duration.ofMinutes(90));
  }

  @Test
  void concurrencyKeyHoldsBackOnlyItsOwnJobs() {
    String first = echo("{'failure':'hang'}", "'concurrencyKey':'a'");
    String second = echo("2", "'concurrencyKey':'a'");
    awaitStatus(first, "RUNNING");
    awaitStatus(echo("3", "'concurrencyKey':'b'"), "SUCCEEDED");

    awaitReason(second, "concurrency key `a`");
    cancel(first);
    awaitStatus(second, "SUCCEEDED");
  }

  @Test
  void successorFollowsASuccessAndIsCancelledOtherwise() {
    JsonNode batch = call(ADA, "POST", "batches?type=echo&delay=1s", "{'items':[1,2]}", 202);
    String later = echo("1", "'delay':'2h'");
    String ofLater = echo("2", "'after':['%s']".formatted(later));

    awaitStatus(echo("3", "'after':['%s']".formatted(text(batch, "/id"))), "SUCCEEDED");
    assertThat(text(get("jobs/" + text(batch, "/id"), "Job"), "/status")).isEqualTo("SUCCEEDED");
    awaitReason(ofLater, later);
    cancel(later);
    assertThat(text(awaitStatus(ofLater, "CANCELLED"), "/failure/detail")).contains(later);
  }

  @Test
  void predecessorOfAnotherClientIsRefused() {
    String job = "{'type':'echo','payload':1,'after':['%s']}".formatted(echo("1", "'delay':'2h'"));

    assertThat(text(call(BOB, "POST", "jobs", job, 400), "/errors/0/pointer")).isEqualTo("/after");
  }

  @Test
  void retryMakesOneNewJobHoweverOftenItIsCalled() {
    String dead = echo(FAILS, "'labels':{'test':'one'}");
    awaitStatus(dead, "FAILED");

    JsonNode retry = call(ADA, "POST", "jobs/" + dead + "/retry", "", 202);

    assertThat(text(retry, "/retryOf")).isEqualTo(dead);
    assertThat(text(retry, "/labels/test")).isEqualTo("one");
    assertThat(text(get("jobs/" + dead, "Job"), "/retriedBy")).isEqualTo(text(retry, "/id"));
    assertThat(call(ADA, "POST", "jobs/" + dead + "/retry", "", 202).path("id"))
        .isEqualTo(retry.path("id"));
    assertThat(values(get("jobs?label=test=one&retried=true", "JobPage"), "id"))
        .containsExactly(dead);
    call(BOB, "POST", "jobs/" + dead + "/retry", "", 404);
  }

  @Test
  void retryIsRefusedForAnUnfinishedJobAndForAChild() {
    for (String id :
        List.of(
            echo("1", "'delay':'2h'"),
            listed("status=FAILED&parent=" + failedBatch()).getFirst())) {
      assertThat(text(call(ADA, "POST", "jobs/" + id + "/retry", "", 409), "/type"))
          .isEqualTo("/problems/not-retried");
    }
  }

  @Test
  void batchIsListedCancelledAndRetriedByAFilterButItsCancelledRetryIsDeletedOnlyById() {
    String filter = "label=test=bulk-batch";
    String batch =
        text(call(ADA, "POST", "batches?type=no-worker&" + filter, "{'items':[1,2]}", 202), "/id");
    awaitStatus(batch, "RUNNING");
    assertThat(listed(filter)).containsExactly(batch);

    call(ADA, "POST", "jobs/cancel?" + filter, "", 202);
    awaitStatus(batch, "CANCELLED");
    String retry =
        text(call(ADA, "POST", "jobs/retry?status=CANCELLED&" + filter, "", 202), "/items/0/id");
    assertThat(text(awaitStatus(retry, "RUNNING"), "/retryOf")).isEqualTo(batch);
    cancel(retry);
    awaitStatus(retry, "CANCELLED");

    JsonNode answer = call(ADA, "POST", "jobs/delete?status=CANCELLED&" + filter, "", 200);
    assertThat(answer.path("items")).isEmpty();
    assertThat(answer.path("skipped"))
        .hasSize(2)
        .allMatch(it -> text(it, "/detail").contains(retry));
    call(ADA, "DELETE", "jobs/" + retry, "", 204);
    assertThat(listed(filter)).isEmpty();
  }

  @Test
  void retryOfABatchReusesItsSuccessesAndTakesNewOptionsButNotItsSuccessor() {
    String batch = failedBatch();
    String successor = echo("1", "'after':['%s']".formatted(batch));
    assertThat(text(awaitStatus(successor, "CANCELLED"), "/error"))
        .isEqualTo(text(get("jobs/" + batch, "Job"), "/error"));

    String retry =
        text(call(ADA, "POST", "jobs/" + batch + "/retry?maxAttempts=7", "", 202), "/id");

    assertThat(text(awaitStatus(retry, "FAILED"), "/children/succeeded")).isEqualTo("1");
    assertThat(listed("status=SUCCEEDED&parent=" + retry))
        .hasSize(1)
        .isEqualTo(listed("status=SUCCEEDED&parent=" + batch));
    assertThat(
            text(
                get("jobs/" + listed("status=FAILED&parent=" + retry).getFirst(), "Job"),
                "/maxAttempts"))
        .isEqualTo("7");
    assertThat(values(call(BOB, "GET", "jobs?parent=" + retry, "", 200), "id")).isEmpty();
    assertThat(text(get("jobs/" + successor, "Job"), "/retriedBy")).isEmpty();
  }

  static Stream<String> optionsOfTheContract() {
    return CONTRACT.at("/components/schemas/JobSubmission/properties").propertyNames().stream()
        .filter(name -> !name.equals("type") && !name.equals("payload"));
  }

  /** No worker does the type, so these jobs are read from the store. */
  @ParameterizedTest
  @MethodSource("optionsOfTheContract")
  void optionSurvivesTheStoreTheQueryARetryAndASchedule(String option) {
    String earlier = text(call(ADA, "POST", "jobs", "{'type':'none','payload':1}", 202), "/id");
    JsonNode value = sampleOf(option, earlier);
    ObjectNode job =
        JsonMapper.shared()
            .createObjectNode()
            .put("type", "none")
            .putNull("payload")
            .put("concurrencyKey", option)
            .set(option, value);

    String id = text(call(ADA, "POST", "jobs", job.toString(), 202), "/id");
    assertThat(get("jobs/" + id, "Job").path(option)).isEqualTo(value);

    cancel(id);
    awaitStatus(id, "CANCELLED");
    String retry = text(call(ADA, "POST", "jobs/" + id + "/retry", "", 202), "/id");
    // A delay has become a time, and a unique key is only about the first submission.
    assertThat(get("jobs/" + retry, "Job").path(option))
        .isEqualTo(Set.of("delay", "uniqueKey").contains(option) ? job.nullNode() : value);
    cancel(retry);

    if (!option.equals("payloadFrom")) {
      String query =
          parameterOf(option, value)
              + (option.equals("concurrencyLimit") ? "&concurrencyKey=k" : "");
      String raw = text(call(ADA, "POST", "queues/none/jobs?" + query, "1", 202), "/id");
      assertThat(get("jobs/" + raw, "Job").path(option)).isEqualTo(value);
      cancel(raw);
    }
    cancel(earlier);
    assertScheduleKeepsOrRefuses(option, job);
  }

  @ParameterizedTest
  @ValueSource(strings = {"timeout", "attemptTimeout", "maxAttempts", "backoff"})
  void retryTakesTheOptionFromItsQuery(String option) {
    String dead = cancelled(unserved("'labels':{}"));
    JsonNode value = sampleOf(option, dead);

    JsonNode retry =
        call(ADA, "POST", "jobs/" + dead + "/retry?" + parameterOf(option, value), "", 202);

    assertThat(get("jobs/" + text(retry, "/id"), "Job").path(option)).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource({
    "runAt, Scheduled for",
    "delay, Scheduled for",
    "after, EARLIER",
    "afterAny, EARLIER"
  })
  void batchIsHeldBackByTheOption(String option, String reason) {
    String earlier = unserved("'labels':{}");

    String batch = batch("type=echo&" + parameterOf(option, sampleOf(option, earlier)));

    awaitReason(batch, reason.replace("EARLIER", earlier));
  }

  @Test
  void batchWaitsForItsConcurrencyKeyOnlyAtTheLimit() {
    String query = "type=none&concurrencyKey=batches&concurrencyLimit=2";
    awaitStatus(batch(query), "RUNNING");
    awaitStatus(batch(query), "RUNNING");

    awaitReason(batch(query), "concurrency key `batches`");
  }

  @ParameterizedTest
  @CsvSource({
    "labels",
    "priority",
    "attemptTimeout",
    "maxAttempts",
    "backoff",
    "delivery",
    "requirements",
    "workers"
  })
  void itemGetsTheOptionFromTheQueryOfItsBatch(String option) {
    JsonNode value = sampleOf(option, "");

    String batch = batch("type=none&" + parameterOf(option, value));

    List<String> items =
        await().atMost(PATIENCE).until(() -> listed("parent=" + batch), it -> !it.isEmpty());
    assertThat(get("jobs/" + items.getFirst(), "Job").path(option)).isEqualTo(value);
  }

  private static void assertScheduleKeepsOrRefuses(String option, ObjectNode job) {
    String schedule = "{'cron':'0 3 1 1 *','job':%s}".formatted(job);
    if (Set.of("runAt", "delay", "after", "afterAny", "payloadFrom", "uniqueKey")
        .contains(option)) {
      assertThat(text(call(ADA, "PUT", "schedules/option", schedule, 400), "/errors/0/pointer"))
          .isEqualTo("/job/" + option);
      return;
    }
    call(ADA, "PUT", "schedules/option", schedule, 201);
    String tick = text(call(ADA, "POST", "schedules/option/run", "", 202), "/id");
    job.withObject("/labels").put(Schedule.LABEL, "option");
    assertThat(get("schedules/option", "Schedule").at("/job/" + option)).isEqualTo(job.get(option));
    assertThat(get("jobs/" + tick, "Job").path(option)).isEqualTo(job.get(option));
    call(ADA, "DELETE", "schedules/option", "", 204);
    cancel(tick);
  }

  /**
   * A value that differs from the default. A new option gets the last of its examples in the
   * contract.
   */
  private static JsonNode sampleOf(String option, String job) {
    String worker = "'" + Peers.numbered(1) + "'";
    String json =
        switch (option) {
          case "maxAttempts", "concurrencyLimit" -> "2";
          case "delivery" -> "'AT_MOST_ONCE'";
          case "priority" -> "'HIGH'";
          case "requirements" ->
              "{'hard':[{'attribute':'gpu','is':'EQUALS','value':'yes'}],'soft':[]}";
          case "workers" -> "[" + worker + "]";
          case "callback" -> "'http://127.0.0.1:" + limited.getAddress().getPort() + "/'";
          case "runAt" -> "'" + Instant.now().plus(Duration.ofDays(1)) + "'";
          case "timeout", "delay", "uniqueKey" -> "'PT1H'";
          case "backoff" -> "{'initial':'PT1S','max':'PT2S'}";
          case "after", "afterAny" -> "['" + job + "']";
          case "payloadFrom" -> "'" + job + "'";
          default ->
              CONTRACT
                  .requiredAt(
                      "/components/schemas/JobSubmission/properties/" + option + "/examples")
                  .valueStream()
                  .toList()
                  .getLast()
                  .toString();
        };
    return JsonMapper.shared().readTree(json.replace('\'', '"'));
  }

  private static String parameterOf(String option, JsonNode value) {
    JsonNode one = value.isArray() ? value.get(0) : value;
    String text =
        option.equals("labels") ? "team=search" : one.isObject() ? one.toString() : one.asString();
    return option.replaceFirst("^(label|worker)s$", "$1") + "=" + URLEncoder.encode(text, UTF_8);
  }

  private static String failedBatch() {
    return text(
        awaitStatus(
            text(call(ADA, "POST", "batches?type=echo", "{'items':[1," + FAILS + "]}", 202), "/id"),
            "FAILED"),
        "/id");
  }

  @Test
  void retryByFilterTakesEachMatchingJobOnce() {
    String label = "'labels':{'test':'many'}";
    String failed = echo(FAILS, label);
    String first = echo("1", label + ",'delay':'2h'");
    String second = echo("2", label + ",'delay':'2h'");
    cancel(first);
    cancel(second);
    awaitStatus(first, "CANCELLED");
    awaitStatus(second, "CANCELLED");
    awaitStatus(failed, "FAILED");
    String path = "jobs/retry?label=test=many";

    assertThat(values(call(BOB, "POST", path, "", 202), "retryOf")).isEmpty();
    assertThat(values(call(ADA, "POST", path, "", 202), "retryOf")).containsExactly(failed);
    JsonNode retries = call(ADA, "POST", path + "&status=CANCELLED", "", 202);
    assertThat(SCHEMAS.errors("JobChanges", retries.toString())).isEmpty();
    assertThat(values(retries, "retryOf")).containsExactly(first, second);
    assertThat(text(retries, "/items/0/runAt"))
        .isEqualTo(text(get("jobs/" + first, "Job"), "/runAt"));
    assertThat(values(call(ADA, "POST", path + "&status=CANCELLED", "", 202), "id")).isEmpty();
  }

  @Test
  void scheduleMakesLabelledJobsAndCanBeReplacedAndDeleted() {
    String path = "schedules/often";
    call(ADA, "PUT", path, "{'cron':'* * * * * *','job':{'type':'echo','payload':1}}", 201);

    JsonNode shown =
        await().atMost(PATIENCE).until(() -> get(path, "Schedule"), it -> it.hasNonNull("lastJob"));
    assertThat(text(awaitStatus(text(shown, "/lastJob"), "SUCCEEDED"), "/labels/schedule"))
        .isEqualTo("often");
    call(ADA, "PUT", path, shown.toString(), 200);
    assertThat(text(call(ADA, "PUT", path, YEARLY, 200), "/nextRunAt"))
        .endsWith("-01-01T03:00:00Z");
    assertThat(values(get("schedules", "SchedulePage"), "name")).contains("often");
    call(ADA, "DELETE", path, "", 204);
    call(ADA, "GET", path, "", 404);
  }

  @Test
  void scheduleWithAnIntervalTicksAndCanBePutBack() {
    String path = "schedules/interval";
    call(ADA, "PUT", path, "{'every':'1s','job':{'type':'echo','payload':1}}", 201);
    await().atMost(PATIENCE).until(() -> get(path, "Schedule").hasNonNull("lastJob"));

    JsonNode shown =
        call(ADA, "PUT", path, "{'every':'45m','job':{'type':'echo','payload':1}}", 200);
    assertThat(text(shown, "/every")).isEqualTo("PT45M");
    assertThat(text(call(ADA, "PUT", path, shown.toString(), 200), "/nextRunAt"))
        .isEqualTo(text(shown, "/nextRunAt"));
    call(ADA, "DELETE", path, "", 204);
  }

  @Test
  void scheduleThatIsPutBackLeavesItsDefaultsOpenToDeclarations() {
    String path = "schedules/open";
    String schedule = "{'every':'45m','job':{'type':'echo','payload':1,'attemptTimeout':'1m'}}";

    JsonNode shown = call(ADA, "PUT", path, call(ADA, "PUT", path, schedule, 201).toString(), 200);

    assertThat(shown.path("job").hasNonNull("maxAttempts")).isFalse();
    assertThat(shown.path("job").hasNonNull("delivery")).isFalse();
    assertThat(text(shown, "/job/attemptTimeout")).isEqualTo("PT1M");
    call(ADA, "DELETE", path, "", 204);
  }

  @Test
  void scheduleCanBeCreatedPausedAndFiresInItsZone() {
    String path = "schedules/tokyo";
    String schedule =
        "{'cron':'0 3 1 1 *','zone':'Asia/Tokyo','paused':%s,'job':{'type':'echo','payload':1}}";

    assertThat(text(call(ADA, "PUT", path, schedule.formatted(true), 201), "/nextRunAt")).isEmpty();
    assertThat(text(call(ADA, "PUT", path, schedule.formatted(false), 200), "/nextRunAt"))
        .endsWith("-12-31T18:00:00Z");
  }

  @Test
  void administratorReplacesTheScheduleOfTheNamedSubmitter() {
    String path = "schedules/replaced";
    call(ADA, "PUT", path, YEARLY, 201);

    call(ADMIN, "PUT", path + "?submitter=ada", YEARLY.replace("0 3", "0 4"), 200);

    assertThat(text(get(path, "Schedule"), "/nextRunAt")).endsWith("T04:00:00Z");
  }

  @ParameterizedTest
  @CsvSource({"queues, QueuePage, type", "schedules, SchedulePage, name"})
  void listIsPaged(String list, String schema, String member) {
    for (String name : List.of("paged-" + list + "-1", "paged-" + list + "-2")) {
      call(ADA, "PUT", "schedules/" + name, YEARLY, 201);
    }

    JsonNode first = get(list + "?limit=1", schema);
    JsonNode rest = get(list + "?cursor=" + text(first, "/nextCursor"), schema);

    assertThat(values(first, member)).hasSize(1);
    assertThat(values(rest, member))
        .isNotEmpty()
        .doesNotContainAnyElementsOf(values(first, member));
  }

  @Test
  void scheduleIsForItsClientAndForAdministrators() {
    String path = "schedules/of-ada";
    call(ADA, "PUT", path, YEARLY, 201);

    call(BOB, "PUT", path, YEARLY, 201);
    call(BOB, "DELETE", path, "", 204);
    call(BOB, "POST", path + "/run?submitter=ada", "", 403);
    call(BOB, "GET", path, "", 404);
    call(BOB, "DELETE", path, "", 404);
    assertThat(call(BOB, "GET", "schedules", "", 200).path("items")).isEmpty();
    assertThat(values(call(ADMIN, "GET", "schedules", "", 200), "name")).contains("of-ada");
    call(ADMIN, "DELETE", path, "", 404);
    call(ADMIN, "DELETE", path + "?submitter=ada", "", 204);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'runAt':'tomorrow'                               | /runAt
          'runAt':'9999-01-01T00:00:00Z'                   | /runAt
          'delay':'-1s'                                    | /delay
          'delay':'9999d'                                  | /delay
          'delay':'1s','runAt':'2020-01-01T00:00:00Z'      | /delay
          'backoff':'30s'                                  | /backoff
          'backoff':{}                                     | /backoff/initial
          'backoff':{'initial':'0s'}                       | /backoff/initial
          'backoff':{'initial':'2h','max':'1h'}            | /backoff/max
          'backoff':{'initial':'999d'}                     | /backoff
          'maxAttempts':26                                 | /maxAttempts
          'concurrencyKey':''                              | /concurrencyKey
          'concurrencyLimit':2                             | /concurrencyLimit
          'concurrencyKey':'a','concurrencyLimit':0        | /concurrencyLimit
          'after':['yesterday']                            | /after/0
          'after':[null]                                   | /after/0
          'after':['00000000-0000-7000-8000-000000000007'] | /after
          'afterAny':['yesterday']                         | /afterAny/0
          'uniqueKey':''                                   | /uniqueKey
          'labels':{'schedule':'forged'}                   | /labels/schedule
          """)
  void wrongOptionIsNamed(String options, String pointer) {
    JsonNode problem =
        call(ADA, "POST", "jobs", "{'type':'echo','payload':1," + options + "}", 400);

    assertThat(problem.findValuesAsString("pointer")).containsExactly(pointer);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'job':{'type':'echo','payload':1}                                 | /cron
          'cron':'0 3 30 2 *','job':{'type':'echo','payload':1}             | /cron
          'cron':'61 * * * *','job':{'type':'echo','payload':1}             | /cron
          'cron':'0 3 * * *','zone':'Mars','job':{'type':'echo','payload':1} | /zone
          'cron':'0 3 * * *','when':1,'job':{'type':'echo','payload':1}     | /when
          'every':'999ms','job':{'type':'echo','payload':1}                 | /every
          'every':45,'job':{'type':'echo','payload':1}                      | /every
          'every':'1h','cron':'0 3 * * *','job':{'type':'echo','payload':1} | /cron
          'every':'1h','zone':'UTC','job':{'type':'echo','payload':1}       | /zone
          'every':'1h','paused':true                                        | /job
          'cron':'0 3 * * *'                                                | /job
          'cron':'0 3 * * *','job':{'payload':1}                            | /job/type
          'cron':'0 3 * * *','job':{'type':'echo','payload':1,'delay':'1s'} | /job/delay
          'cron':'0 3 * * *','job':{'type':'echo','payload':{'delay':1}}    | /job/payload/delay
          """)
  void wrongMemberOfAScheduleIsNamed(String members, String pointer) {
    JsonNode problem = call(ADA, "PUT", "schedules/wrong", "{" + members + "}", 400);

    assertThat(problem.findValuesAsString("pointer")).containsExactly(pointer);
  }

  @ParameterizedTest
  @CsvSource({
    "POST, batches?type=echo&runAt=soon, runAt",
    "POST, batches?type=echo&backoff=30s, backoff",
    "POST, batches?type=echo&concurrencyKey=a&concurrencyLimit=x, concurrencyLimit",
    "POST, batches?type=echo&after=x, after",
    "POST, jobs/retry?status=RUNNING, status",
    "POST, jobs/retry?limit=1001, limit",
    "POST, jobs/retry?cursor=x_1, cursor",
    "POST, jobs/cancel, type",
    "POST, jobs/cancel?limit=5, type",
    "POST, jobs/cancel?label=, label",
    "POST, 'jobs/cancel?label=,', label",
    "POST, 'jobs/cancel?status=,', status",
    "POST, jobs/cancel?tpye=echo, tpye",
    "POST, jobs/cancel?status=FAILED, status",
    "GET, 'jobs?status=FAILED,DEAD', status",
    "GET, jobs?retried=maybe, retried",
    "GET, jobs/events?retried=true, retried",
    "GET, schedules?cursor=-, cursor",
    "PUT, schedules/-, name"
  })
  void wrongParameterIsNamed(String method, String path, String name) {
    JsonNode problem =
        call(
            ADA,
            method,
            path,
            method.equals("GET") || path.startsWith("jobs/")
                ? ""
                : method.equals("PUT") ? YEARLY : "{'items':[1]}",
            400);

    assertThat(problem.findValuesAsString("parameter")).containsExactly(name);
  }

  @Test
  void pausedTypeSaysUntilWhen() {
    String job = "{'type':'limited','payload':1}";
    String refused = text(call(ADA, "POST", "jobs", job, 202), "/id");
    awaitReason(refused, "A rate limit has paused `limited` until 2");
    String behind = text(call(ADA, "POST", "jobs", job, 202), "/id");
    awaitReason(behind, "A rate limit has paused `limited` until 2");

    cancel(refused);

    await().atMost(PATIENCE).until(() -> !get("jobs/" + behind, "Job").path("attempts").isEmpty());
    cancel(behind);
  }

  @Test
  void jobWithoutAWorkerSaysSoAndIsRefusedAtItsTimeout() {
    String patient = text(call(ADA, "POST", "jobs", "{'type':'ehco','payload':1}", 202), "/id");
    String hasty = "{'type':'ehco','payload':1,'timeout':'1s'}";

    awaitReason(patient, "No machine offers `ehco`");
    awaitStatus(text(call(ADA, "POST", "jobs", hasty, 202), "/id"), "REFUSED");
    assertThat(text(get("jobs/" + patient, "Job"), "/timeout")).isEqualTo("PT8760H");
  }

  /** Swagger UI keeps the order of the contract. Its user copies an id from an earlier answer. */
  @Test
  void callsForJobsComeFirstAndTheirExamplesRun() {
    assertThat(CONTRACT.path("tags").findValuesAsString("name"))
        .startsWith("jobs", "queues", "schedules");
    String succeeded = text(awaitStatus(echo("1", "'priority':'LOW'"), "SUCCEEDED"), "/id");
    String deleted = text(awaitStatus(echo("1", "'priority':'LOW'"), "SUCCEEDED"), "/id");
    // No worker does this type, so the job still waits after it has been made due.
    String cancelled = text(call(ADA, "POST", "jobs", "{'type':'none','payload':1}", 202), "/id");
    for (var path : CONTRACT.path("paths").properties()) {
      for (var operation : path.getValue().properties()) {
        JsonNode described = operation.getValue();
        // The stream of all jobs never ends, and SwaggerUiIT submits a file, which has no example.
        if (!text(described, "/tags/0").matches("jobs|schedules")
            || text(described, "/operationId").matches("followJobs|submitRawJob")) {
          continue;
        }
        String method = operation.getKey().toUpperCase(Locale.ROOT);
        String target =
            path.getKey()
                .replace("/api/v1/", "")
                .replaceAll("jobs/(cancel|release|delete)", "$0?label=test=none")
                .replace("{type}", "echo")
                .replace(
                    "{id}",
                    method.equals("GET")
                        ? succeeded
                        : method.equals("DELETE") ? deleted : cancelled)
                .replace("{name}", text(CONTRACT, "/components/parameters/ScheduleName/example"));
        List<String> bodies =
            described.has("requestBody")
                ? described
                    .at("/requestBody/content/application~1json/examples")
                    .valueStream()
                    .map(example -> example.path("value").toString())
                    .toList()
                : List.of("");
        assertThat(bodies).as(target).isNotEmpty();
        if (target.matches("schedules/.*/run")) {
          // The call before this one has deleted the schedule.
          call(ADA, "PUT", target.replace("/run", ""), YEARLY, 201);
        }
        if (target.endsWith(cancelled + "/retry")) {
          // The answer to its cancellation waits only briefly for the outcome.
          awaitStatus(cancelled, "CANCELLED");
        }
        for (String body : bodies) {
          HttpResponse<String> answer = send(ADA, method, target, body);
          assertThat(answer.statusCode()).as(target + answer.body()).isBetween(200, 204);
        }
      }
    }
  }

  @Test
  void queueIsChangedByAdministratorsAndKeepsOmittedMembers() {
    String path = "queues/steered";
    call(ADA, "PUT", path, "{'paused':true}", 403);
    call(ADMIN, "PUT", path, "{'paused':true}", 200);
    String job = "{'type':'steered','payload':1}";
    awaitReason(text(call(ADA, "POST", "jobs", job, 202), "/id"), "is paused");

    JsonNode both = call(ADMIN, "PUT", path, "{'rateLimit':{'jobs':5,'per':'1m'}}", 200);
    assertThat(text(both, "/paused")).isEqualTo("true");
    await()
        .atMost(PATIENCE)
        .until(() -> text(call(ADMIN, "PUT", path, both.toString(), 200), "/waiting").equals("1"));
    assertThat(values(get("queues", "QueuePage"), "type")).contains("echo", "steered");
    assertThat(text(call(ADMIN, "PUT", path, "{'paused':false}", 200), "/rateLimit/per"))
        .isEqualTo("PT1M");
    assertThat(call(ADMIN, "PUT", path, "{'rateLimit':null}", 200).hasNonNull("rateLimit"))
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'paused':'yes' | /paused",
        "'pause':true | /pause",
        "'reward':-1 | /reward",
        "'reward':1000001 | /reward",
        "'reward':1.5 | /reward",
        "'defaults':{'maxAttempts':0} | /defaults/maxAttempts",
        "'defaults':{'attemptTimeout':'soon'} | /defaults/attemptTimeout",
        "'rateLimit':{'jobs':0,'per':'1m'} | /rateLimit/jobs",
        "'rateLimit':{'jobs':1} | /rateLimit/per",
        "'rateLimit':{'jobs':1,'per':'0s'} | /rateLimit/per"
      })
  void wrongMemberOfAQueueIsNamed(String members, String pointer) {
    JsonNode problem = call(ADMIN, "PUT", "queues/wrong", "{" + members + "}", 400);
    assertThat(problem.findValuesAsString("pointer")).containsExactly(pointer);
  }

  @Test
  void queueKeepsTheRulesThatAChangeSetsToNull() {
    String path = "queues/kept";
    String rules =
        "{'paused':true,'reward':3,'defaults':{'maxAttempts':5},'rateLimit':{'jobs':5,'per':'1m'}}";
    JsonNode before = call(ADMIN, "PUT", path, rules, 200);

    call(ADMIN, "PUT", path, "{'paused':null,'reward':null,'defaults':null}", 200);

    assertThat(get(path, "Queue")).isEqualTo(before);
  }

  @Test
  void queueOfAnUnusedTypeIsEmpty() {
    assertThat(text(get("queues/unused", "Queue"), "/waiting")).isEqualTo("0");
    call(ADA, "GET", "queues/No_Type", "", 400);
  }

  @Test
  void scheduleAndItsNestedObjectsReadNullAsAbsent() {
    String path = "schedules/sparse";
    String job =
        "{'type':'none','payload':1,'labels':null,'requirements':{'hard':null,'soft':null},"
            + "'backoff':{'initial':'1s','max':null}}";
    call(ADA, "PUT", path, "{'cron':'0 3 1 1 *','zone':null,'paused':null,'job':" + job + "}", 201);

    JsonNode paused = call(ADA, "PUT", path, "{'cron':null,'job':null,'paused':true}", 200);

    assertThat(text(paused, "/job/type")).isEqualTo("none");
    call(ADA, "DELETE", path, "", 204);
  }

  @Test
  void defaultsOfAQueueFillInWhatAJobLeavesOut() {
    String path = "queues/preset";
    call(
        ADMIN,
        "PUT",
        path,
        "{'defaults':{'attemptTimeout':'2h','maxAttempts':5,'backoff':{'initial':'1m'}}}",
        200);
    call(ADMIN, "PUT", path, "{'reward':1}", 200);

    await().atMost(PATIENCE).until(() -> presetOptions(""), "PT2H 5 PT1M"::equals);
    assertThat(presetOptions(",'maxAttempts':2")).isEqualTo("PT2H 2 PT1M");

    call(ADMIN, "PUT", path, "{'defaults':{}}", 200);
    await().atMost(PATIENCE).until(() -> presetOptions(""), "PT10M 3 "::equals);
  }

  private static String presetOptions(String members) {
    JsonNode job = call(ADA, "POST", "jobs", "{'type':'preset','payload':1" + members + "}", 202);
    return String.join(
        " ",
        text(job, "/attemptTimeout"),
        text(job, "/maxAttempts"),
        text(job, "/backoff/initial"));
  }

  @Test
  void rewardOfAQueueShowsInOutcomesAndRewards() {
    call(ADA, "PUT", "queues/echo", "{'reward':7}", 403);
    call(ADMIN, "PUT", "queues/echo", "{'reward':7}", 200);
    assertThat(text(call(ADMIN, "PUT", "queues/echo", "{}", 200), "/reward")).isEqualTo("7");

    // The first jobs may end before the scheduler has read the new rule.
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              awaitStatus(echo("1", "'maxAttempts':3"), "SUCCEEDED");
              assertThat(values(get("outcomes", "OutcomePage"), "reward")).contains("7");
            });

    JsonNode rewards = get("rewards", "Rewards");
    assertThat(rewards.path("items"))
        .filteredOn(
            it -> text(it, "/kind").equals("MACHINE") && !text(it, "/month").equals("1970-01"))
        .isNotEmpty()
        .map(it -> it.path("reward").asLong())
        .allMatch(sum -> sum > 0 && sum % 7 == 0);
    assertThat(text(call(ADMIN, "PUT", "queues/echo", "{'reward':0}", 200), "/reward"))
        .isEqualTo("0");
  }

  @Test
  void rewardsAreCompleteAndHaveANumberOfJobsOnlyIfAllWereCounted() {
    PeerId machine = JobSamples.peer(1);
    peer.getBean(PeerNames.class).heard(machine, "=1+1", null);
    String insert =
"""
INSERT INTO rewards SELECT '9000-01', 'POOL:a.b-' || value, 'one', value, 7 FROM json_each('%2$s')
UNION ALL VALUES ('1970-01', 'MACHINE:%1$s', 'one', 1, 1), ('1970-01', 'MACHINE:%1$s', 'other', 2, NULL)
"""
            .formatted(machine, IntStream.rangeClosed(1000, 2000).boxed().toList());
    peer.getBean(Database.class)
        .writer()
        .call(rows -> rows.execute(TestSql.of(rows, insert)))
        .join();

    assertThat(get("rewards?month=9000-01", "Rewards").path("items")).hasSize(1_001);
    assertThat(send(ADA, "GET", "rewards.csv?month=9000-01", "").body().lines())
        .hasSize(1 + 1_001)
        .doesNotHaveDuplicates()
        .endsWith("9000-01,POOL,\"a.b-2000\",\"\",2000,7");
    assertThat(send(ADA, "GET", "rewards.csv?month=1970-01", "").body())
        .isEqualTo(
            "month,kind,id,name,reward,jobs\r\n1970-01,MACHINE,\"%s\",\"'=1+1\",3,\r\n", machine);
    call(ADA, "GET", "rewards.csv?month=2030-13", "", 400);
  }

  @Test
  void cancellationByFilterTakesOnlyMatchingJobsOfItsClient() {
    String doomed = echo("1", "'delay':'2h','concurrencyKey':'doomed'");
    String spared = echo("1", "'delay':'2h','concurrencyKey':'spared'");
    assertThat(values(call(BOB, "POST", "jobs/cancel?concurrencyKey=spared", "", 202), "id"))
        .isEmpty();
    assertThat(values(call(ADA, "POST", "jobs/cancel?concurrencyKey=doomed", "", 202), "id"))
        .containsExactly(doomed);
    awaitStatus(doomed, "CANCELLED");
    awaitStatus(spared, "SCHEDULED");
  }

  @Test
  void retryByFilterGoesOldestFirstAndEndsBeforeItsOwnRetries() {
    List<String> dead =
        Stream.generate(() -> echo(FAILS, "'labels':{'test':'pages'}")).limit(3).toList();
    dead.forEach(id -> awaitStatus(id, "FAILED"));
    String path = "jobs/retry?label=test=pages&limit=2";

    JsonNode first = call(ADA, "POST", path, "", 202);
    values(first, "id").forEach(id -> awaitStatus(id, "FAILED"));
    JsonNode last = call(ADA, "POST", path + "&cursor=" + text(first, "/nextCursor"), "", 202);

    assertThat(values(first, "retryOf")).isEqualTo(dead.subList(0, 2));
    assertThat(values(last, "retryOf")).containsExactly(dead.getLast());
    assertThat(last.path("nextCursor").isNull()).isTrue();
  }

  @Test
  void retryByFilterGoesByTheFirstJobOfEachSeriesAcrossPages() {
    String label = "'labels':{'test':'series'}";
    String first = cancelled(unserved(label));
    String successor = unserved(label + ",'after':['%s']".formatted(first));
    String other = cancelled(unserved(label));
    String latest = cancelled(retry(first));
    awaitStatus(successor, "CANCELLED");
    String path = "jobs/retry?label=test=series&status=CANCELLED&limit=1";

    String cursor = "";
    for (String expected : List.of(latest, successor, other)) {
      JsonNode page = call(ADA, "POST", path + cursor, "", 202);
      assertThat(values(page, "retryOf")).containsExactly(expected);
      cursor = "&cursor=" + text(page, "/nextCursor");
    }
  }

  @Test
  void retryByFilterWithoutAStatusTakesCancelledSuccessorsButNoOtherCancelledJob() {
    String label = "'labels':{'test':'successors'}";
    String first = cancelled(unserved(label));
    String second = unserved(label + ",'after':['%s']".formatted(first));
    String third = unserved(label + ",'after':['%s']".formatted(second));
    awaitStatus(third, "CANCELLED");
    String path = "jobs/retry?label=test=successors";

    JsonNode refused = call(ADA, "POST", path, "", 202);
    assertThat(refused.path("items")).isEmpty();
    assertThat(refused.path("skipped"))
        .hasSize(2)
        .allMatch(it -> text(it, "/detail").contains("dead"));

    var _ = retry(first);
    assertThat(values(call(ADA, "POST", path, "", 202), "retryOf")).containsExactly(second, third);
  }

  @Test
  void deletingARetriedJobIsRefusedAndDeletingItsLatestRetryDeletesTheSeries() {
    String first = text(awaitStatus(echo(FAILS, "'labels':{'test':'whole'}"), "FAILED"), "/id");
    String second = text(awaitStatus(retry(first), "FAILED"), "/id");
    String latest = text(awaitStatus(retry(second), "FAILED"), "/id");

    assertThat(text(call(ADA, "DELETE", "jobs/" + first, "", 409), "/detail")).contains(latest);
    String path = "jobs/delete?label=test=whole";
    assertThat(call(ADA, "POST", path + "&retried=true", "", 200).path("skipped")).hasSize(2);

    assertThat(values(call(ADA, "POST", path, "", 200), "id"))
        .containsExactly(first, second, latest);
    assertThat(listed("label=test=whole")).isEmpty();
  }

  @Test
  void runNowIsRefusedForARunningParent() {
    String batch = batch("type=none");
    awaitStatus(batch, "RUNNING");

    call(ADA, "POST", "jobs/" + batch + "/run", "", 409);
  }

  @Test
  void retryIsRefusedForAChildThatTheRetryOfItsParentHasRepeated() {
    String batch = failedBatch();
    awaitStatus(retry(batch), "FAILED");

    call(
        ADA,
        "POST",
        "jobs/" + listed("status=FAILED&parent=" + batch).getFirst() + "/retry",
        "",
        409);
  }

  @Test
  void deletionOfAJobThatAnotherCallHasJustDeletedIsNotRefused() {
    String id = text(awaitStatus(echo("1", "'labels':{}"), "SUCCEEDED"), "/id");
    String delete = "DELETE FROM jobs WHERE id = unhex('%s')".formatted(id.replace("-", ""));
    peer.getBean(Database.class)
        .writer()
        .call(rows -> rows.execute(TestSql.of(rows, delete)))
        .join();

    assertThat(send(ADA, "DELETE", "jobs/" + id, "").statusCode()).isIn(204, 404);
  }

  @ParameterizedTest
  @ValueSource(strings = {"after", "afterAny"})
  void predecessorThatIsAChildIsRefused(String option) {
    String child = listed("parent=" + failedBatch()).getFirst();
    String job = "{'type':'echo','payload':1,'%s':['%s']}".formatted(option, child);

    assertThat(text(call(ADA, "POST", "jobs", job, 400), "/errors/0/pointer"))
        .isEqualTo("/" + option);
  }

  private static String retry(String id) {
    return text(call(ADA, "POST", "jobs/" + id + "/retry", "", 202), "/id");
  }

  @Test
  void jobWithAYearLeftReachesItsWorker() {
    awaitStatus(echo("1", "'timeout':'365d'"), "SUCCEEDED");
  }

  @Test
  void uniqueKeyAnswersWithTheWaitingJob() {
    String first = echo("1", "'delay':'2h','uniqueKey':'u'");
    JsonNode again = call(ADA, "POST", "jobs", "{'type':'echo','payload':2,'uniqueKey':'u'}", 202);
    assertThat(text(again, "/id")).isEqualTo(first);
    assertThat(text(again, "/duplicate")).isEqualTo("true");
    assertThat(SCHEMAS.errors("Job", again.toString())).isEmpty();
    assertThat(text(get("jobs/" + first, "Job"), "/uniqueKey")).isEqualTo("u");
  }

  @Test
  void pausedScheduleCanBeRunAndShowsItsLastJob() {
    String path = "schedules/by-hand";
    call(ADA, "PUT", path, YEARLY, 201);
    assertThat(text(call(ADA, "PUT", path, "{'paused':true}", 200), "/nextRunAt")).isEmpty();
    awaitStatus(text(call(ADA, "POST", path + "/run", "", 202), "/id"), "SUCCEEDED");
    assertThat(text(get(path, "Schedule"), "/lastJobStatus")).isEqualTo("SUCCEEDED");
  }

  @Test
  void scheduleOfARevokedKeySaysThatItHasStopped() {
    var job =
        new JobRequest(
            new WorkType("echo"), WorkResult.json(1).content(), JobOptions.DEFAULTS, "eve", null);
    peer.getBean(ScheduleService.class)
        .put("left", new Cron("@yearly", ZoneOffset.UTC), job, Schedule.Origin.KEY, null);

    assertThat(text(call(ADMIN, "GET", "schedules/left?submitter=eve", "", 200), "/stopped"))
        .contains("revoked");
    call(ADMIN, "POST", "schedules/left/run?submitter=eve", "", 409);
  }

  @Test
  void runNowEndsADelayButTheRetryOfTheJobKeepsItsTime() {
    String id = echo(FAILS, "'delay':'2h'");

    call(ADA, "POST", "jobs/" + id + "/run", "", 202);

    awaitStatus(id, "FAILED");
    assertThat(text(call(ADA, "POST", "jobs/" + id + "/run", "", 409), "/type"))
        .isEqualTo("/problems/wrong-state");
    JsonNode retry = call(ADA, "POST", "jobs/" + id + "/retry", "", 202);
    assertThat(time(retry, "/runAt")).isEqualTo(time(get("jobs/" + id, "Job"), "/runAt"));
    awaitReason(text(retry, "/id"), "Scheduled for");
  }

  @Test
  void retryingJobIsFoundByItsErrorUntilItSucceeds() {
    String label = "'labels':{'test':'retrying'}";
    String delayed = echo("1", label + ",'delay':'2h'");
    String id = echo("{'failFirst':1}", label + ",'backoff':{'initial':'1h'}");
    String error = URLEncoder.encode(text(awaitStatus(id, "SCHEDULED"), "/error"), UTF_8);

    for (String filter : List.of("retrying=true", "error=" + error, "search=" + error)) {
      assertThat(listed("label=test=retrying&" + filter)).as(filter).containsExactly(id);
    }
    assertThat(listed("label=test=retrying&retrying=false")).containsExactly(delayed);
    // This filter matches nearly every job, so it needs another one beside it.
    call(ADA, "POST", "jobs/delete?retrying=false", "", 400);
    call(ADA, "POST", "jobs/cancel?retrying=false", "", 400);

    call(ADA, "POST", "jobs/" + id + "/run", "", 202);
    assertThat(text(awaitStatus(id, "SUCCEEDED"), "/error")).isEmpty();
    assertThat(listed("label=test=retrying&retrying=true")).isEmpty();
  }

  @Test
  void deletionAndRunningNowAreOnlyForTheSubmitter() {
    String id = echo("1", "'delay':'2h','labels':{'test':'owner'}");
    String job = "jobs/" + id;
    call(BOB, "POST", job + "/run", "", 404);
    call(ADA, "DELETE", job, "", 409);
    cancel(id);
    awaitStatus(id, "CANCELLED");

    call(BOB, "DELETE", job, "", 404);
    assertThat(call(BOB, "POST", "jobs/delete?label=test=owner", "", 200).toString())
        .doesNotContain(id);
    call(ADA, "DELETE", job, "", 204);

    call(ADA, "DELETE", job, "", 404);
    List.of("/payload", "/result", "/log").forEach(part -> call(ADA, "GET", job + part, "", 404));
  }

  @Test
  void deletionDoesNotRevealTheJobOfAnotherClient() {
    call(BOB, "DELETE", "jobs/" + echo("1", "'delay':'2h'"), "", 404);
  }

  @Test
  void idempotencyKeyOfADeletedJobMakesNoNewJob() throws Exception {
    HttpRequest submission =
        to(ADA, "queues/echo/jobs?label=test=once")
            .header("Idempotency-Key", "once")
            .POST(BodyPublishers.ofString("1"))
            .build();
    HTTP.send(submission, BodyHandlers.discarding());
    String id = listed("label=test=once").getFirst();
    awaitStatus(id, "SUCCEEDED");
    call(ADA, "DELETE", "jobs/" + id, "", 204);

    assertThat(HTTP.send(submission, BodyHandlers.ofString()).body()).contains(id, "SUCCEEDED");
    assertThat(listed("label=test=once")).isEmpty();
  }

  /**
   * The parameters that the contract gives to each call. Other tests cover the paging, the filters
   * that only the list has, and {@code retried}, which is always false in a retry.
   */
  static Stream<Arguments> filtersOfTheContract() {
    return Stream.of("GET jobs", "POST jobs/cancel", "POST jobs/retry", "POST jobs/delete")
        .map(call -> call.split(" "))
        .flatMap(
            call ->
                Contract.queryParameters(call[0], "/api/v1/" + call[1]).orElseThrow().stream()
                    .filter(name -> !name.matches("limit|cursor|parent|search"))
                    .filter(name -> !(name.equals("retried") && call[1].equals("jobs/retry")))
                    .map(name -> arguments(call[0], call[1], name)));
  }

  @ParameterizedTest
  @MethodSource("filtersOfTheContract")
  void filterSelectsAJobOnlyIfItMatches(String method, String path, String filter) {
    boolean isRetrying = path.matches("jobs|jobs/cancel");
    String key = UUID.randomUUID().toString();
    String earlier = echo("1", "'labels':{}");
    String options =
        "'labels':{'test':'%s','size':'S'},'concurrencyKey':'%s','afterAny':['%s']"
            .formatted(key, key, earlier);
    String id =
        echo(isRetrying ? "{'failFirst':1}" : FAILS, options + ",'backoff':{'initial':'1h'}");
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> get("jobs/" + id, "Job").hasNonNull("error"));
    JsonNode job = awaitStatus(id, isRetrying ? "SCHEDULED" : "FAILED");
    Instant at = time(job, "/submittedAt");
    record Values(Object matching, Object other) {}
    Values values =
        switch (filter) {
          case "status" -> new Values(text(job, "/status"), isRetrying ? "QUEUED" : "EXPIRED");
          case "label" -> new Values("size=S", "size=L");
          case "type" -> new Values("echo", "none");
          case "worker" -> new Values(self(), Peers.numbered(1));
          case "submittedAfter" -> new Values(at.minusSeconds(1), at.plusSeconds(1));
          case "submittedBefore" -> new Values(at.plusSeconds(1), at.minusSeconds(1));
          case "submitter" -> new Values("ada", "bob");
          case "concurrencyKey" -> new Values(key, "other");
          case "retried" -> new Values(false, true);
          case "retrying" -> new Values(isRetrying, !isRetrying);
          case "error" -> new Values(URLEncoder.encode(text(job, "/error"), UTF_8), "other");
          case "after" -> new Values(earlier, id);
          default -> throw new AssertionError("Add values for the filter " + filter + ".");
        };
    String query = "%s?label=test=%s&%s=".formatted(path, key, filter);
    int status = path.matches("jobs|jobs/delete") ? 200 : 202;

    assertThat(call(ADA, method, query + values.other(), "", status).path("items")).isEmpty();
    assertThat(call(ADA, method, query + values.matching(), "", status).path("items")).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"cancel, 202", "delete, 200"})
  void callByFilterChangesOnlyThePageAfterItsCursor(String action, int status) {
    List<String> ids =
        Stream.generate(() -> unserved("'labels':{'page':'%s'}".formatted(action)))
            .limit(3)
            .map(id -> action.equals("delete") ? cancelled(id) : id)
            .toList();
    String query = "?limit=1&label=page=" + action;
    String cursor = text(get("jobs" + query, "JobPage"), "/nextCursor");

    JsonNode page = call(ADA, "POST", "jobs/" + action + query + "&cursor=" + cursor, "", status);

    assertThat(values(page, "id")).containsExactly(ids.get(1));
  }

  @Test
  void outcomeIsListedOnlyIfItMatchesEachFilter() {
    Instant before = Instant.now().minusSeconds(1);
    String withoutWorker = cancelled(unserved("'labels':{}"));
    String id = echo("1", "'labels':{}");
    await()
        .atMost(PATIENCE)
        .until(() -> outcomes("requester=" + self()).containsAll(List.of(withoutWorker, id)));

    assertThat(outcomes("status=SUCCEEDED&type=echo&worker=%s&since=%s".formatted(self(), before)))
        .contains(id);
    assertThat(
            List.of(
                "status=FAILED",
                "type=none",
                "requester=" + Peers.numbered(1),
                "worker=" + Peers.numbered(1),
                "since=" + before.plus(Duration.ofHours(1))))
        .filteredOn(filter -> outcomes(filter).contains(id))
        .isEmpty();
  }

  private static List<String> outcomes(String query) {
    return values(get("outcomes?" + query, "OutcomePage"), "jobId");
  }

  @Test
  void callsByFilterObeyEveryFilter() {
    String label = "'labels':{'test':'group'}";
    String first = echo(FAILS, label);
    String second = echo(FAILS, label + ",'afterAny':['%s']".formatted(first));
    String error = URLEncoder.encode(text(awaitStatus(second, "FAILED"), "/error"), UTF_8);

    for (String filter : List.of("retrying=true", "error=other", "after=" + second)) {
      assertThat(values(call(ADA, "POST", "jobs/retry?label=test=group&" + filter, "", 202), "id"))
          .as(filter)
          .isEmpty();
    }
    call(ADA, "POST", "jobs/retry?label=test=group&retried=true", "", 400);
    assertThat(values(call(ADA, "POST", "jobs/delete?after=" + first, "", 200), "id"))
        .containsExactly(second);
    assertThat(
            values(
                call(
                    ADA,
                    "POST",
                    "jobs/delete?label=test=group&retried=false&error=" + error,
                    "",
                    200),
                "id"))
        .containsExactly(first);
  }

  @ParameterizedTest
  @CsvSource({
    "cancel?type=x, {}",
    "retry?type=x, {}",
    "delete?type=x, {}",
    "delete, ''",
    "delete?type=, ''",
    "delete?status=RUNNING, ''",
    "delete?type=x&limit=0, ''",
    "delete?after=x, ''"
  })
  void callByFilterRefusesABodyOrAWrongFilter(String path, String body) {
    call(ADA, "POST", "jobs/" + path, body, 400);
  }

  @ParameterizedTest
  @CsvSource({"application/x-www-form-urlencoded", "multipart/form-data; boundary=b"})
  void callByFilterRefusesOnlyAFormThatHasContent(String mediaType) throws Exception {
    HttpRequest.Builder form = to(ADA, "jobs/cancel?type=x").setHeader("Content-Type", mediaType);

    assertThat(
            HTTP.send(
                    form.POST(BodyPublishers.ofString("label=a=b")).build(),
                    BodyHandlers.discarding())
                .statusCode())
        .isEqualTo(400);
    assertThat(
            HTTP.send(form.POST(BodyPublishers.noBody()).build(), BodyHandlers.discarding())
                .statusCode())
        .isEqualTo(202);
  }

  @Test
  void queueActivityHasTheSuccessesFailuresAndRunTimes() {
    awaitStatus(echo("1", "'maxAttempts':1"), "SUCCEEDED");
    awaitStatus(echo(FAILS, "'maxAttempts':1"), "FAILED");

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              JsonNode busiest = get("activity/queues", "QueueActivityPage").at("/items/0");
              assertThat(busiest.at("/succeeded/11").asInt(0)).isPositive();
              assertThat(busiest.at("/failed/11").asInt(0)).isPositive();
              assertThat(text(busiest, "/medianRunTime")).startsWith("PT");
            });
  }

  private static List<String> listed(String query) {
    return values(get("jobs?" + query, "JobPage"), "id");
  }

  private static String echo(String payload, String options) {
    String job = "{'type':'echo','payload':%s,%s}".formatted(payload, options);
    return text(call(ADA, "POST", "jobs", job, 202), "/id");
  }

  /** Submits a job that keeps waiting, because no worker does its type. */
  private static String unserved(String options) {
    return text(
        call(ADA, "POST", "jobs", "{'type':'none','payload':1," + options + "}", 202), "/id");
  }

  private static String batch(String query) {
    return text(call(ADA, "POST", "batches?" + query, "{'items':[1]}", 202), "/id");
  }

  private static String self() {
    return peer.getBean(Peer.class).peerId().toString();
  }

  private static String cancelled(String id) {
    cancel(id);
    return text(awaitStatus(id, "CANCELLED"), "/id");
  }

  private static void cancel(String id) {
    call(ADA, "POST", "jobs/" + id + "/cancel", "", 202);
  }

  private static JsonNode awaitStatus(String id, String status) {
    return await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> get("jobs/" + id, "Job"), job -> text(job, "/status").equals(status));
  }

  private static void awaitReason(String id, String words) {
    await()
        .atMost(PATIENCE)
        .until(() -> text(get("jobs/" + id, "Job"), "/waitsFor"), text -> text.contains(words));
  }

  private static List<String> eventKinds(String id) {
    return values(get("jobs/" + id + "/events", "EventPage"), "kind");
  }

  /** Reads as Ada, and checks the answer against its schema. */
  private static JsonNode get(String path, String schema) {
    JsonNode answer = call(ADA, "GET", path, "", 200);
    assertThat(SCHEMAS.errors(schema, answer.toString())).as(answer.toString()).isEmpty();
    return answer;
  }

  /** The body has single quotes in place of double ones. */
  private static JsonNode call(String key, String method, String path, String body, int status) {
    HttpResponse<String> answer = send(key, method, path, body.replace('\'', '"'));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(status);
    return JsonMapper.shared().readTree(answer.body());
  }

  private static HttpResponse<String> send(String key, String method, String path, String body) {
    HttpRequest request = to(key, path).method(method, BodyPublishers.ofString(body)).build();
    return HTTP.sendAsync(request, BodyHandlers.ofString()).join();
  }

  private static HttpRequest.Builder to(String key, String path) {
    String port = peer.getEnvironment().getProperty("local.server.port");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
        .headers("Authorization", "Bearer " + key, "Content-Type", "application/json")
        .timeout(PATIENCE);
  }

  private static List<String> values(JsonNode page, String member) {
    return page.path("items").valueStream().map(item -> text(item, "/" + member)).toList();
  }

  private static String text(JsonNode node, String pointer) {
    return node.at(pointer).asString("");
  }

  private static Instant time(JsonNode node, String pointer) {
    return Instant.parse(text(node, pointer));
  }
}
