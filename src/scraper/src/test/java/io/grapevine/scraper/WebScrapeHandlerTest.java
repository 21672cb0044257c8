package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.testing.Loopback;
import io.grapevine.testing.RawServer;
import io.grapevine.testing.Runners;
import io.grapevine.work.Runs;
import io.grapevine.work.TestContext;
import io.grapevine.work.http.AllowedTarget;
import io.grapevine.work.http.NameResolver;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

@Tag("slow")
class WebScrapeHandlerTest extends ScrapeFixture {
  @Test
  void resultHasTheFieldsOfTheContractInTheirOrder() throws Exception {
    RawServer server =
        serverOf("200 OK\r\nContent-Type: text/html", "<h1>Hi</h1><p>you</p>".getBytes(UTF_8));
    JsonNode page = scrape(handler(), server.url("/p#x"));
    assertThat(page.propertyNames())
        .containsExactly(
            "url",
            "finalUrl",
            "statusCode",
            "contentType",
            "byteCount",
            "truncated",
            "title",
            "language",
            "description",
            "text",
            "metadata",
            "headings",
            "links",
            "images");
    assertThat(page.path("url").asString()).isEqualTo(server.url("/p#x"));
    assertThat(page.path("finalUrl").asString()).isEqualTo(server.url("/p"));
    assertThat(page.path("byteCount").asInt()).isEqualTo(21);
    assertThat(page.path("text").asString()).isEqualTo("Hi you");
    assertThat(server.requests())
        .singleElement()
        .satisfies(
            request ->
                assertThat(request)
                    .startsWith("GET /p HTTP/1.1\n")
                    .contains("Host: 127.0.0.1:" + server.port())
                    .contains("User-Agent: Mozilla/5.0 (compatible; Grapevine)\n")
                    .doesNotContain("Cookie"));
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 203, 304, 401, 404, 410, 500, 502})
  void statusThatIsNoRefusalIsAResult(int status) throws Exception {
    RawServer server = serverOf(status + " Whatever\r\nContent-Type: text/html", new byte[0]);
    assertThat(scrape(handler(), server.url("/")).path("statusCode").asInt()).isEqualTo(status);
  }

  @Test
  void errorResponseIsReadAccordingToItsContentType() throws Exception {
    RawServer server =
        serverOf("404 Not Found\r\nContent-Type: application/json", "{\"a\": 1}".getBytes(UTF_8));
    JsonNode page = scrape(handler(), server.url("/"));
    assertThat(page.path("statusCode").asInt()).isEqualTo(404);
    assertThat(page.path("text").asString()).isEqualTo("{\"a\": 1}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"application/zip", "image/png; a=b", "application/pdf", "video/mp4"})
  void documentThatIsNotTextIsNotDownloaded(String type) throws Exception {
    RawServer server = serverOf("200 OK\r\nContent-Type: " + type, new byte[10]);
    JsonNode page = scrape(handler(), server.url("/"));

    assertThat(page.path("contentType").asString()).isEqualTo(type);
    assertThat(page.path("byteCount").asInt()).isZero();
    assertThat(page.path("text").asString()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Le",
        "Content-Length: 100\r\n\r\n<p>first<p>sec",
        "Transfer-Encoding: chunked\r\n\r\n8\r\n<p>first\r\nff\r\n<p>sec",
        "Transfer-Encoding: chunked\r\n\r\n8\r\n<p>first\r\n6\r\n<p>sec\r\n"
      })
  void pageThatBreaksOffFailsAndCanBeRetried(String rest) throws Exception {
    RawServer server =
        server((line, out) -> ascii(out, "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n" + rest));

    Failure failure = failureOf(handler(), server.url("/"));

    assertThat(failure.retryable()).isTrue();
    assertThat(failure.rulesOutWorker()).isFalse();
  }

  @Test
  void redirectsAreLimited() throws Exception {
    RawServer server =
        server(
            (line, out) -> {
              int left = Integer.parseInt(line.substring("GET /".length(), line.indexOf(" HTTP")));
              ascii(
                  out,
                  left == 0
                      ? "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\nok"
                      : "HTTP/1.1 302 Found\r\nLocation: " + (left - 1) + "\r\n\r\n");
            });
    JsonNode page = scrape(handler(), server.url("/20"));
    assertThat(page.path("finalUrl").asString()).isEqualTo(server.url("/0"));
    assertThat(failureOf(handler(), server.url("/21")).detail())
        .contains("redirects more than 20 times");
  }

  @Test
  void redirectWithoutALocationIsAResult() throws Exception {
    RawServer server = serverOf("302 Found", new byte[0]);
    assertThat(scrape(handler(), server.url("/")).path("statusCode").asInt()).isEqualTo(302);
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.2, http://127.0.0.2:%d/latest/",
    "127.0.0.2, //127.0.0.2:%d/",
    "127.0.0.2, http://[::ffff:127.0.0.2]:%d/",
    "::1, http://[::1]:%d/"
  })
  void redirectToAForbiddenAddressIsNotFollowed(String address, String location) throws Exception {
    RawServer target = forbidden(address, 0);
    RawServer server =
        serverOf("301 Moved\r\nLocation: " + location.formatted(target.port()), new byte[0]);

    Failure failure = failureOf(handler(), server.url("/"));

    assertThat(failure.code()).isEqualTo(FailureCode.UNREACHABLE);
    assertThat(failure.detail()).contains("leads to a loopback address");
    assertThat(target.connections()).isZero();
  }

  @Test
  void redirectToAFileOrWithAUserNameIsNotFollowed(@TempDir Path folder) throws Exception {
    RawServer target = serverOf("200 OK", new byte[0]);
    Path file = Files.writeString(folder.resolve("secret"), "secret");

    for (String location :
        List.of(file.toUri().toString(), target.url("/").replace("//", "//user@"))) {
      RawServer server = serverOf("301 Moved\r\nLocation: " + location, new byte[0]);
      assertThat(failureOf(handler(), server.url("/")).code())
          .isEqualTo(FailureCode.INPUT_REJECTED);
    }
    assertThat(target.connections()).isZero();
  }

  @Test
  void privateAddressIsRefusedUnlessAllowed() throws Exception {
    RawServer server = serverOf("200 OK\r\nContent-Type: text/html", new byte[0]);
    WebScrapeHandler strict = handler(List.of(), NameResolver.system(), FETCH_TIMEOUT);
    Failure failure = failureOf(strict, server.url("/"));
    assertThat(failure.code()).as("others may").isEqualTo(FailureCode.UNREACHABLE);
    assertThat(failure.retryAfter()).as("this one need not try again").hasDays(1);
    assertThat(failure.detail())
        .contains("loopback")
        .contains("grapevine.web-scrape.allowed-networks");
    assertThat(failure.rulesOutWorker()).isTrue();
    assertThat(failureOf(strict, "http://localhost:" + server.port() + "/").detail())
        .contains("loopback");
    assertThat(server.requests()).isEmpty();
  }

  @Test
  void checkedAddressIsDialledEvenIfTheNameChanges() throws Exception {
    RawServer server = serverOf("200 OK\r\nContent-Type: text/html", new byte[0]);
    RawServer later = forbidden("127.0.0.2", server.port());
    AtomicInteger lookups = new AtomicInteger();
    // The first answer may be fetched from, every later one not: whoever resolves again is caught.
    NameResolver rebinding =
        host ->
            List.of(
                InetAddress.ofLiteral(lookups.getAndIncrement() == 0 ? "127.0.0.1" : "127.0.0.2"));
    WebScrapeHandler handler =
        handler(List.of(AllowedTarget.parse("127.0.0.1/32")), rebinding, FETCH_TIMEOUT);
    String url = "http://rebind.example:" + server.port() + "/";
    assertThat(scrape(handler, url).path("finalUrl").asString()).isEqualTo(url);
    assertThat(lookups).hasValue(1);
    assertThat(server.requests().getFirst()).contains("Host: rebind.example:" + server.port());
    assertThat(failureOf(handler, url).detail()).contains("loopback");
    assertThat(later.connections()).isZero();
  }

  @Test
  void onlyAllowedAddressesAreDialled() throws Exception {
    RawServer server = serverOf("200 OK\r\nContent-Type: text/html", new byte[0]);
    RawServer first = forbidden("127.0.0.2", server.port());
    NameResolver mixed =
        host -> List.of(InetAddress.ofLiteral("127.0.0.2"), InetAddress.ofLiteral("127.0.0.1"));
    String url = "http://mixed.example:" + server.port() + "/";
    assertThat(scrape(handler(LOOPBACK, mixed, FETCH_TIMEOUT), url).path("statusCode").asInt())
        .isEqualTo(200);
    assertThat(first.connections()).isZero();
  }

  @Test
  void nextAddressIsTriedWhenOneIsClosed() throws Exception {
    RawServer server = serverOf("200 OK\r\nContent-Type: text/html", new byte[0]);
    InetAddress closed = Loopback.assumeAddress("127.0.0.9");
    NameResolver two = host -> List.of(closed, InetAddress.ofLiteral("127.0.0.1"));
    String url = "http://two.example:" + server.port() + "/";
    List<AllowedTarget> both = List.of(AllowedTarget.parse("127.0.0.0/8"));
    assertThat(scrape(handler(both, two, FETCH_TIMEOUT), url).path("statusCode").asInt())
        .isEqualTo(200);
  }

  @Test
  void unknownHostIsRetryable() throws Exception {
    NameResolver empty =
        host -> {
          throw new UnknownHostException(host);
        };
    Failure failure = failureOf(handler(LOOPBACK, empty, FETCH_TIMEOUT), "http://nowhere.example/");
    assertThat(failure.code()).isEqualTo(FailureCode.UNREACHABLE);
    assertThat(failure.detail())
        .isEqualTo("the host of http://nowhere.example/ was not found in DNS");
  }

  @Test
  void slowNameLookupEndsAtTheDeadline() throws Exception {
    NameResolver hanging =
        host -> {
          try {
            end.await();
          } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
          }
          return List.of();
        };
    WebScrapeHandler handler = handler(LOOPBACK, hanging, Duration.ofMillis(200));
    assertThat(failureOf(handler, "http://slow.example/").detail())
        .contains("the DNS lookup for", "timed out");
  }

  @ParameterizedTest
  @CsvSource({
    "http://a.example:81/x, a.example:81",
    "HTTPS://A.Example/y?z, a.example",
    "http://user@a.example/, ''"
  })
  void groupOfAPageIsItsHostAndPort(String url, String group) throws Exception {
    assertThat(handler().group(Runs.json(payload(url)))).isEqualTo(group);
  }

  @Test
  void interruptEndsTheFetch() throws Exception {
    CountDownLatch asked = new CountDownLatch(1);
    RawServer server =
        server(
            (line, out) -> {
              asked.countDown();
              RawServer.drip(out, end);
            });
    Runs heard = new Runs();
    try (HandlerRunner runner =
        Runners.of(new HandlerCatalog(List.of(handler())), Map.of(TYPE, 1))) {
      runner.start(
          new StartRun(
              Runs.assignment(1),
              TYPE,
              Runs.json(payload(server.url("/"))),
              FETCH_TIMEOUT,
              null,
              1,
              Map.of(),
              List.of(),
              false),
          heard);
      asked.await();
      runner.stop(Runs.assignment(1));
      assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
      assertThat(runner.stuckThreads()).isZero();
    }
    assertThat(server.disconnected().await(10, TimeUnit.SECONDS)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "[]",
        "null",
        "\"http://example.com/\"",
        "{\"url\": 7}",
        "{\"url\": \"\"}",
        "{\"url\": \"ftp://h/\"}",
        "{\"url\": \"http://\"}",
        "{\"url\": \"http://h/\", \"x\": 1}",
        "{"
      })
  void invalidPayloadIsRefusedByTheSchema(String payload) throws Exception {
    assertThat(new HandlerCatalog(List.of(handler())).check(TYPE, Runs.json(payload))).isNotEmpty();
  }

  @Test
  void unknownOptionIsRefusedByItsName() throws Exception {
    String payload = "{\"url\": \"http://h/\", \"render\": true}";
    assertThat(new HandlerCatalog(List.of(handler())).check(TYPE, Runs.json(payload)))
        .singleElement()
        .asString()
        .contains("render");
  }

  @Test
  void headerThatControlsTheConnectionIsRefused() throws Exception {
    RawServer server = serverOf("200 OK", new byte[0]);
    String payload =
        "{\"url\": \"%s\", \"headers\": {\"Host\": \"other\"}}".formatted(server.url("/"));
    assertThat(failureOf(handler(), TestContext.of(payload)).detail())
        .contains("Host cannot be set");
    assertThat(server.requests()).isEmpty();
  }
}
