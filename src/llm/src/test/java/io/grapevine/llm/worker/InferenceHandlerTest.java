package io.grapevine.llm.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.selection.Attributes;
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
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.Responses;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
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
  private static final int MAX_ANSWER_SIZE = 1_000;
  private static final String CHAT = "/v1/chat/completions";
  private static final String EVENT = "data: {\"choices\":[{\"delta\":{\"content\":\"x\"}}]}\n\n";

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
    List<HttpUrl> urls = new ArrayList<>();
    for (FakeServer each : servers) {
      urls.add(each.url());
    }
    return new InferenceHandler(
        client,
        urls,
        "sk-1",
        1,
        Map.of("gpt", "llama"),
        new RecentModels(() -> 0),
        MAX_ANSWER_SIZE,
        Runnable::run);
  }

  private static String payload(String url, String body) {
    return "{'url':'%s','conversation':'c','body':%s}".formatted(url, body).replace('\'', '"');
  }

  private static TestContext job(String url, String body) {
    return TestContext.of(payload(url, body));
  }

  private static TestContext streamed() {
    return job(CHAT, "{'model':'m','stream':true}");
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
    assertThat(handler(server, server).models()).containsExactly(new Model("m", 0, "", true));
  }

  @Test
  void bidNamesTheWantedModelAndItsRunTime() throws Exception {
    InferenceHandler handler = handler(server);
    assertThat(handler.readiness(wanted("other")).attributes().values()).isEmpty();
    Readiness cold = handler.readiness(wanted("m:latest"));
    assertThat(cold.attributes().values()).isEqualTo(Map.of("model", "m:latest"));
    assertThat(cold.runTime()).isNull();
    server.json(CHAT, "{\"usage\":{\"completion_tokens\":20}}");
    handler.run(job(CHAT, "{'model':'m'}"));
    Readiness warm = handler.readiness(wanted("m"));
    assertThat(warm.attributes().values()).isEqualTo(Map.of("model", "m"));
    assertThat(warm.runTime()).isNotNull();
  }

  @Test
  void answeredModelCountsAsLoaded() throws Exception {
    try (FakeServer ollama = new FakeServer()) {
      ollama
          .json("/api/version", "{\"version\":\"0.40\"}")
          .json("/api/tags", "{\"models\":[{\"name\":\"m:latest\"}]}")
          .json("/api/ps", "{\"models\":[]}")
          .stream(CHAT, out -> out.write(EVENT.repeat(20).getBytes(UTF_8)));
      InferenceHandler handler = handler(ollama);
      handler.run(streamed());
      assertThat(handler.models()).containsExactly(new Model("m:latest", 0, "", true));
    }
  }

  @Test
  void wholeAnswerIsTheResult() throws Exception {
    server.json(CHAT, "{\"choices\": []}");
    WorkResult result = handler(server).run(job(CHAT, "{'model':'m:latest','x':1.50}"));
    assertThat(result).isEqualTo(WorkResult.of(Content.JSON, "{\"choices\": []}".getBytes(UTF_8)));
    assertThat(server.requests()).last().isEqualTo(CHAT + " {\"x\":1.5,\"model\":\"m\"}");
  }

  @Test
  void streamLeavesAsItComes() throws Exception {
    CountDownLatch first = new CountDownLatch(1);
    server.stream(
        CHAT,
        out -> {
          out.write(EVENT.getBytes(UTF_8));
          out.flush();
          first.await();
          out.write("data: [DONE]\n\n".getBytes(UTF_8));
        });
    ByteArrayOutputStream output =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] source, int offset, int length) {
            super.write(source, offset, length);
            first.countDown();
          }
        };
    TestContext job = new TestContext(streamed().payload(), Duration.ofMinutes(1), output);
    assertThat(handler(server).run(job)).isSameAs(WorkResult.WRITTEN);
    assertThat(output).hasToString(EVENT + "data: [DONE]\n\n");
  }

  @Test
  void ollamaCallIsTranslatedForOtherServers() throws Exception {
    String last =
        "data: {\"choices\":[{\"delta\":{},\"finish_reason\":\"stop\"}]}\n\ndata: [DONE]\n\n";
    server.stream(CHAT, out -> out.write((": hello\n\n" + EVENT + last).getBytes(UTF_8)));
    TestContext job = job("/api/chat", "{'model':'m','messages':[{'role':'user','content':'Hi'}]}");
    assertThat(handler(server).run(job)).isSameAs(WorkResult.WRITTEN);
    assertThat(job.written().toString(UTF_8).lines())
        .hasSize(2)
        .first()
        .asString()
        .contains("\"message\":{\"role\":\"assistant\",\"content\":\"x\"}");
  }

  @ParameterizedTest
  @CsvSource({
    "400, {\"error\":{\"message\":\"no tools\"}}, no tools",
    "400, {\"error\":\"no tools\"}, no tools",
    "422, no tools, no tools"
  })
  void faultOfTheClientIsFinal(int status, String body, String message) throws Exception {
    server.answer(CHAT, status, Map.of(), body);
    assertThat(failure(streamed()))
        .isEqualTo(Failure.permanent(FailureCode.INPUT_REJECTED, message));
  }

  @ParameterizedTest
  @ValueSource(ints = {401, 403})
  void refusedKeyMovesTheJobAndIsNotQuoted(int status) throws Exception {
    server.answer(CHAT, status, Map.of(), "{\"error\":\"Received sk-1\"}");
    Failure failure = failure(streamed());
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).contains("grapevine.inference.key").doesNotContain("sk-1");
  }

  @ParameterizedTest
  @CsvSource({"404, <h1>Not Found</h1>", "404, {\"detail\":\"Not Found\"}", "405, no"})
  void serverWithoutTheCallMovesTheJobWhateverItsWords(int status, String body) throws Exception {
    server.answer(CHAT, status, Map.of(), body);
    Failure failure = failure(streamed());
    assertThat(failure.rulesOutWorker()).isTrue();
    assertThat(failure.detail()).contains("does not have this call");
  }

  @Test
  void lineSeparatorsOfUnicodeInAStreamAreEscaped() throws Exception {
    server.stream(CHAT, out -> out.write(EVENT.replace("x", "\u2028").getBytes(UTF_8)));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    handler(server).run(new TestContext(streamed().payload(), Duration.ofMinutes(1), output));
    assertThat(output.toString(UTF_8)).isEqualTo(EVENT.replace("x", "\\u2028"));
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
    handler(server).run(job(CHAT, "{'model':'m'}"));
    assertThat(server.authorizations()).isNotEmpty().containsOnly("Bearer sk-1");
  }

  @ParameterizedTest
  @ValueSource(ints = {404, 429, 500, 503})
  void otherFailureMovesTheJob(int status) throws Exception {
    server.answer(CHAT, status, Map.of(), "{\"error\":\"not now\"}");
    Failure failure = failure(streamed());
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).endsWith(status + ": not now");
    assertThat(failure.rulesOutWorker()).isEqualTo(status == 404 || status == 500);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "data: {\"error\":{\"message\":\"out of memory\"}}\n\n",
        "event: error\ndata: {\"type\":\"error\"}\n\n",
        "{\"error\":\"x\"}\n"
      })
  void streamWithoutAnAnswerMovesTheJob(String body) throws Exception {
    server.stream(CHAT, out -> out.write(body.getBytes(UTF_8)));
    TestContext job = streamed();
    assertThat(failure(job).retryable()).isTrue();
    assertThat(job.written().size()).isZero();
  }

  @Test
  void modelOfShowMayBeAName() throws Exception {
    TestContext job = job("/api/show", "{'model':'','name':'m'}");
    assertThat(handler(server).run(job).content().isJson()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "messages; {'type':'image_url','image_url':{'url':'http://10.0.0.1/'}}",
        "messages; {'type':'tool_result','content':[{'source':{'type':'url','url':'http://a/'}}]}",
        "input; {'type':'input_image','image_url':'file:///etc/passwd'}"
      })
  void modelServerFetchesNoImages(String member, String part) throws Exception {
    String body =
        "{'model':'m','%s':[{'content':'a'},{'output':[],'content':[%s]}]}".formatted(member, part);
    assertThat(failure(job(CHAT, body)).detail()).contains("data: URL");
    server.json(CHAT, "{}");
    handler(server).run(job(CHAT, body.replaceAll("http:[^']*|file:[^']*", "data:image/png,x")));
  }

  @Test
  void modelServerCallsNoTools() throws Exception {
    String body = "{'model':'m','tools':[{'type':'mcp','server_url':'http://10.0.0.1/'}]}";
    assertThat(failure(job("/v1/responses", body)).detail()).contains("no other addresses");
  }

  @Test
  void missingModelMovesTheJob() throws Exception {
    assertThat(failure(job(CHAT, "{'model':'other'}")).retryable()).isTrue();
    assertThat(failure(job(CHAT, "{}")).retryable()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void serverThatStartsAgainGetsNoJobs(boolean isClosed) throws Exception {
    InferenceHandler handler = handler(server);
    assertThat(handler.models()).hasSize(1);
    if (isClosed) {
      server.close();
    } else {
      server.answer("/v1/models", 503, Map.of(), "").answer(CHAT, 503, Map.of(), "");
    }
    Failure failure =
        catchThrowableOfType(WorkFailedException.class, () -> handler.run(streamed())).failure();
    assertThat(failure.retryable()).isTrue();
    assertThat(handler.readiness(wanted("m")).obstacle()).contains("no model server");
    assertThat(handler.models()).isEmpty();
  }

  @Test
  void ollamaGetsTheLimitOfTokensByItsOlderName() throws Exception {
    server
        .json("/api/version", "{\"version\":\"1\"}")
        .json("/api/tags", "{\"models\":[{\"name\":\"m\"}]}")
        .json(CHAT, "{}");
    handler(server).run(job(CHAT, "{'model':'m','max_completion_tokens':3}"));
    assertThat(server.requests().getLast()).contains("\"max_tokens\":3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void usageIsACommentUnlessTheClientAsksForIt(boolean asks) throws Exception {
    String usage = "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":2}}\n\n";
    server.stream(CHAT, out -> out.write((EVENT + usage).getBytes(UTF_8)));
    TestContext job =
        job(CHAT, "{'model':'m','stream':true,'stream_options':{'include_usage':" + asks + "}}");
    handler(server).run(job);
    assertThat(server.requests().getLast()).contains("\"include_usage\":true");
    assertThat(job.written()).hasToString(EVENT + (asks ? "" : ": usage ") + usage);
  }

  @Test
  void aliasSharesTheSlotsOfItsModel() throws Exception {
    try (FakeServer llama = FakeServer.withModel("llama").json(CHAT, "{}")) {
      InferenceHandler handler = handler(server, llama);
      assertThat(handler.models()).map(Model::name).containsExactly("m", "gpt", "llama");
      Readiness ofAlias = handler.readiness(wanted("gpt"));
      assertThat(ofAlias.sharesSlotsWith(handler.readiness(wanted("llama")))).isTrue();
      assertThat(ofAlias.sharesSlotsWith(handler.readiness(wanted("m")))).isFalse();
      handler.run(job(CHAT, "{'model':'gpt'}"));
      assertThat(llama.requests().getLast()).contains("\"llama\"");
    }
  }

  @Test
  void audioLeavesAsAForm() throws Exception {
    String path = "/v1/audio/transcriptions";
    server.answer(path, 200, Map.of("Content-Type", "text/plain"), "Hello");
    String body =
        "{'model':'M','x[]':['a','b'],'a\\r\\nb':1,'file':{'name':'../my.wav','data':'UklGRg=='}}";
    assertThat(handler(server).run(job(path, body)).content().bytes().text()).isEqualTo("Hello");
    assertThat(server.requests().getLast())
        .containsSubsequence("x[]", "\r\na\r\n", "x[]", "\r\nb\r\n", "model", "\r\nm\r\n")
        .containsSubsequence("filename=\"audio.wav\"", "RIFF")
        .doesNotContain("name=\"a\r", "\r\n1\r\n");
  }

  @Test
  void abortEndsARequestThatHasNoAnswer() throws Exception {
    ServerClient hung = new ServerClient(client, server.url(), null, 1, Map.of());
    server.stream(
        CHAT,
        _ -> {
          hung.abortAll();
          end.await();
        });
    assertThatThrownBy(
            () -> hung.send(CHAT, null, Duration.ofMinutes(1), it -> Responses.body(it, 1)))
        .isInstanceOf(ServerClient.HangException.class);
  }

  @Test
  void pullHandlerAnnouncesOllamaAndNoOtherServer() throws Exception {
    PullHandler other = new PullHandler(handler(server), false, () -> Attributes.NONE);
    assertThat(other.subtypes().getFirst().details().find("server")).isEmpty();

    server.json("/api/version", "{\"version\":\"1\"}").json("/api/tags", "{\"models\":[]}");
    PullHandler ollama = new PullHandler(handler(server), false, () -> Attributes.NONE);
    assertThat(ollama.subtypes().getFirst().details().find("server")).contains("Ollama");
  }

  @Test
  void pullNeedsTheLeaveOfTheOwnerAndReportsWhatOllamaSays() throws Exception {
    server
        .json("/api/version", "{\"version\":\"1\"}")
        .json("/api/tags", "{\"models\":[]}")
        .json("/api/pull", "{\"total\":2,\"completed\":1}\n{\"status\":\"success\"}\n");
    TestContext job = TestContext.of("{\"model\":\"m\",\"insecure\":true}");
    PullHandler closed = new PullHandler(handler(server), false, () -> Attributes.NONE);
    PullHandler open = new PullHandler(handler(server), true, () -> Attributes.NONE);

    assertThat(closed.readiness(Requirements.NONE).obstacle()).contains("allow-pull");
    assertThatThrownBy(() -> closed.run(job)).hasMessageContaining("allow-pull");
    assertThat(server.requests()).noneMatch(one -> one.contains("pull"));
    assertThat(open.run(job).content().isJson()).isTrue();
    assertThat(server.requests()).last().isEqualTo("/api/pull {\"model\":\"m\"}");
    server.json("/api/pull", "{\"error\":\"no such model\"}");
    assertThatThrownBy(() -> open.run(job)).hasMessage("Ollama: no such model");
  }

  @ParameterizedTest
  @CsvSource({
    "llama3.2:3b, true",
    "me/m, true",
    "hf.co/me/m:Q8_0, true",
    "evil.example/me/m, false",
    "localhost/me/m, false",
    "10.0.0.1/m, false",
    "http://a/b/c, false",
    "../m, false"
  })
  void pullCallsNoOtherRegistry(String model, boolean isValid) throws Exception {
    HandlerCatalog catalog =
        new HandlerCatalog(List.of(new PullHandler(handler(), true, () -> Attributes.NONE)));
    Content payload = WorkResult.json(Map.of("model", model)).content();
    assertThat(catalog.check(PullHandler.TYPE, payload).isEmpty()).isEqualTo(isValid);
  }

  @Test
  void answerHasALimit() throws Exception {
    server.json(CHAT, "1".repeat(MAX_ANSWER_SIZE + 1));
    assertThat(failure(job(CHAT, "{'model':'m'}")).retryable()).isFalse();
    server.stream(CHAT, out -> out.write(("data:" + "1".repeat(2 << 20)).getBytes(UTF_8)));
    Failure failure = failure(job("/api/chat", "{'model':'m','messages':[1]}"));
    assertThat(failure.detail()).contains("too long");
  }

  @Test
  void freeServerGetsTheRequest() throws Exception {
    CountDownLatch busy = new CountDownLatch(1);
    try (FakeServer second = FakeServer.withModel("m")) {
      InferenceHandler handler = handler(server, second);
      server.stream(
          CHAT,
          out -> {
            busy.countDown();
            end.await();
          });
      second.json(CHAT, "{}");
      CompletableFuture<WorkFailedException> first =
          CompletableFuture.supplyAsync(
              () -> catchThrowableOfType(WorkFailedException.class, () -> handler.run(streamed())));
      busy.await();
      assertThat(handler.run(job(CHAT, "{'model':'m'}")).content().size()).isEqualTo(2);
      end.countDown();
      assertThat(first.join()).hasMessageContaining("empty");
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
    server.stream(
        CHAT,
        out -> {
          while (!end.await(5, TimeUnit.MILLISECONDS)) {
            out.write(EVENT.getBytes(UTF_8));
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
              streamed().payload(),
              Duration.ofMinutes(1),
              null,
              1,
              Map.of()),
          heard);
      begun.await();
      runner.stop(Runs.assignment(1));
      assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
    }
    assertThat(server.disconnected().await(10, TimeUnit.SECONDS)).isTrue();
  }
}
