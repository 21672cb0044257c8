package io.grapevine.work.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.files.FileFolder;
import io.grapevine.files.Workspace;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Progress;
import io.grapevine.job.selection.Readiness;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.RawServer;
import io.grapevine.work.TestContext;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An endpoint that answers later. */
class EndpointCallTest {
  /** What the endpoint answers, one after the other: status and headers, then the body. */
  private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();

  private final CountDownLatch polled = new CountDownLatch(2);
  private volatile String deleted = "200 OK";
  private RawServer server;
  private BoundedHttpClient client;

  @BeforeEach
  void serve() throws Exception {
    server = new RawServer(this::answer);
    client = new BoundedHttpClient(SSLContext.getDefault(), Duration.ofSeconds(5), 8);
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    client.close();
  }

  private void answer(String request, OutputStream out) throws IOException {
    polled.countDown();
    String next = answers.size() > 1 ? answers.remove() : answers.element();
    String answer = request.startsWith("DELETE") && !next.isEmpty() ? deleted : next;
    if (answer.startsWith("HTTP/")) {
      out.write(answer.getBytes(StandardCharsets.UTF_8));
    } else if (!answer.isEmpty()) {
      String[] parts = answer.split("\n\n", 2);
      byte[] body = parts.length < 2 ? new byte[0] : parts[1].getBytes(StandardCharsets.UTF_8);
      out.write(RawServer.response(parts[0].replace("\n", "\r\n"), body));
    }
  }

  private Content run(WorkContext job) throws Exception {
    HttpEndpoint endpoint =
        HttpForwardHandlerTest.endpoint(server.url("/a/work?x"), Map.of("X-Api-Key", "secret"));
    return new HttpForwardHandler(endpoint, client, new EndpointSlots(endpoint, client))
        .run(job)
        .content();
  }

  private List<String> requestLines() {
    return server.requests().stream()
        .map(head -> head.split("\n", 2)[0].replace(" HTTP/1.1", ""))
        .toList();
  }

  @Test
  void acceptedJobIsPolledUntilItsResult() throws Exception {
    String type = "Content-Type: application/json";
    answers.add("202 Accepted\nLocation: runs/1\n" + type + "\n\n{\"percent\": 0}");
    answers.add("202 Accepted\n" + type + "\n\n{\"percent\": 40.5, \"message\": \"page 4\"}");
    answers.add("202 Accepted\nLocation: /runs/2\n" + type + "\n\nnonsense");
    answers.add("200 OK\n" + type + "\n\n[1]");
    WatchedContext job = new WatchedContext(TestContext.of("{}"), new ArrayList<>());
    assertThat(run(job).bytes().array()).asString(StandardCharsets.UTF_8).isEqualTo("[1]");
    assertThat(job.heard).containsExactly(new Progress(0, ""), new Progress(40, "page 4"));
    assertThat(requestLines())
        .containsExactly("POST /a/work?x", "GET /a/runs/1", "GET /a/runs/1", "GET /runs/2");
    assertThat(server.requests()).allSatisfy(head -> assertThat(head).contains("X-Api-Key:"));
  }

  @Test
  void redirectedResultIsFetched() throws Exception {
    answers.add("202 Accepted\nLocation: /runs/1");
    answers.add("303 See Other\nLocation: /results/1");
    answers.add("200 OK\nContent-Type: text/plain\n\nyes");
    assertThat(run(TestContext.of("{}")).mediaType()).isEqualTo("text/plain");
    assertThat(requestLines()).containsExactly("POST /a/work?x", "GET /runs/1", "GET /results/1");
  }

  @Test
  void acceptedWithoutALocationIsTheResult() throws Exception {
    answers.add("202 Accepted\nContent-Type: text/plain\n\nwill do");
    assertThat(run(TestContext.of("{}")).size()).isEqualTo(7);
  }

  @Test
  void polledFailureFailsTheJob() {
    answers.add("202 Accepted\nLocation: /runs/1");
    answers.add("503 Service Unavailable\nRetry-After: 7\nContent-Type: text/plain\n\nno paper");
    assertThatThrownBy(() -> run(TestContext.of("{}")))
        .isInstanceOfSatisfying(
            WorkFailedException.class,
            failed -> {
              assertThat(failed.failure().code()).isEqualTo(FailureCode.WORK_FAILED);
              assertThat(failed.failure().retryable()).isTrue();
              assertThat(failed.failure().retryAfter()).isEqualTo(Duration.ofSeconds(7));
              assertThat(failed.failure().detail()).endsWith("answered 503: no paper");
            });
    assertThat(requestLines()).containsExactly("POST /a/work?x", "GET /runs/1");
  }

  @Test
  void rateLimitResponseToTheFirstRequestThrottlesTheJob() {
    for (String answer : List.of("429 Slow down", "503 Busy\nRetry-After: 7")) {
      answers.add(answer);
      assertThatThrownBy(() -> run(TestContext.of("{}")))
          .isInstanceOfSatisfying(
              WorkFailedException.class,
              failed -> assertThat(failed.failure().code()).isEqualTo(FailureCode.THROTTLED));
    }
  }

  @Test
  void pollThatMeetsALimitIsRepeated() throws Exception {
    answers.add("202 Accepted\nLocation: /runs/1");
    answers.add("429 Slow down");
    answers.add("200 OK\nContent-Type: text/plain\n\ndone");

    assertThat(run(TestContext.of("{}")).size()).isEqualTo(4);
    assertThat(requestLines()).containsExactly("POST /a/work?x", "GET /runs/1", "GET /runs/1");
  }

  @Test
  void failedPollIsRepeated() throws Exception {
    answers.add("202 Accepted\nLocation: /runs/1");
    answers.add("");
    answers.add("");
    answers.add("200 OK\n\n");
    assertThat(run(TestContext.of("{}")).size()).isZero();
  }

  @Test
  void repeatedPollFailuresFailTheJob() {
    answers.add("202 Accepted\nLocation: /runs/1");
    answers.add("");
    assertThatThrownBy(() -> run(TestContext.of("{}")))
        .isInstanceOfSatisfying(
            WorkFailedException.class, lost -> assertThat(lost.failure().retryable()).isTrue());
    assertThat(requestLines()).hasSize(7).endsWith("GET /runs/1", "DELETE /runs/1");
  }

  @Test
  void answerToTheDeleteGivesTheTraceAndTheEndOfTheLog() throws Exception {
    answers.add("202 Accepted\nLocation: /runs/1");
    deleted = "200 OK\nContent-Type: application/json\n\n{\"trace\":\"line 7\",\"log\":\"bye\"}";
    TestContext job = TestContext.of("{}");
    var call = new FutureTask<>(() -> run(job));
    Thread thread = Thread.ofVirtual().start(call);
    polled.await();

    thread.interrupt();

    assertThatThrownBy(call::get)
        .cause()
        .isInstanceOfSatisfying(
            WorkFailedException.class,
            stopped -> assertThat(stopped.failure().stackTrace()).isEqualTo("line 7"));
    assertThat(job.logged()).hasToString("bye");
  }

  @Test
  void endpointWithFewerSlotsIsAskedUntilAllAreBack() throws Exception {
    HttpEndpoint endpoint =
        HttpForwardHandlerTest.endpoint(server.url("/work"), Map.of("X-Api-Key", "secret"));
    EndpointSlots slots = new EndpointSlots(endpoint, client);
    answers.add("200 OK\nGrapevine-Slots: 1");

    new HttpForwardHandler(endpoint, client, slots).run(TestContext.of("{}"));
    assertThat(slots.limit(Readiness.READY).slots()).isOne();

    answers.add(
        "200 OK\nGrapevine-Slots: 0\nContent-Type: application/json\n\n{\"error\":\"loading\"}");
    await().until(() -> slots.limit(Readiness.READY).equals(Readiness.unavailable("loading")));

    answers.add("200 OK");
    await().until(() -> slots.limit(Readiness.READY).equals(Readiness.READY));
    assertThat(requestLines()).containsOnly("POST /work", "OPTIONS /work");
    assertThat(server.requests()).allSatisfy(head -> assertThat(head).contains("X-Api-Key:"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-1", "many", "99999999999"})
  void malformedNumberOfSlotsIsIgnored(String number) throws Exception {
    HttpEndpoint endpoint = HttpForwardHandlerTest.endpoint(server.url("/work"), Map.of());
    EndpointSlots slots = new EndpointSlots(endpoint, client);
    answers.add("200 OK\nGrapevine-Slots: " + number);

    new HttpForwardHandler(endpoint, client, slots).run(TestContext.of("{}"));

    assertThat(slots.limit(Readiness.READY)).isEqualTo(Readiness.READY);
  }

  @Test
  void compressedResultFailsTheAttempt() {
    answers.add("200 OK\nContent-Encoding: gzip\n\nbytes");

    assertThatThrownBy(() -> run(TestContext.of("{}"))).hasMessageContaining("Content-Encoding");
    assertThat(server.requests().getFirst()).contains("Accept-Encoding: identity");
  }

  @Test
  void jsonWithoutALengthIsAResultOnlyIfItIsComplete() throws Exception {
    String head = "HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n";
    answers.addAll(List.of(head + "[1, 2", head, head + "[1, 2]"));

    assertThatThrownBy(() -> run(TestContext.of("{}"))).hasMessageContaining("cut off");
    assertThatThrownBy(() -> run(TestContext.of("{}"))).hasMessageContaining("cut off");
    assertThat(run(TestContext.of("{}")).bytes().text()).isEqualTo("[1, 2]");
  }

  @Test
  void cancelledJobIsDeletedAtTheEndpoint() throws Exception {
    answers.add("202 Accepted\nLocation: /runs/1");
    Thread job = Thread.ofVirtual().start(() -> assertInterrupted());
    polled.await();
    job.interrupt();
    job.join();
    assertThat(requestLines()).startsWith("POST /a/work?x").endsWith("DELETE /runs/1");
  }

  private void assertInterrupted() {
    assertThatThrownBy(() -> run(TestContext.of("{}"))).isInstanceOf(InterruptedException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"202 Accepted", "303 See Other"})
  void locationAtAnotherHostIsRefused(String status) throws Exception {
    try (RawServer other = new RawServer((line, out) -> {})) {
      answers.add(status + "\nLocation: " + other.url("/runs/1"));
      assertThatThrownBy(() -> run(TestContext.of("{}")))
          .hasMessageContaining("points to another host")
          .isInstanceOfSatisfying(
              WorkFailedException.class, wrong -> assertThat(wrong.failure().retryable()).isTrue());
      assertThat(other.requests()).isEmpty();
    }
  }

  @Test
  void redirectLoopEnds() {
    answers.add("303 See Other\nLocation: /round");
    assertThatThrownBy(() -> run(TestContext.of("{}"))).hasMessageContaining("answered 303");
    assertThat(requestLines()).hasSizeLessThan(10);
  }

  /** Keeps what it hears. */
  private record WatchedContext(TestContext context, List<Progress> heard) implements WorkContext {
    @Override
    public void log(@Nullable String text) {
      context.log(text);
    }

    @Override
    public PeerId requester() {
      return context.requester();
    }

    @Override
    public AttemptId attempt() {
      return context.attempt();
    }

    @Override
    public Content payload() {
      return context.payload();
    }

    @Override
    public OutputStream output(String mediaType) {
      return context.output(mediaType);
    }

    @Override
    public Workspace workspace() {
      return context.workspace();
    }

    @Override
    public FileFolder.Scope blobs() {
      return context.blobs();
    }

    @Override
    public Duration timeLeft() {
      return context.timeLeft();
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void progress(int percent, @Nullable String message) {
      heard.add(new Progress(percent, Objects.requireNonNull(message)));
    }
  }
}
