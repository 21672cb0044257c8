package io.grapevine.rest.replicas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.OtherRequesters;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.job.Digest;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.RestTest;
import io.grapevine.rest.access.Access;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.mock.web.MockHttpServletRequest;
import tools.jackson.databind.JsonNode;

/** Lists and streams with replicas whose answers the test writes. */
class HostileReplicaTest extends RestTest {
  private static final PeerId ONE = Peers.numbered(7);
  private static final PeerId TWO = Peers.numbered(8);
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final String BEGIN = "id: 0123abcd-1\nevent: reload\ndata: {}\n\n";

  @Autowired private Access access;
  private final Map<PeerId, String> answers = new ConcurrentHashMap<>();
  private final MockHttpServletRequest request = new MockHttpServletRequest("GET", "/");
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean stalls;

  @BeforeEach
  void joinReplicas() {
    service.join(
        new OtherRequesters() {
          @Override
          public List<Replica> replicas(List<Digest> keys) {
            return answers.keySet().stream().map(peer -> new Replica(peer, true, false)).toList();
          }
        });
  }

  @Test
  void pageEndsWhereOneReplicaHasStoppedLooking() {
    answers.put(ONE, pageOf("\"" + id(6) + "\"", 9));
    answers.put(TWO, pageOf("\"" + id(1) + "\"", 8, 3));

    JsonNode page = page(PATIENCE);

    assertThat(page.findValuesAsString("id")).containsExactly(id(9).toString(), id(8).toString());
    assertThat(page.path("nextCursor").asString()).isEqualTo(id(6).toString());
  }

  @Test
  void jobThatTwoReplicasHaveIsShownOnceWithItsOutcome() {
    String finished =
        "{\"id\":\"%s\",\"new\":[{\"é\":\"}\"}],\"finishedAt\":\"x\"}".formatted(id(5));
    for (PeerId successor : List.of(ONE, TWO)) {
      answers.putAll(Map.of(ONE, pageOf("null", 5), TWO, pageOf("null", 5)));
      answers.put(successor, "{\"items\":[" + finished + "]}");

      assertThat(page(PATIENCE).path("items")).containsExactly(JSON.readTree(finished));
    }
  }

  static Stream<String> invalidPages() {
    return Stream.of(
        "",
        "<html>",
        "{}",
        "{\"items\":[1]}",
        "{\"items\":[{}]}",
        "{\"items\":[{\"id\":\"" + id(1) + "\"}",
        "{\"items\":[],\"missingReplicas\":[{\"peerId\":\"x\"}]}",
        "{\"items\":[],\"x\":" + nested(10_000) + "}",
        pageOf("null", 100),
        pageOf("\"" + id(100) + "\""),
        pageOf("null", IntStream.generate(() -> 1).limit(ReplicaAnswer.ITEMS_MAX + 1).toArray()),
        " ".repeat(Replicas.ANSWER_BYTES_MAX) + pageOf("null", 1));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("invalidPages")
  void replicaWithAnInvalidPageIsMissingAndTheOthersAreShown(String invalid) {
    answers.put(ONE, invalid);
    answers.put(TWO, pageOf("null", 2));

    JsonNode page = page(PATIENCE);

    assertThat(page.findValuesAsString("id")).containsExactly(id(2).toString());
    assertThat(page.findValuesAsString("peerId")).containsExactly(ONE.toString());
    assertThat(page.path("partial").asBoolean()).isTrue();
  }

  @Test
  void replicaThatStallsWithinItsPageIsMissingAndItsCallIsEnded() {
    answers.put(ONE, "{\"items\":[");
    stalls = true;

    assertThat(page(Duration.ofMillis(50)).path("partial").asBoolean()).isTrue();
    assertThat(ended).succeedsWithin(PATIENCE);
  }

  static Stream<String> invalidEvents() {
    return Stream.of(
        "id: 0123abcd-2\nevent: job\ndata: {\n\n",
        "id: 0123abcd-2\nevent: job\ndata: {\r}\n\n",
        "id: 0123abcd-2\revent: x\nevent: job\ndata: {}\n\n",
        "id: 0123abcd-2\nevent: job\ndata: {%s}\n\n".formatted(" ".repeat(Upstream.LINE_BYTES_MAX)),
        "retry: 1\n\n");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("invalidEvents")
  void replicaWithAnInvalidEventIsMissingAndTheEventIsDropped(String invalid) throws Exception {
    answers.put(ONE, "id: 0123abcd-1\nevent: resumed\ndata: {}\n\n" + invalid);
    stalls = true;

    assertThat(jobsUntilPartial(Duration.ofHours(1))).isEmpty();
  }

  @Test
  void replicaThatFallsSilentInAStreamIsMissing() throws Exception {
    answers.put(ONE, BEGIN);
    stalls = true;

    assertThat(jobsUntilPartial(Duration.ofMillis(50))).isEmpty();
    assertThat(ended).succeedsWithin(PATIENCE);
  }

  private List<String> jobsUntilPartial(Duration limit) throws Exception {
    List<String> jobs = new ArrayList<>();
    try (ReplicaStreams streams =
        new ReplicaStreams(
            replicas(limit), request, List.of("0123abcd-1"), false, () -> {}, jobs::add)) {
      streams.start();
      await()
          .atMost(PATIENCE)
          .pollInSameThread()
          .until(
              () -> {
                streams.update();
                streams.relay();
                return streams.takeCoverage().filter(Coverage::partial).isPresent();
              });
      await()
          .atMost(PATIENCE)
          .pollInSameThread()
          .until(
              () -> {
                streams.update();
                return ended.isDone();
              });
    }
    return jobs;
  }

  private static JobId id(int number) {
    return JobId.at(number, 0, 0);
  }

  private static String pageOf(String cursor, int... jobs) {
    return IntStream.of(jobs)
        .mapToObj(job -> "{\"id\":\"" + id(job) + "\"}")
        .collect(Collectors.joining(",", "{\"items\":[", "],\"nextCursor\":" + cursor + "}"));
  }

  /** The first three jobs below the one with the number 100. */
  private JsonNode page(Duration limit) {
    JobQuery query = JobQuery.of(new JobQuery.Scope.Jobs(), id(100), 3);
    return JSON.readTree(
        JSON.writeValueAsString(
            new JobPages(replicas(limit), JSON)
                .page(request, query, () -> new JobPage(List.of(), null), job -> job)));
  }

  private Replicas replicas(Duration limit) {
    PeerHttp peers =
        new PeerHttp() {
          @Override
          public Response call(
              PeerId peer, String method, String target, Map<String, String> sent, Duration wait) {
            InputStream body =
                new ByteArrayInputStream(answers.getOrDefault(peer, "").getBytes(UTF_8));
            return new Response(
                200,
                Map.of(),
                stalls ? new SequenceInputStream(body, new Stall()) : body,
                () -> ended.complete(null));
          }

          @Override
          public void serve(Supplier<SocketAddress> server, String contextPath) {}
        };
    return new Replicas(service, peers, access, limit);
  }

  /** Sends nothing until the call is ended. */
  private final class Stall extends InputStream {
    @Override
    public int read() throws IOException {
      ended.join();
      throw new IOException("the stream was reset");
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      return read();
    }
  }
}
