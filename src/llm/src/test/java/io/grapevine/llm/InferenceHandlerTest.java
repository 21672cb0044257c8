package io.grapevine.llm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.Runners;
import io.grapevine.work.Runs;
import io.grapevine.work.TestContext;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class InferenceHandlerTest {
  private static final String CHAT = "/v1/chat/completions";
  private static final Map<String, String> JSON = Map.of("Content-Type", Content.JSON);

  private FakeServer server;
  private BoundedHttpClient client;
  private final CountDownLatch end = new CountDownLatch(1);

  @BeforeEach
  void serve() throws Exception {
    server = FakeServer.withModel("m");
    client = new BoundedHttpClient(SSLContext.getDefault(), Duration.ofSeconds(5), 8);
  }

  @AfterEach
  void stop() {
    end.countDown();
    server.close();
    client.close();
  }

  /** A handler that looks at its servers in the thread that asks. */
  private InferenceHandler handler(FakeServer... servers) {
    return new InferenceHandler(
        Stream.of(servers).map(it -> new ModelServer(clientOf(it), Runnable::run)).toList(), true);
  }

  private ServerClient clientOf(FakeServer fake) {
    return new ServerClient(client, fake.url(), "sk-1", 1, Map.of("gpt", "llama"));
  }

  private static String payload(String url, String body) {
    return "{'url':'%s','body':%s}".formatted(url, body).replace('\'', '"');
  }

  private static TestContext job(String url, String body) {
    return TestContext.of(payload(url, body));
  }

  private static TestContext chat() {
    return job(CHAT, "{'model':'m'}");
  }

  private static Requirements wanted(String model) {
    return new Requirements(List.of(new Requirement("model", Comparison.EQUALS, model)), List.of());
  }

  private Failure failure(WorkContext job) {
    InferenceHandler handler = handler(server);
    return catchThrowableOfType(WorkFailedException.class, () -> handler.run(job)).failure();
  }

  @Test
  void workerWithoutAModelServerIsNotReady() throws Exception {
    assertThat(handler().readiness(Requirements.NONE).obstacle()).isNotNull();
    FakeServer empty = new FakeServer().json("/v1/models", "{\"data\":[]}");
    try (empty) {
      assertThat(handler(empty).readiness(Requirements.NONE).obstacle()).isNotNull();
    }
    assertThat(handler(server).readiness(Requirements.NONE)).isEqualTo(Readiness.READY);
  }

  @Test
  void bidNamesTheWantedModelOnlyIfAServerHasIt() {
    InferenceHandler handler = handler(server);
    assertThat(handler.readiness(wanted("other")).attributes().values()).isEmpty();
    assertThat(handler.readiness(wanted("m:latest")).attributes().values())
        .isEqualTo(Map.of("model", "m:latest"));
  }

  @Test
  void wholeAnswerIsTheResult() throws Exception {
    server.json(CHAT, "{\"choices\": []}");
    WorkResult result = handler(server).run(job(CHAT, "{'model':'m:latest','x':1.50}"));
    assertThat(result).isEqualTo(WorkResult.of(Content.JSON, "{\"choices\": []}".getBytes(UTF_8)));
    assertThat(server.requests()).last().isEqualTo(CHAT + " {\"x\":1.5,\"model\":\"m\"}");
  }

  @ParameterizedTest
  @ValueSource(strings = {CHAT, "/v1/completions", "/v1/responses", "/v1/embeddings", "/v1/rerank"})
  void callIsAcceptedAndSentToItsPath(String path) throws Exception {
    InferenceHandler handler = handler(server.json(path, "{}"));
    TestContext job = job(path, "{'model':'m','stream':false}");

    assertThat(new HandlerCatalog(List.of(handler)).check(InferenceHandler.TYPE, job.payload()))
        .isEmpty();
    handler.run(job);
    assertThat(server.requests().getLast()).startsWith(path + " ");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "/v1/completions; {'model':'m','stream':true}; cannot be streamed",
        "/v1/completions; {'model':'two words'}; without spaces",
        "/v1/completions; {}; model",
        "/api/pull; {'model':'m'}; /url",
        "/v1/completions/../../api/delete; {'model':'m'}; /url"
      })
  void invalidPayloadIsRefusedAtSubmission(String path, String body, String reason) {
    HandlerCatalog catalog = new HandlerCatalog(List.of(handler()));
    assertThat(catalog.check(InferenceHandler.TYPE, job(path, body).payload()))
        .singleElement()
        .asString()
        .contains(reason);
  }

  @ParameterizedTest
  @CsvSource({
    "400, {\"error\":{\"message\":\"no tools\"}}, no tools",
    "400, {\"error\":\"no tools\"}, no tools",
    "422, no tools, no tools"
  })
  void faultOfTheClientIsFinal(int status, String body, String message) throws Exception {
    server.answer(CHAT, status, JSON, body);
    assertThat(failure(chat())).isEqualTo(Failure.permanent(FailureCode.INPUT_REJECTED, message));
  }

  @ParameterizedTest
  @ValueSource(ints = {401, 403})
  void refusedKeyMovesTheJobAndIsNotQuoted(int status) throws Exception {
    server.answer(CHAT, status, JSON, "{\"error\":\"Received sk-1\"}");
    Failure failure = failure(chat());
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).contains("grapevine.inference.key").doesNotContain("sk-1");
  }

  @ParameterizedTest
  @CsvSource({
    "404, <h1>Not Found</h1>",
    "404, {\"detail\":\"Not Found\"}",
    "405, no",
    "501, {\"error\":{\"message\":\"no embeddings\"}}",
    "200, {\"error\":\"Unexpected endpoint or method.\"}"
  })
  void serverWithoutTheCallMovesTheJobWhateverItsWords(int status, String body) throws Exception {
    server.answer(CHAT, status, JSON, body);
    Failure failure = failure(chat());
    assertThat(failure.rulesOutWorker()).isTrue();
    assertThat(failure.detail()).contains("does not support this endpoint");
  }

  @Test
  void jobRequiresOnlyTheModelThatItsBodyNames() throws Exception {
    InferenceHandler handler = handler();
    assertThat(handler.requirements(job(CHAT, "{'model':'tiny'}").payload()).hard())
        .isEqualTo(wanted("tiny").hard());
    for (String body : List.of("{}", "{'model':7}", "{'x':{'model':'tiny'}}")) {
      assertThat(handler.requirements(job(CHAT, body).payload()).hard()).isEmpty();
    }
  }

  @Test
  void modelServerGetsItsKey() throws Exception {
    server.json(CHAT, "{}");
    handler(server).run(chat());
    assertThat(server.headers("Authorization")).isNotEmpty().containsOnly("Bearer sk-1");
  }

  @ParameterizedTest
  @ValueSource(ints = {404, 429, 500, 503})
  void otherFailureCanBeRetriedAtAnyWorker(int status) throws Exception {
    server.answer(CHAT, status, JSON, "{\"error\":\"not now\"}");
    Failure failure = failure(chat());
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).endsWith(status + ": not now");
    assertThat(failure.rulesOutWorker()).isFalse();
  }

  @Test
  void answerThatIsNotJsonCanBeRetried() {
    server.answer(CHAT, 200, Map.of("Content-Type", "text/html"), "<html>");
    Failure failure = failure(chat());
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).contains("response is not JSON");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "messages; {'type':'image_url','image_url':{'url':'http://a.invalid/'}}",
        "messages; {'type':'tool_result','content':[{'source':{'type':'url','url':'http://a/'}}]}",
        "input; {'video':null,'image':'http://a.invalid/'}",
        "input; {'video':'file:///etc/passwd'}",
        "input; {'type':'input_image','image_url':'file:///etc/passwd'}"
      })
  void modelServerFetchesNoImages(String member, String part) throws Exception {
    String body =
        "{'model':'m','%s':[{'content':'a'},{'output':[],'content':[%s]}]}".formatted(member, part);
    assertThat(failure(job(CHAT, body)).detail()).contains("data: URL");
    server.json(CHAT, "{}");
    handler(server).run(job(CHAT, body.replaceAll("http:[^']*|file:[^']*", "data:image/png,x")));
  }

  /** The model server is a mock that fetches nothing, so these URLs are never dialled. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "'messages':[{'content':[{'type':'input_audio','input_audio':{'data':'URL'}}]}]",
        "'messages':[{'content':[{'type':'input_audio','input_audio':{'url':'URL'}}]}]",
        "'messages':[{'content':[{'type':'input_video','input_video':{'data':'URL'}}]}]",
        "'messages':[{'content':[{'video_url':{'url':'data:,','data':'URL'}}]}]",
        "'messages':[{'content':[{'type':'text','text':'a','hologram':[{'at':' URL'}]}]}]",
        "'messages':[{'content':[{'type':'image','content':'URL'}]}]",
        "'messages':[{'content':{'arguments':{'image_url':{'url':'URL'}}}}]",
        "'messages':[{'content':[{'type':'file','file':{'file_data':'FILE:/etc/passwd'}}]}]",
        "'messages':[{'content':[{'input_audio':{'data':'ht\\ttp://a.invalid/'}}]}]",
        "'input':[{'type':'function_call_output','output':[{'file_url':'URL'}]}]",
        "'input':[{'text':'a','audio':'/etc/passwd'}]",
        "'prompt':{'content':[{'type':'image_url','image_url':{'url':'URL'}}]}",
        "'content':[{'content':[{'type':'image_url','image_url':{'url':'URL'}}]}]",
        "'documents':[{'text':'a','image':['data:,','URL']}]",
        "'image_data':['URL']",
        "'tools':[{'type':'mcp','server_url':'URL'}]",
        "'mcp_servers':[]"
      })
  void modelServerGetsNoUrlToFetch(String members) {
    String body = "{'model':'m',%s}".formatted(members.replace("URL", server.url() + "media"));

    assertThat(failure(job(CHAT, body)).detail()).contains("remote URLs are not allowed");
    assertThat(server.requests()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'messages':[{'content':'URL'},{'content':[{'type':'text','text':'URL'}]}]",
        "'messages':[{'tool_calls':[{'function':{'name':'http','arguments':{'url':'URL'}}}]}]",
        "'messages':[{'content':[{'type':'input_audio','input_audio':{'data':'/9j/4A=='}}]}]",
        "'messages':[{'content':[{'image_url':{'url':'data:image/png,x','detail':'low'}}]}]",
        "'input':['URL'],'instructions':'URL','metadata':{'url':'URL'}",
        "'input':[{'type':'function_call_output','call_id':'http.get:0','output':'URL'}]",
        "'input':[{'content':[{'type':'output_text','text':'a','annotations':[{'url':'URL'}]}]}]",
        "'prompt':'URL','stop':['https://']",
        "'query':'URL','documents':['URL',{'text':'URL'}]",
        "'tools':[{'function':{'parameters':{'$schema':'URL','properties':{'url':{}}}}}]",
        "'tools':[{'description':'URL','parameters':{'$schema':'URL'}}]",
        "'response_format':{'json_schema':{'schema':{'$schema':'URL'}}}"
      })
  void textAndDataMayContainUrls(String members) throws Exception {
    String body = "{'model':'m',%s}".formatted(members.replace("URL", server.url() + "page"));

    handler(server.json(CHAT, "{}")).run(job(CHAT, body));

    assertThat(server.requests().getLast()).startsWith(CHAT);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "{'error':'out of memory'}; out of memory",
        "{'data':[{'a':1}],'error':{'message':'out of memory'},'b':2}; out of memory",
        "{'status':'failed','error':{'code':7}}; 7",
        "{'status':'queued','error':null}; its status is queued",
        "{'object':'error','code':500}; its object is error",
        "{'choices':[{'error':{'message':'crashed'}},{}]}; crashed",
        "{'choices':[{'text':'half','finish_reason':'abort'}]}; finish_reason is abort",
        "{'choices':[{'text':'half; incomplete",
        "{'choices':[; incomplete",
        "{'choices':[]} {'error':'crashed'}; not JSON",
        "data: {'error':'crashed'}; not JSON",
        "\" \"; not JSON"
      })
  void errorWithStatus200FailsTheAttempt(String body, String detail) {
    server.json(CHAT, body.replace('\'', '"'));

    Failure failure = failure(chat());

    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).contains(detail);
  }

  @Test
  void answerThatOnlyMentionsAnErrorIsAResult() throws Exception {
    String answer =
        """
        {"error":null,"status":"completed","metadata":{"error":"a"},
         "choices":[{"message":{"content":"error"},"finish_reason":"length"}]}
        """;

    assertThat(handler(server.json(CHAT, answer)).run(chat()).content().bytes().text())
        .isEqualTo(answer);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "/v1/chat/completions; /api/chat; 'messages':[{'role':'user','content':'long'}];"
            + " 'content':'long'",
        "/v1/chat/completions; /api/chat; 'messages':[{'content':[{'text':'long'}]}];"
            + " 'content':'long'",
        "/v1/chat/completions; /api/chat; 'messages':[{'content':[{'image_url':'data:,AA'}]}];"
            + " 'images':['AA']",
        "/v1/chat/completions; /api/chat; 'messages':[{'tool_calls':[{'function':{'arguments':'{"
            + " }'}}]}]; 'arguments':{}",
        "/v1/chat/completions; /api/chat; 'tools':[{'type':'function'}];"
            + " 'tools':[{'type':'function'}]",
        "/v1/responses; /api/chat; 'input':'long'; 'role':'user','content':'long'",
        "/v1/responses; /api/chat; 'instructions':'long'; 'role':'system','content':'long'",
        "/v1/responses; /api/chat; 'input':[{'output':'long'}]; 'role':'tool','content':'long'",
        "/v1/completions; /api/generate; 'prompt':'long'; 'prompt':'long'",
        "/v1/embeddings; /api/embed; 'input':['long']; 'input':['long']"
      })
  void promptThatOllamaWouldShortenIsRejected(
      String path, String own, String members, String sent) {
    server
        .json("/api/version", "{\"version\":\"1\"}")
        .json("/api/tags", "{\"models\":[{\"name\":\"m\"}]}")
        .json(path, "{}")
        .answer(own, 400, JSON, "{\"error\":\"too long\"}");

    assertThat(failure(job(path, "{'model':'m',%s}".formatted(members))))
        .isEqualTo(Failure.permanent(FailureCode.INPUT_REJECTED, "too long"));
    assertThat(server.requests().getLast().replace('"', '\''))
        .startsWith(own)
        .contains("'truncate':false", sent);
  }

  @Test
  void ollamaMayShortenAPromptIfTheRequestSaysSo() throws Exception {
    server
        .json("/api/version", "{\"version\":\"1\"}")
        .json("/api/tags", "{\"models\":[{\"name\":\"m\"}]}")
        .json("/v1/responses", "{}");

    handler(server).run(job("/v1/responses", "{'model':'m','input':'a','truncation':'auto'}"));

    assertThat(server.requests()).noneMatch(request -> request.startsWith("/api/chat"));
  }

  @Test
  void modelBehindARouterHasItsOwnSlotsOnceItIsLoaded() {
    server
        .json("/props", "{\"role\":\"router\"}")
        .json("/props?autoload=false&model=org%2Fa%3AQ4", "{\"total_slots\":8}")
        .json("/props?autoload=false&model=b", "{\"total_slots\":2}")
        .json(
            "/v1/models",
            """
            {"data":[{"id":"org/a:Q4","owned_by":"llamacpp","status":{"value":"loaded"}},
             {"id":"b","status":{"value":"loaded"}},{"id":"c","status":{"value":"unloaded"}}]}
            """);
    InferenceHandler handler = handler(server);

    assertThat(Stream.of("org/a:Q4", "b", "c").map(it -> handler.readiness(wanted(it)).slots()))
        .containsExactly(8, 2, 1);
  }

  @Test
  void missingModelMovesTheJob() throws Exception {
    assertThat(failure(job(CHAT, "{'model':'other'}")).retryable()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void serverThatStartsAgainGetsNoJobs(boolean isClosed) throws Exception {
    InferenceHandler handler = handler(server);
    assertThat(handler.readiness(wanted("m")).slots()).isOne();
    if (isClosed) {
      server.close();
    } else {
      server.answer("/v1/models", 503, Map.of(), "").answer(CHAT, 503, Map.of(), "");
    }
    Failure failure =
        catchThrowableOfType(WorkFailedException.class, () -> handler.run(chat())).failure();
    assertThat(failure.retryable()).isTrue();
    assertThat(handler.readiness(wanted("m")).obstacle()).contains("no model server");
  }

  @Test
  void ollamaGetsTheLimitOfTokensByItsOlderName() throws Exception {
    server
        .json("/api/version", "{\"version\":\"1\"}")
        .json("/api/tags", "{\"models\":[{\"name\":\"m\"}]}")
        .json("/api/chat", "{}")
        .json(CHAT, "{}");
    handler(server).run(job(CHAT, "{'model':'m','max_completion_tokens':3}"));
    assertThat(server.requests().getLast()).contains("\"max_tokens\":3");
  }

  @Test
  void aliasSharesTheSlotsOfItsModel() throws Exception {
    try (FakeServer llama = FakeServer.withModel("llama").json(CHAT, "{}")) {
      InferenceHandler handler = handler(server, llama);
      Readiness ofAlias = handler.readiness(wanted("gpt"));
      assertThat(ofAlias.sharesSlotsWith(handler.readiness(wanted("llama")))).isTrue();
      assertThat(ofAlias.sharesSlotsWith(handler.readiness(wanted("m")))).isFalse();
      handler.run(job(CHAT, "{'model':'gpt'}"));
      assertThat(llama.requests().getLast()).contains("\"llama\"");
    }
  }

  @Test
  void namesWithOneDigestShareTheirSlots() {
    server
        .json("/api/version", "{\"version\":\"1\"}")
        .json(
            "/api/tags",
            """
            {"models":[{"name":"a","digest":"1"},{"name":"b","digest":"1"},{"name":"c","digest":"2"}]}
            """);
    InferenceHandler handler = handler(server);
    Readiness first = handler.readiness(wanted("a"));
    assertThat(first.sharesSlotsWith(handler.readiness(wanted("b")))).isTrue();
    assertThat(first.sharesSlotsWith(handler.readiness(wanted("c")))).isFalse();
  }

  /** The server of llama-cpp-python lists its models only between two requests. */
  @Test
  @Tag("slow")
  void requestSucceedsAlthoughItsServerAnswersNoProbesMeanwhile() throws Exception {
    InferenceHandler handler = handler(server);
    CountDownLatch begun = new CountDownLatch(1);
    AtomicInteger probes = new AtomicInteger();
    server.slowJson(
        CHAT,
        out -> {
          begun.countDown();
          end.await();
          out.write(new byte[] {'{', '}'});
        });
    FutureTask<String> answer =
        new FutureTask<>(() -> handler.run(chat()).content().bytes().text());
    Thread.ofVirtual().start(answer);
    begun.await();
    server.slowJson(
        "/v1/models",
        _ -> {
          probes.incrementAndGet();
          end.await();
        });

    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> handler.readiness(wanted("m")).obstacle() != null && probes.get() >= 3);
    end.countDown();

    assertThat(answer.get()).isEqualTo("{}");
  }

  @Test
  void answerLargerThanAMegabyteIsWrittenToTheOutput() throws Exception {
    String answer = "{\"data\":[%s1]}".formatted("0.5,".repeat(500_000));
    server.json(CHAT, answer);
    TestContext job = chat();
    var result = handler(server).run(job).content().bytes();

    assertThat(result.heapSize()).isZero();
    assertThat(result.text()).isEqualTo(answer);
  }

  @Test
  void freeServerGetsTheRequest() throws Exception {
    CountDownLatch busy = new CountDownLatch(1);
    try (FakeServer second = FakeServer.withModel("m")) {
      InferenceHandler handler = handler(server, second);
      server.slowJson(
          CHAT,
          out -> {
            busy.countDown();
            end.await();
            out.write("[1]".getBytes(UTF_8));
          });
      second.json(CHAT, "{}");
      FutureTask<WorkResult> first = new FutureTask<>(() -> handler.run(chat()));
      Thread.startVirtualThread(first);
      busy.await();
      assertThat(handler.run(chat()).content().size()).isEqualTo(2);
      end.countDown();
      assertThat(first.get().content().bytes().text()).isEqualTo("[1]");
    }
  }

  @Test
  void modelHasTheSlotsOfAllServersThatHaveIt() throws Exception {
    try (FakeServer large = FakeServer.withModel("m").json("/props", "{\"total_slots\":4}");
        FakeServer other = FakeServer.withModel("n")) {
      InferenceHandler handler = handler(server, large, other);
      assertThat(handler.readiness(wanted("m")).slots()).isEqualTo(5);
      assertThat(handler.readiness(wanted("n")).slots()).isEqualTo(1);
    }
  }

  @Test
  void interruptStopsTheModelServer() throws Exception {
    CountDownLatch begun = new CountDownLatch(1);
    server.slowJson(
        CHAT,
        out -> {
          while (!end.await(5, TimeUnit.MILLISECONDS)) {
            out.write(' ');
            out.flush();
            begun.countDown();
          }
        });
    InferenceHandler handler = handler(server);
    Runs heard = new Runs();
    try (HandlerRunner runner =
        Runners.of(new HandlerCatalog(List.of(handler)), Map.of(InferenceHandler.TYPE, 1))) {
      runner.start(
          new StartRun(
              Runs.assignment(1),
              InferenceHandler.TYPE,
              chat().payload(),
              Duration.ofMinutes(1),
              null,
              1,
              Map.of(),
              List.of(),
              false),
          heard);
      begun.await();
      runner.stop(Runs.assignment(1));
      assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
    }
    assertThat(server.disconnected().await(10, TimeUnit.SECONDS)).isTrue();
  }
}
