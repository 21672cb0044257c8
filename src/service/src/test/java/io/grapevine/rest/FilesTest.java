package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.Digest;
import io.grapevine.service.GrapevineService;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.ContentDisposition;
import org.springframework.web.util.UriUtils;
import tools.jackson.databind.JsonNode;

/** Forms, uploads, downloads and the parts of trees over HTTP, with one real peer. */
@Tag("slow")
class FilesTest {
  private static final String ADA = "ada-0123456789abcdef";
  private static final String BOB = "bob-0123456789abcdef";
  private static final String EVE = "eve-0123456789abcdef";
  private static final String FORM = "multipart/form-data; boundary=AbC";
  private static final String WITH_FILES = "application/vnd.grapevine.files+json";
  private static final String TYPE = "Content-Type";
  private static final String DISPOSITION = "Content-Disposition";
  private static final String LARGE = "0123456789".repeat(30_000);
  private static final ContractSchemas SCHEMAS = new ContractSchemas(Contract.json("/").toString());

  private static HttpServer endpoint;
  private static ConfigurableApplicationContext peer;

  /** The type mirror returns its request, and the type form returns its text as a form. */
  @BeforeAll
  static void start(@TempDir Path data) throws IOException {
    endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    endpoint.createContext(
        "/",
        exchange -> {
          try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            Stream.of(TYPE, DISPOSITION)
                .filter(exchange.getRequestHeaders()::containsKey)
                .forEach(
                    name ->
                        exchange
                            .getResponseHeaders()
                            .put(name, exchange.getRequestHeaders().get(name)));
            if (exchange.getRequestURI().getPath().equals("/form")) {
              exchange.getResponseHeaders().set(TYPE, FORM);
            }
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    endpoint.createContext("/split", FilesTest::split);
    endpoint.createContext("/reject", FilesTest::reject);
    endpoint.start();
    String url = "http://127.0.0.1:" + endpoint.getAddress().getPort();
    Path script =
        Files.writeString(
            data.resolve("cat.sh"),
            """
            echo "$GRAPEVINE_FILES"
            grep -o '/[^"]*' | while read -r file; do echo "$file $(cat "$file")"; done
            """);
    peer =
        SpringApplication.run(
            GrapevineService.class,
            "--server.port=0",
            "--grapevine.access.keys.ada.key=" + ADA,
            "--grapevine.access.keys.ada.right=submit",
            "--grapevine.access.keys.bob.key=" + BOB,
            "--grapevine.access.keys.bob.right=submit",
            "--grapevine.access.keys.eve.key=" + EVE,
            "--grapevine.access.keys.eve.right=submit",
            "--grapevine.access.key-file=" + data.resolve("access.key"),
            "--grapevine.identity.key-file=" + data.resolve("peer.key"),
            "--grapevine.http.endpoints.mirror=" + url,
            "--grapevine.http.endpoints.form=" + url + "/form",
            "--grapevine.http.endpoints.split=" + url + "/split",
            "--grapevine.http.endpoints.reject=" + url + "/reject",
            "--grapevine.worker.attributes.code-version=v2",
            "--grapevine.process.commands.cat.arguments=sh," + script,
            "--grapevine.jobs.max-client-waiting-size=4MB",
            "--grapevine.storage.url=jdbc:sqlite:" + data.resolve("store.db"),
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false");
  }

  /** Returns the payload as a list of children. */
  private static void split(HttpExchange exchange) throws IOException {
    respond(exchange, 200, ListTypes.CHILDREN, exchange.getRequestBody().readAllBytes());
  }

  /** Fails with an error that shows two headers of the request. */
  private static void reject(HttpExchange exchange) throws IOException {
    var headers = exchange.getRequestHeaders();
    String error =
        "{'error':'%s, piped: %s','trace':'in line 7'}"
            .formatted(headers.getFirst(TYPE), headers.getFirst("Grapevine-Piped"));
    respond(exchange, 400, Content.JSON, quoted(error).getBytes(UTF_8));
  }

  private static void respond(HttpExchange exchange, int status, String type, byte[] body)
      throws IOException {
    try (exchange) {
      exchange.getResponseHeaders().set(TYPE, type);
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @AfterAll
  static void stop() {
    peer.close();
    endpoint.stop(0);
  }

  @Test
  void plainFormBecomesAnObjectAndReachesAnEndpointAsAPlainForm() throws Exception {
    JsonNode job =
        run(
            "mirror",
            form(
                file("page", "a.txt", "one"),
                text("width", "6ä"),
                file("logo", "ü.txt", LARGE),
                file("page", "a.txt", "")));

    JsonNode result = valueOf(job, "result");
    assertThat(job.at("/result/mediaType").asString()).isEqualTo(Content.FIELDS);
    assertThat(result).isEqualTo(valueOf(job, "payload"));
    assertThat(result.path("mediaType").asString()).isEqualTo(Content.FIELDS);
    assertThat(result.path("json"))
        .hasToString(quoted("{'page':[null,null],'width':'6ä','logo':null}"));
    assertThat(result.findValuesAsString("place")).containsExactly("/page/0", "/page/1", "/logo");
    assertThat(result.findValuesAsString("name")).containsExactly("a.txt", "a.txt", "ü.txt");
    assertThat(result.findValuesAsString("url"))
        .map(url -> get(url).body())
        .containsExactly("one", "", LARGE);
  }

  @Test
  void formWithoutFilesIsOnlyItsJson() throws Exception {
    JsonNode result = run("mirror", form(text("a", "1"), text("b\\\\", "2"))).path("result");

    assertThat(result.path("json")).hasToString(quoted("{'a':'1','b\\\\':'2'}"));
    assertThat(result.propertyNames()).doesNotContain("files", "gone");
  }

  @Test
  void flatFormKeepsItsJsonAndPlacesThroughAnEndpoint() throws Exception {
    String json = quoted("{'n':1,'a/~ b':[null,null],'$':null,'':null}");

    JsonNode job =
        run(
            "mirror",
            form(
                text("$", json),
                file("a%2F~%20b/1", "a", "1"),
                file("%24", "b", "2"),
                file("", "c", "3")));

    assertThat(job.at("/result/mediaType").asString()).isEqualTo(Content.JSON);
    assertThat(valueOf(job, "result").path("json")).hasToString(json);
    assertThat(job.findValuesAsString("place")).containsExactly("/a~1~0 b/1", "/$", "/");
    assertThat(job.at("/result/files")).isEqualTo(valueOf(job, "result").path("files"));
  }

  @Test
  void resultHasItsOwnShapeWithALinkForEachFile() throws Exception {
    JsonNode job =
        run(
            "mirror",
            form(text("$", quoted("{'n':1.50,'pages':[null]}")), file("pages/0", "a b.txt", "1")));
    String link = "/api/v1/%s/files/%s?name=a%%20b.txt".formatted(pathOf(job), digest("1"));

    var result = get(pathOf(job) + "/result");

    assertThat(result.body()).isEqualTo(quoted("{'n':1.50,'pages':['%s']}").formatted(link));
    assertThat(RestTest.header(result, TYPE)).startsWith(Content.JSON);
    assertThat(RestTest.header(result, "Vary")).contains("Accept");
    assertThat(get(pathOf(job) + "/result", "Accept", "json").body()).isEqualTo(result.body());
    assertThat(job.at("/result/json")).isEqualTo(RestTest.JSON.readTree(result.body()));
    assertThat(RestTest.header(get(pathOf(job) + "/payload"), TYPE)).isEqualTo(WITH_FILES);
  }

  @Test
  void linkKeepsAnOddNameAndLeadsBelowThePathOfAProxy() throws Exception {
    String name = "a+b&name=c#d 100% ä.txt";
    String header = "; filename*=UTF-8''" + UriUtils.encode(name, UTF_8);
    String job = pathOf(run("mirror", form(part("a", header, "x"))));
    String[] proxy = {"X-Forwarded-Prefix", "/work"};

    String link = RestTest.JSON.readTree(get(job + "/result", proxy).body()).path("a").asString();

    assertThat(link).startsWith("/work/api/v1/" + job + "/files/");
    JsonNode result = RestTest.JSON.readTree(get(job, proxy).body()).path("result");
    assertThat(result.at("/json/a").asString()).isEqualTo(link);
    assertThat(result.at("/files/0/url").asString()).isEqualTo(link);
    var file = get(link.substring("/work".length()), proxy);
    assertThat(file.body()).isEqualTo("x");
    assertThat(nameOf(file)).isEqualTo(name);
  }

  @Test
  void linksCountTowardsTheSizeOfAnInlinedResult() throws Exception {
    JsonNode job =
        run(
            "mirror",
            form(
                IntStream.range(0, 600)
                    .mapToObj(n -> file("a", "n" + n, "x"))
                    .toArray(String[]::new)));

    assertThat(job.at("/result/json").isNull()).isTrue();
    assertThat(RestTest.JSON.readTree(get(pathOf(job) + "/result").body()).path("a")).hasSize(600);
  }

  @Test
  void jobShowsAHundredFilesAndItsResultShowsAll() throws Exception {
    JsonNode job =
        run(
            "mirror",
            form(
                IntStream.range(0, 101)
                    .mapToObj(n -> file("a", "n" + n, "x"))
                    .toArray(String[]::new)));

    assertThat(job.at("/result/files")).hasSize(100);
    assertThat(valueOf(job, "result").path("files")).hasSize(101);
  }

  @Test
  void loneFileKeepsItsNameAndIsNotParsedAsJson() throws Exception {
    JsonNode job =
        succeeded(
            submit(
                ADA,
                "mirror",
                "{broken",
                TYPE,
                Content.JSON,
                DISPOSITION,
                "attachment; filename*=UTF-8''%E6%97%A5%20a.json"));

    var result = get(pathOf(job) + "/result");
    assertThat(result.body()).isEqualTo("{broken");
    assertThat(nameOf(result)).isEqualTo("日 a.json");
    assertThat(job.findValuesAsString("place")).containsExactly("");
  }

  static Stream<String> malformedForms() {
    String file = file("a", "a", "x");
    String json = text("$", quoted("{'a':null}"));
    return Stream.of(
        "",
        form(),
        file,
        file + "--AbC",
        form("--AbC\r\nContent-Type: text/plain\r\n\r\nnameless\r\n"),
        form(text("n".repeat(20_000), "x")),
        form(text("a", "x".repeat((1 << 20) + 1))),
        form(text("$", "{"), file),
        form(text("$", quoted("{'a':null} 1")), file),
        form(text("$", quoted("{'a':'/etc/passwd'}")), file),
        form(json, file, file),
        form(json, file("$", "a", "x"), file),
        form(json, file("%zz", "a", "x")),
        form(json, part("a", "; filename=a\r\nGrapevine-Digest: ../store.db", "")),
        form(json, part("a", "; filename=a\r\nGrapevine-Digest: " + digest("x"), "x")),
        form(json, part("a", "; filename=\"", "x")),
        form(children("{'files':{'':0}}"), file("0", "a", "x")));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("malformedForms")
  void malformedFormIsRefused(String form) throws Exception {
    answer(submit(ADA, "mirror", form), 400, "Problem");
  }

  @Test
  void formWithoutABoundaryIsRefused() throws Exception {
    answer(
        submit(ADA, "mirror", form(text("a", "1")), TYPE, "multipart/form-data"), 400, "Problem");
  }

  @ParameterizedTest
  @CsvSource({
    "..%2F..%2Fpeer.key, peer.key",
    "C%3A%5Cx%5Ca.exe, a.exe",
    ".., file",
    "a%0D%0AX%3A%22%00, a__X___"
  })
  void hostileNameBecomesABaseName(String encoded, String name) throws Exception {
    JsonNode job = run("mirror", form(part("a", "; filename*=UTF-8''" + encoded, "x")));

    assertThat(job.at("/result/files/0/name").asString()).isEqualTo(name);
    assertThat(nameOf(get(pathOf(job) + "/files/" + digest("x") + "?name=" + encoded)))
        .isEqualTo(name);
  }

  @Test
  void idempotencyCoversTheFileAndNotHowItWasSent() throws Exception {
    String key = "Idempotency-Key";
    String inline = form(text("$", "null"), file("$", "a.txt", "once"));
    JsonNode first = succeeded(submit(ADA, "mirror", inline, key, "k"));

    assertThat(
            List.of(
                submit(
                    ADA,
                    "mirror",
                    inline.replace("AbC", "other"),
                    key,
                    "k",
                    TYPE,
                    FORM.replace("AbC", "other")),
                submit(ADA, "mirror", form(text("$", "null"), reference("$", "once")), key, "k"),
                submit(
                    ADA,
                    "mirror",
                    "once",
                    key,
                    "k",
                    TYPE,
                    "text/plain",
                    DISPOSITION,
                    "attachment; filename=a.txt")))
        .map(it -> pathOf(succeeded(it)))
        .containsOnly(pathOf(first));
    answer(submit(ADA, "mirror", inline.replace("once", "else"), key, "k"), 409, "Problem");
    answer(submit(ADA, "mirror", inline.replace("a.txt", "b.txt"), key, "k"), 409, "Problem");
  }

  @Test
  void fileOfAnotherClientIsLikeAMissingOne() throws Exception {
    String form = form(reference("a", "secret"));
    JsonNode whileMissing = answer(submit(BOB, "mirror", form), 422, "Problem");
    assertThat(isMissing(ADA, "secret")).isTrue();

    assertThat(upload(ADA, "secret").statusCode()).isEqualTo(204);
    assertThat(isMissing(ADA, "secret")).isFalse();
    String link = run("mirror", form).at("/result/files/0/url").asString();

    assertThat(get(link).body()).isEqualTo("secret");
    assertThat(isMissing(BOB, "secret")).isTrue();
    assertThat(answer(submit(BOB, "mirror", form), 422, "Problem").path("detail"))
        .isEqualTo(whileMissing.path("detail"));
    answer(call(BOB, "GET", link, ""), 404, "Problem");
    String own = pathOf(succeeded(submit(BOB, "mirror", form(text("a", "1")))));
    answer(call(BOB, "GET", own + "/files/" + digest("secret"), ""), 410, "Problem");
    answer(call(BOB, "GET", own + "/files/" + digest("never sent"), ""), 410, "Problem");
  }

  @Test
  void wrongDigestIsRefused() throws Exception {
    answer(call(ADA, "PUT", "files/" + digest("claimed"), "sent"), 400, "Problem");
    answer(call(ADA, "PUT", "files/abc", "sent"), 400, "Problem");
    answer(
        call(ADA, "POST", "files/missing", quoted("{'digests':[null]}"), TYPE, Content.JSON),
        400,
        "Problem");

    assertThat(isMissing(ADA, "claimed")).isTrue();
    assertThat(isMissing(ADA, "sent")).isTrue();
  }

  @Test
  void uploadCountsOnceInTheQuota() throws Exception {
    String first = "1".repeat(3_000_000);
    String second = "2".repeat(3_000_000);

    assertThat(upload(BOB, first).statusCode()).isEqualTo(204);
    assertThat(upload(BOB, first).statusCode()).isEqualTo(204);
    succeeded(submit(BOB, "mirror", form(reference("a", first))));
    Counter refusals =
        peer.getBean(MeterRegistry.class)
            .counter("grapevine.requests.refused", "reason", "over_quota");
    double before = refusals.count();
    answer(upload(BOB, second), 429, "Problem");
    await().until(() -> refusals.count() == before + 1);
    answer(submit(BOB, "mirror", form(file("a", "a", second))), 429, "Problem");
    assertThat(isMissing(BOB, second)).isTrue();
  }

  @Test
  void payloadAboveTheQuotaIsRefusedForGoodWithTheNameOfTheLimit() throws Exception {
    String content = "3".repeat((4 << 20) + 1);

    for (var refused :
        List.of(
            upload(ADA, content),
            submit(ADA, "mirror", form(file("a", "a", content))),
            submit(ADA, "mirror", content, TYPE, "text/plain"))) {
      assertThat(answer(refused, 413, "Problem").path("detail").asString())
          .contains("4194304", "grapevine.jobs.max-client-waiting-size");
      assertThat(refused.headers().firstValue("Retry-After")).isEmpty();
    }
    assertThat(isMissing(ADA, content)).isTrue();
  }

  @Test
  void payloadFarAboveTheQuotaIsRefusedBeforeItIsSent() throws Exception {
    int port = peer.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    String head =
        String.join(
            "\r\n",
            "POST /api/v1/queues/mirror/jobs HTTP/1.1",
            "Host: 127.0.0.1",
            "Authorization: Bearer " + ADA,
            "Content-Type: text/plain",
            "Content-Length: 6000000",
            "\r\n");
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(head.getBytes(UTF_8));

      assertThat(socket.getInputStream().readNBytes(12)).asString(UTF_8).isEqualTo("HTTP/1.1 413");
    }
  }

  @Test
  void releaseFreesTheQuotaButKeepsTheFileAndMayBeRepeated() throws Exception {
    String first = "4".repeat(3_000_000);
    String second = "5".repeat(3_000_000);
    JsonNode job = succeeded(submit(EVE, "mirror", form(file("a", "a", first))));
    answer(upload(EVE, second), 429, "Problem");

    assertThat(release(EVE, job).statusCode()).isEqualTo(204);

    await().atMost(Duration.ofMinutes(1)).until(() -> upload(EVE, second).statusCode() == 204);
    assertThat(release(EVE, job).statusCode()).isEqualTo(204);
    assertThat(digest(call(EVE, "GET", job.at("/result/files/0/url").asString(), "").body()))
        .isEqualTo(digest(first));
  }

  @Test
  void releaseIsRefusedToAnotherClient() throws Exception {
    String body = quoted("{'type':'mirror','payload':1}");
    JsonNode job = succeeded(call(ADA, "POST", "jobs", body, TYPE, Content.JSON));

    answer(release(EVE, job), 404, "Problem");
  }

  @Test
  void releaseNeedsTheRootOfAFinishedTree() throws Exception {
    JsonNode waiting =
        answer(submit(ADA, "unserved", "x", TYPE, "text/plain", "Prefer", "wait=0"), 202, "Job");
    JsonNode dead =
        answer(
            submit(ADA, "split", quoted("{'type':'reject','payload':1}\n"), TYPE, "text/plain"),
            200,
            "Job");
    JsonNode child = answer(get("jobs/" + dead.at("/failure/job").asString()), 200, "Job");

    assertThat(answer(release(ADA, waiting), 409, "Problem").path("detail").asString())
        .contains("Only a finished job");
    assertThat(answer(release(ADA, child), 409, "Problem").path("detail").asString())
        .contains(dead.path("id").asString());
    assertThat(release(ADA, dead).statusCode()).isEqualTo(204);
  }

  @Test
  void linkServesRangesWithSafeHeaders() throws Exception {
    String link =
        run("mirror", form(part("a", "; filename=a.html\r\nContent-Type: text/html", LARGE)))
            .at("/result/files/0/url")
            .asString();

    var tail = get(link, "Range", "bytes=-3");

    assertThat(tail.statusCode()).isEqualTo(206);
    assertThat(tail.body()).isEqualTo("789");
    assertThat(RestTest.header(tail, DISPOSITION)).startsWith("attachment");
    assertThat(RestTest.header(tail, "Content-Security-Policy")).contains("sandbox");
    assertThat(get(link, "If-None-Match", '"' + digest(LARGE) + '"').statusCode()).isEqualTo(304);
  }

  @Test
  void batchResultsInlineSmallFilesAndReferToTheJobForOtherResults() throws Exception {
    String form =
        form(
            children("{'files':{'':0}}", "{'files':{'':1}}", "{'payload':[null],'files':{'/0':0}}"),
            file("0", "a.txt", "one"),
            file("1", "b.txt", LARGE));

    JsonNode batch = answer(call(ADA, "POST", "batches?type=mirror", form, TYPE, FORM), 200, "Job");

    List<JsonNode> lines = linesOf(batch);
    assertThat(lines.get(0))
        .hasToString(quoted("{'item':1,'name':'a.txt','mediaType':'text/plain','base64':'b25l'}"));
    assertThat(get("jobs/" + lines.get(1).path("job").asString() + "/result").body())
        .isEqualTo(LARGE);
    assertThat(lines.get(2).propertyNames()).containsExactly("item", "job");
  }

  @Test
  void batchNeedsAListWhoseFilesExist() throws Exception {
    for (String first :
        List.of(
            text("a", "1"),
            children("{'files':{'':1}}"),
            children("{'payload':[1],'files':{'/0':0}}"))) {
      answer(
          call(ADA, "POST", "batches?type=mirror", form(first, file("0", "a", "x")), TYPE, FORM),
          400,
          "Problem");
    }
  }

  @Test
  void childrenOfAFinishedTreeSayThatTheirFilesAreGone() throws Exception {
    String list =
        form(
            children(
                "{'type':'mirror','files':{'':0}}",
                "{'type':'mirror','payload':[null],'files':{'/0':0}}"),
            file("0", "a.txt", "part"));
    JsonNode tree = succeeded(submit(ADA, "form", list, TYPE, "text/plain"));

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> {
              List<JsonNode> lines = linesOf(tree);
              assertThat(lines).allMatch(line -> line.has("job"));
              String lone = "jobs/" + lines.get(0).path("job").asString();
              assertThat(succeeded(get(lone)).at("/result/gone")).hasToString("true");
              answer(get(lone + "/payload"), 410, "Problem");
              answer(get(lone + "/result"), 410, "Problem");
              JsonNode file =
                  valueOf(succeeded(get("jobs/" + lines.get(1).path("job").asString())), "result")
                      .at("/files/0");
              assertThat(file.path("gone")).hasToString("true");
              answer(get(file.path("url").asString()), 410, "Problem");
            });
    String search = "jobs?parent=" + tree.path("id").asString() + "&search=";
    assertThat(answer(get(search + "mirror"), 200, "JobPage").path("items")).hasSize(2);
    assertThat(answer(get(search + "part"), 200, "JobPage").path("items")).isEmpty();
    assertThat(tree.findValuesAsString("url"))
        .map(url -> get(url).body())
        .containsExactly("part", "part");
  }

  @Test
  void endpointCannotObtainAFileByItsDigest() throws Exception {
    assertThat(upload(ADA, "kept").statusCode()).isEqualTo(204);

    JsonNode job =
        answer(submit(ADA, "form", form(reference("a", "kept")), TYPE, "text/plain"), 200, "Job");

    assertThat(job.at("/failure/detail").asString()).contains("has to send the bytes");
  }

  @Test
  void commandGetsThePathsOfCopiesThatAreDeletedAfterwards() throws Exception {
    JsonNode job = run("cat", form(file("a", "same.txt", "one"), file("b", "same.txt", "two")));

    List<String> lines = get(pathOf(job) + "/result").body().lines().toList();
    assertThat(lines).hasSize(3).allMatch(line -> line.startsWith(lines.getFirst()));
    assertThat(lines.get(1)).endsWith("/same.txt one");
    assertThat(lines.get(2)).endsWith("/same.txt two");
    await().until(() -> Files.notExists(Path.of(lines.getFirst())));
  }

  @Test
  void failedTreeNamesItsDeepestPartWithItsFilesAndItsTrace() throws Exception {
    String list =
        form(
            children("{'type':'mirror','payload':1}", "{'type':'split','files':{'':0}}"),
            file("0", "scene.txt", quoted("{'type':'reject','payload':1}\n")));

    JsonNode tree = answer(submit(ADA, "form", list, TYPE, "text/plain"), 200, "Job");

    JsonNode part = answer(get("jobs/" + tree.at("/failure/job").asString()), 200, "Job");
    assertThat(part.path("type").asString()).isEqualTo("reject");
    assertThat(part.path("part")).hasToString(quoted("{'number':1,'files':[]}"));
    assertThat(tree.at("/failure/stackTrace").asString()).isEqualTo("in line 7");
    assertThat(tree.at("/failure/detail").asString())
        .contains(
            "child 1 of child 2 (scene.txt), a job of type reject on "
                + part.path("workerName").asString());
    JsonNode listed =
        answer(get("jobs?type=split&parent=" + tree.path("id").asString()), 200, "JobPage")
            .at("/items/0");
    assertThat(listed.path("part")).hasToString(quoted("{'number':2,'files':['scene.txt']}"));
    assertThat(listed.path("failure").propertyNames()).doesNotContain("job", "stackTrace");
  }

  @Test
  void codeVersionIsAnnouncedRecordedAndCountedAlsoForReusedChildren() throws Exception {
    String list =
        quoted("{'type':'mirror','payload':1}\n".repeat(2) + "{'type':'reject','payload':1}\n");

    JsonNode tree = answer(submit(ADA, "split", list, TYPE, "text/plain"), 200, "Job");

    assertThat(RestTest.JSON.readTree(get("workers").body()).findValuesAsString("codeVersion"))
        .containsExactly("v2");
    // The types share their slots, so an award may be declined, and then no code has run.
    assertThat(
            answer(get("jobs?parent=" + tree.path("id").asString()), 200, "JobPage")
                .findParents("codeVersion"))
        .filteredOn(it -> !it.required("end").asString().matches("DECLINED|NOT_BEGUN"))
        .map(it -> it.path("codeVersion").asString())
        .containsExactly("v2", "v2", "v2");
    assertThat(List.of(tree, retried(tree)))
        .map(it -> it.at("/children/codeVersions").toString())
        .containsOnly(quoted("{'mirror':{'v2':2},'reject':{'v2':1}}"));
  }

  @Test
  void deadJobNamesTheFilesOfItsPayload() throws Exception {
    String files = form(file("a", "a.txt", "one"), file("b", "b.txt", "two"));

    assertThat(answer(submit(ADA, "reject", files), 200, "Job").path("payloadFiles"))
        .hasToString(quoted("['a.txt','b.txt']"));
    assertThat(run("mirror", files).propertyNames()).doesNotContain("payloadFiles");
  }

  @Test
  void progressOfAParentCountsItsFailedChildren() throws Exception {
    String list = quoted("{'type':'reject','payload':1}\n{'type':'unserved','payload':1}\n");
    String path =
        pathOf(
            answer(submit(ADA, "split", list, TYPE, "text/plain", "Prefer", "wait=0"), 202, "Job"));

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThat(get(path, "Prefer", "wait=0").body())
                    .contains("1 of 2 children have ended, and 1 failed"));
  }

  @Test
  void progressOfAParentCountsItsLastStep() throws Exception {
    String list = quoted("{'type':'mirror','payload':1}\n{'type':'unserved','last':true}\n");
    String path =
        pathOf(
            answer(submit(ADA, "split", list, TYPE, "text/plain", "Prefer", "wait=0"), 202, "Job"));

    JsonNode tree =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () -> answer(get(path, "Prefer", "wait=0"), 200, "Job"),
                it -> it.path("children").hasNonNull("lastStep"));

    assertThat(tree.at("/progress/percent").asInt()).isEqualTo(50);
    assertThat(tree.at("/progress/message").asString()).isEqualTo("Waiting for its last step");
  }

  @Test
  void endpointLearnsThatAPayloadIsPipedAlsoInARetry() throws Exception {
    JsonNode source = succeeded(submit(ADA, "mirror", "{}", TYPE, Content.JSON));
    String chained = quoted("{'type':'reject','payloadFrom':" + source.path("id") + "}");

    JsonNode piped = answer(call(ADA, "POST", "jobs", chained, TYPE, Content.JSON), 200, "Job");
    JsonNode plain = answer(submit(ADA, "reject", "{}", TYPE, Content.JSON), 200, "Job");

    assertThat(List.of(piped, retried(piped)))
        .map(it -> it.at("/failure/detail").asString())
        .allMatch(it -> it.startsWith("application/json, piped: true"));
    assertThat(plain.at("/failure/detail").asString()).startsWith("application/json, piped: null");
  }

  private static HttpResponse<String> release(String key, JsonNode job) throws Exception {
    return call(key, "POST", pathOf(job) + "/release", "");
  }

  private static JsonNode retried(JsonNode job) throws Exception {
    JsonNode retry = RestTest.JSON.readTree(call(ADA, "POST", pathOf(job) + "/retry", "").body());
    return answer(get(pathOf(retry)), 200, "Job");
  }

  private static String form(String... parts) {
    return String.join("", parts) + "--AbC--\r\n";
  }

  private static String part(String name, String restOfHeaders, String content) {
    return "--AbC\r\nContent-Disposition: form-data; name=\"%s\"%s\r\n\r\n%s\r\n"
        .formatted(name, restOfHeaders, content);
  }

  private static String text(String name, String value) {
    return part(name, "", value);
  }

  private static String file(String place, String name, String content) {
    return part(place, "; filename=\"" + name + "\"\r\nContent-Type: text/plain", content);
  }

  private static String reference(String place, String content) {
    return part(
        place,
        "; filename=a.txt\r\nContent-Type: text/plain\r\nGrapevine-Digest: " + digest(content),
        "");
  }

  private static String children(String... lines) {
    return part(
        "$", "\r\nContent-Type: " + ListTypes.CHILDREN, quoted(String.join("\n", lines)) + "\n");
  }

  private static String quoted(String json) {
    return json.replace('\'', '"');
  }

  private static String digest(String content) {
    return Digest.of(content.getBytes(UTF_8)).hex();
  }

  private static String pathOf(JsonNode job) {
    return "jobs/" + job.path("id").asString();
  }

  private static String nameOf(HttpResponse<String> file) {
    return String.valueOf(
        ContentDisposition.parse(RestTest.header(file, DISPOSITION)).getFilename());
  }

  private static JsonNode valueOf(JsonNode job, String part) throws Exception {
    var response = get(pathOf(job) + "/" + part, "Accept", WITH_FILES);
    assertThat(RestTest.header(response, TYPE)).isEqualTo(WITH_FILES);
    return answer(response, 200, "ValueWithFiles");
  }

  private static List<JsonNode> linesOf(JsonNode parent) throws Exception {
    return get("batches/" + parent.path("id").asString() + "/results")
        .body()
        .lines()
        .sorted()
        .map(RestTest.JSON::readTree)
        .toList();
  }

  private static boolean isMissing(String key, String content) throws Exception {
    String asked = quoted("{'digests':['" + digest(content) + "']}");
    return !answer(call(key, "POST", "files/missing", asked, TYPE, Content.JSON), 200, "Digests")
        .path("digests")
        .isEmpty();
  }

  /** The media type is the one that curl declares by default. */
  private static HttpResponse<String> upload(String key, String content) throws Exception {
    return call(
        key, "PUT", "files/" + digest(content), content, TYPE, "application/x-www-form-urlencoded");
  }

  private static JsonNode run(String type, String form) throws Exception {
    return succeeded(submit(ADA, type, form));
  }

  private static JsonNode succeeded(HttpResponse<String> response) {
    JsonNode job = answer(response, 200, "Job");
    assertThat(job.path("status").asString())
        .as(job.path("failure").toString())
        .isEqualTo("SUCCEEDED");
    return job;
  }

  private static JsonNode answer(HttpResponse<String> response, int status, String schema) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(SCHEMAS.errors(schema, response.body())).isEmpty();
    return RestTest.JSON.readTree(response.body());
  }

  /** The body is a form unless the headers say otherwise. */
  private static HttpResponse<String> submit(
      String key, String type, String body, String... headers) throws Exception {
    return call(
        key,
        "POST",
        "queues/" + type + "/jobs?maxAttempts=1",
        body,
        Stream.concat(Stream.of(TYPE, FORM), Stream.of(headers)).toArray(String[]::new));
  }

  private static HttpResponse<String> get(String path, String... headers) throws Exception {
    return call(ADA, "GET", path, "", headers);
  }

  private static HttpResponse<String> call(
      String key, String method, String path, String body, String... headers) throws Exception {
    URI api =
        URI.create(
            "http://127.0.0.1:"
                + peer.getEnvironment().getProperty("local.server.port")
                + "/api/v1/");
    HttpRequest.Builder request =
        HttpRequest.newBuilder(api.resolve(path))
            .timeout(Duration.ofMinutes(1))
            .headers("Authorization", "Bearer " + key, "Prefer", "wait=30")
            .method(method, BodyPublishers.ofString(body));
    for (int index = 0; index < headers.length; index += 2) {
      request.setHeader(headers[index], headers[index + 1]);
    }
    return RestTest.CLIENT.send(request.build(), BodyHandlers.ofString());
  }
}
