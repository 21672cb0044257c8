package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.testing.RawServer;
import io.grapevine.work.TestContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.AllowedTarget;
import io.grapevine.work.http.NameResolver;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A handler, and servers on loopback for it to fetch from. */
abstract class ScrapeFixture {
  static final WorkType TYPE = new WorkType("web-scrape");
  static final List<AllowedTarget> LOOPBACK = List.of(AllowedTarget.parse("127.0.0.1/32"));
  static final int MAX_BODY_SIZE = 100_000;
  static final ScrapeConfig.Politeness NO_POLITENESS =
      new ScrapeConfig.Politeness("", Duration.ZERO, false);
  static final Duration FETCH_TIMEOUT = Duration.ofSeconds(15);

  private final List<AutoCloseable> opened = new ArrayList<>();
  final CountDownLatch end = new CountDownLatch(1);

  @AfterEach
  void close() throws Exception {
    end.countDown();
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
  }

  WebScrapeHandler handler(
      List<AllowedTarget> allowed, NameResolver resolver, Duration fetchTimeout) throws Exception {
    return handler(
        Records.with(
            ScrapeConfig.DEFAULT,
            Map.of(
                "allowedTargets",
                allowed,
                "politeness",
                NO_POLITENESS,
                "maxBodySize",
                MAX_BODY_SIZE,
                "fetchTimeout",
                fetchTimeout)),
        resolver);
  }

  WebScrapeHandler handler(ScrapeConfig config, NameResolver resolver) throws Exception {
    WebScrapeHandler handler =
        new WebScrapeHandler(config, resolver, SSLContext.getDefault(), Set::of, true);
    opened.add(handler);
    return handler;
  }

  WebScrapeHandler handler() throws Exception {
    return handler(LOOPBACK, NameResolver.system(), FETCH_TIMEOUT);
  }

  RawServer server(RawServer.Answer answer) throws IOException {
    RawServer server = new RawServer(answer);
    opened.add(server);
    return server;
  }

  /** Listens at a loopback address outside of {@link #LOOPBACK}. */
  RawServer forbidden(String address, int port) throws IOException {
    RawServer server = RawServer.forbidden(address, port);
    opened.add(server);
    return server;
  }

  RawServer serverOf(String head, byte[] body) throws IOException {
    return server((line, out) -> out.write(RawServer.response(head, body)));
  }

  static JsonNode scrape(WebScrapeHandler handler, String url) throws Exception {
    Content result = handler.run(TestContext.of(payload(url))).content();
    assertThat(result.mediaType()).isEqualTo(Content.JSON);
    return JsonMapper.shared().readTree(result.bytes().array());
  }

  static String payload(String url) {
    return JsonMapper.shared().writeValueAsString(Map.of("url", url));
  }

  static Failure failureOf(WebScrapeHandler handler, String url) {
    return failureOf(handler, TestContext.of(payload(url)));
  }

  static Failure failureOf(WebScrapeHandler handler, TestContext job) {
    Failure failure =
        catchThrowableOfType(WorkFailedException.class, () -> handler.run(job)).failure();
    assertThat(failure.retryable())
        .isEqualTo(failure.code() == FailureCode.UNREACHABLE || failure.code().isLimit());
    return failure;
  }

  static void failureOrNone(WebScrapeHandler handler, String url) throws Exception {
    try {
      assertThat(scrape(handler, url)).isNotNull();
    } catch (WorkFailedException refused) {
      assertThat(refused.failure().detail()).contains(url);
    }
  }

  static void ascii(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(UTF_8));
    out.flush();
  }
}
