package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.Failure;
import io.grapevine.testing.RawServer;
import io.grapevine.work.TestContext;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.NameResolver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Targets that are slow, huge, broken or not there. */
@Tag("nightly")
class HostileTargetTest extends ScrapeFixture {
  @Test
  void closedPortIsReported() throws Exception {
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      port = socket.getLocalPort();
    }
    assertThat(failureOf(handler(), "http://127.0.0.1:" + port + "/").detail())
        .contains("accepts no connections");
  }

  @ParameterizedTest
  @CsvSource({"100000,false", "100001,true"})
  void pageIsCutAtItsLimit(int size, boolean isCut) throws Exception {
    byte[] page = "x".repeat(size).getBytes(UTF_8);
    RawServer announced = serverOf("200 OK\r\nContent-Type: text/html", page);
    RawServer silent =
        server(
            (line, out) -> {
              ascii(out, "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n\r\n");
              out.write(page);
            });
    for (RawServer server : List.of(announced, silent)) {
      JsonNode read = scrape(handler(), server.url("/"));
      assertThat(read.path("byteCount").asInt()).isEqualTo(MAX_BODY_SIZE);
      assertThat(read.path("truncated").asBoolean()).isEqualTo(isCut);
    }
  }

  @Test
  void endlessBodyIsCut() throws Exception {
    for (String status : List.of("200 OK", "302 Found\r\nLocation: /x", "404 Gone\r\nX: y")) {
      RawServer server =
          server(
              (line, out) -> {
                if (line.contains("/x")) {
                  ascii(out, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
                  return;
                }
                ascii(out, "HTTP/1.1 " + status + "\r\nTransfer-Encoding: chunked\r\n\r\n");
                while (true) {
                  ascii(out, "1000\r\n" + "z".repeat(4096) + "\r\n");
                }
              });
      failureOrNone(handler(), server.url("/"));
      assertThat(server.disconnected().await(10, TimeUnit.SECONDS)).as(status).isTrue();
    }
  }

  private static byte[] gzip(byte[] body) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
      out.write(body);
    }
    return bytes.toByteArray();
  }

  @ParameterizedTest
  @CsvSource({"100000,false", "100001,true", "50000000,true"})
  void decompressedPageIsCutAtItsLimit(int size, boolean isCut) throws Exception {
    byte[] page = gzip("x".repeat(size).getBytes(UTF_8));
    RawServer server =
        serverOf("200 OK\r\nContent-Type: text/html\r\nContent-Encoding: gzip", page);
    JsonNode read = scrape(handler(), server.url("/"));
    assertThat(read.path("byteCount").asInt()).isEqualTo(MAX_BODY_SIZE);
    assertThat(read.path("truncated").asBoolean()).isEqualTo(isCut);
  }

  @Test
  void compressedPageIsReadUpToItsLimit() throws Exception {
    byte[] noise = new byte[2 * MAX_BODY_SIZE];
    new Random(1).nextBytes(noise);
    RawServer server =
        serverOf("200 OK\r\nContent-Type: text/plain\r\nContent-Encoding: gzip", gzip(noise));

    JsonNode read = scrape(handler(), server.url("/"));

    assertThat(read.path("byteCount").asInt()).isBetween(MAX_BODY_SIZE / 2, MAX_BODY_SIZE);
    assertThat(read.path("truncated").asBoolean()).isTrue();
  }

  @Test
  void brokenCompressionFailsTheJob() throws Exception {
    byte[] good = gzip("<p>hello</p>".getBytes(UTF_8));
    for (int length = 1; length < good.length; length++) {
      byte[] cut = Arrays.copyOf(good, length);
      RawServer server =
          serverOf("200 OK\r\nContent-Type: text/html\r\nContent-Encoding: gzip", cut);
      assertThat(failureOf(handler(), server.url("/")).retryable()).isTrue();
    }
    for (byte flags : new byte[] {2, 4, 8, 16, 30, (byte) 0x80, (byte) 0xFF}) {
      byte[] flagged = good.clone();
      flagged[3] = flags;
      RawServer server =
          serverOf("200 OK\r\nContent-Type: text/html\r\nContent-Encoding: gzip", flagged);
      failureOrNone(handler(), server.url("/"));
    }
  }

  @Test
  void emptyGzipMembersAreHarmless() throws Exception {
    byte[] empty = gzip(new byte[0]);
    ByteArrayOutputStream many = new ByteArrayOutputStream();
    while (many.size() + empty.length <= MAX_BODY_SIZE) {
      many.writeBytes(empty);
    }
    RawServer server =
        serverOf("200 OK\r\nContent-Type: text/html\r\nContent-Encoding: gzip", many.toByteArray());
    assertThat(failureOf(handler(), server.url("/")).detail())
        .contains("too many empty gzip members");
  }

  @ParameterizedTest
  @ValueSource(strings = {"br", "compress", "gzip, gzip"})
  void bodyOfAnotherEncodingIsRefused(String coding) throws Exception {
    RawServer server =
        serverOf("200 OK\r\nContent-Type: text/html\r\nContent-Encoding: " + coding, new byte[3]);
    assertThat(failureOf(handler(), server.url("/")).detail())
        .contains("compressed with " + coding);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "HTTP/1.1 200 OK\r\nX: ",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
      })
  void slowTargetEndsAtTheDeadline(String start) throws Exception {
    RawServer server =
        server(
            (line, out) -> {
              ascii(out, start);
              RawServer.drip(out, end);
            });
    WebScrapeHandler handler = handler(LOOPBACK, NameResolver.system(), Duration.ofMillis(400));
    Failure failure = failureOf(handler, server.url("/"));
    if (!start.endsWith("chunked\r\n\r\n")) {
      assertThat(failure.detail()).contains("did not finish loading within PT0.4S");
    }
    assertThat(server.disconnected().await(10, TimeUnit.SECONDS)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pageThatNeverEndsFailsAtTheDeadline(boolean isSilent) throws Exception {
    RawServer server =
        server(
            (line, out) -> {
              ascii(out, "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n\r\n<h1>Hello</h1>");
              if (isSilent) {
                awaitEnd();
              }
              RawServer.drip(out, end);
            });
    WebScrapeHandler handler = handler(LOOPBACK, NameResolver.system(), Duration.ofSeconds(1));
    assertThat(failureOf(handler, server.url("/")).detail()).contains("did not finish loading");
  }

  private void awaitEnd() {
    try {
      end.await();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void unfinishedTlsHandshakeEndsAtTheDeadline() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1"))) {
      WebScrapeHandler handler = handler(LOOPBACK, NameResolver.system(), Duration.ofMillis(400));
      assertThat(failureOf(handler, "https://127.0.0.1:" + silent.getLocalPort() + "/").detail())
          .contains("did not finish loading within");
    }
  }

  @Test
  void failedTlsHandshakeIsReported() throws Exception {
    try (ServerSocket rude = new ServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1"))) {
      Thread.ofVirtual()
          .start(
              () -> {
                try (Socket socket = rude.accept()) {
                  ascii(socket.getOutputStream(), "HTTP/1.1 400 Speak HTTP here\r\n\r\n");
                  end.await();
                } catch (IOException | InterruptedException over) {
                  // The test is over.
                }
              });
      assertThat(failureOf(handler(), "https://127.0.0.1:" + rude.getLocalPort() + "/").detail())
          .contains("failed the TLS handshake");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nonsense\r\n\r\n",
        "HTTP/1.1\r\n\r\n",
        "HTTP/9.9 200 OK\r\n\r\n",
        "HTTP/1.1 abc OK\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n",
        "HTTP/1.1 302 Found\r\nLocation: http://[\r\n\r\n"
      })
  void malformedResponseFailsTheJob(String answer) throws Exception {
    RawServer server = server((line, out) -> ascii(out, answer));
    failureOf(handler(), server.url("/"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "no colon",
        "Space : before",
        "Content-Length: -5",
        "Content-Length: x",
        "Content-Length: 2\r\nContent-Length: 5",
        "Transfer-Encoding: identity"
      })
  void unreadableHeaderIsIgnored(String header) throws Exception {
    RawServer server =
        server((line, out) -> ascii(out, "HTTP/1.1 200 OK\r\n" + header + "\r\n\r\n<p>hi"));
    JsonNode page = scrape(handler(), server.url("/"));
    assertThat(page.path("text").asString()).isEqualTo("hi");
    assertThat(page.path("truncated").asBoolean()).isFalse();
  }

  @Test
  void responseHeadersAreLimited() throws Exception {
    RawServer many =
        server(
            (line, out) -> {
              ascii(out, "HTTP/1.1 200 OK\r\n");
              while (true) {
                ascii(out, "X: y\r\n");
              }
            });
    RawServer wide =
        server(
            (line, out) -> {
              ascii(out, "HTTP/1.1 200 OK\r\nX: ");
              while (true) {
                ascii(out, "y".repeat(1_000));
              }
            });
    for (RawServer server : List.of(many, wide)) {
      assertThat(failureOf(handler(), server.url("/")).detail()).contains("could not be read");
      assertThat(server.disconnected().await(10, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void pagesThatMayBeLargeAreFetchedFewAtATime() throws Exception {
    AtomicInteger requests = new AtomicInteger();
    RawServer server =
        server(
            (line, out) -> {
              requests.incrementAndGet();
              await().atMost(FETCH_TIMEOUT).until(() -> end.getCount() == 0);
              out.write(RawServer.response("200 OK", new byte[0]));
            });
    WebScrapeHandler handler = handler();
    String half =
        "{\"url\": \"%s\", \"maxBytes\": %d}"
            .formatted(server.url("/"), Runtime.getRuntime().maxMemory() / 16 - 1_024);
    List<FutureTask<WorkResult>> runs =
        Stream.generate(() -> new FutureTask<>(() -> handler.run(TestContext.of(half))))
            .limit(3)
            .toList();
    List<Thread> threads = runs.stream().map(Thread.ofPlatform()::start).toList();

    await().until(() -> requests.get() == 2 && threads.stream().anyMatch(this::waitsForMemory));
    end.countDown();
    for (FutureTask<WorkResult> run : runs) {
      assertThat(run.get()).isNotNull();
    }
  }

  private boolean waitsForMemory(Thread thread) {
    return thread.getState() == Thread.State.WAITING
        && Stream.of(thread.getStackTrace())
            .anyMatch(call -> call.getClassName().equals(Semaphore.class.getName()));
  }
}
