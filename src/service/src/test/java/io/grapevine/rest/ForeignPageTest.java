package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.testing.Browser;
import io.grapevine.testing.Loopback;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.chrome.ChromeDriver;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.filter.OncePerRequestFilter;

/** A real browser whose user looks at a page of a stranger, while a peer runs on the machine. */
@Tag("nightly")
@Import(ForeignPageTest.Answers.class)
class ForeignPageTest extends RestTest {
  private static final String PAGE =
      """
      <!doctype html><title>evil</title>
      <iframe name="frame"></iframe><iframe src="PEER/swagger-ui/index.html"></iframe>
      <form method="post" target="frame" enctype="text/plain" action="PEER/api/v1/jobs">
        <input name='{"type":"echo","payload":"' value='"}'></form>
      <img src="PEER/api/v1/jobs/1"><script src="PEER/v3/api-docs"></script>
      <script>
        document.forms[0].submit();
        fetch('PEER/api/v1/workers', {mode: 'no-cors'});
        fetch('PEER/actuator/prometheus').catch(() => 0);
        fetch('PEER/api/v1/batches', {method: 'POST', mode: 'no-cors', body: '{}'});
      </script>
      """;

  private static HttpServer site;
  private static ChromeDriver browser;

  @Autowired Answers answers;

  @BeforeAll
  static void openBrowser() throws IOException {
    InetAddress foreign = Loopback.assumeAddress("127.0.0.2");
    // The stranger's name server has the name point at this machine.
    browser = Browser.driver("--host-resolver-rules=MAP evil.example 127.0.0.1");
    site = HttpServer.create(new InetSocketAddress(foreign, 0), 0);
  }

  @AfterAll
  static void closeBrowser() {
    if (browser != null) {
      browser.quit();
      site.stop(0);
    }
  }

  @Test
  void pageOfAnotherSiteReachesNothing() {
    byte[] page = PAGE.replace("PEER", "http://127.0.0.1:" + port).getBytes(UTF_8);
    site.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("Content-Type", "text/html");
          exchange.sendResponseHeaders(200, page.length);
          exchange.getResponseBody().write(page);
          exchange.close();
        });
    site.start();
    answers.seen.clear();

    browser.get("http://127.0.0.2:" + site.getAddress().getPort());

    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () ->
                assertThat(answers.seen)
                    .containsOnly(
                        "GET /swagger-ui/index.html 403",
                        "POST /api/v1/jobs 403",
                        "GET /api/v1/jobs/1 403",
                        "GET /v3/api-docs 403",
                        "GET /api/v1/workers 403",
                        "GET /actuator/prometheus 403",
                        "POST /api/v1/batches 403"));
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void reboundHostNameIsRefused() {
    browser.get("http://evil.example:" + port + "/api/v1/jobs");

    assertThat(browser.getPageSource()).contains("/problems/foreign-request");
  }

  /** What the browser asked for, and the status of each answer. */
  @Order(Ordered.HIGHEST_PRECEDENCE)
  static class Answers extends OncePerRequestFilter {
    private final Queue<String> seen = new ConcurrentLinkedQueue<>();

    @Override
    protected void doFilterInternal(
        HttpServletRequest request, HttpServletResponse response, FilterChain chain)
        throws ServletException, IOException {
      chain.doFilter(request, response);
      seen.add(
          "%s %s %d".formatted(request.getMethod(), request.getRequestURI(), response.getStatus()));
    }
  }
}
