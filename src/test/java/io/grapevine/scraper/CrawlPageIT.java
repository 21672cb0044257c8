package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.browser.PageFixture;
import io.grapevine.starter.Peer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** What crawls add to the page, in a real browser. */
class CrawlPageIT extends PageFixture {
  @Test
  void crawlGroupsItsFailedPagesAndFetchesThemAgain() throws Exception {
    AtomicBoolean isMended = new AtomicBoolean();
    work.createContext(
        "/site/",
        exchange -> {
          try (exchange) {
            boolean works = isMended.get() || exchange.getRequestURI().getPath().endsWith("/");
            exchange.getResponseHeaders().set("Content-Type", "text/html");
            exchange.sendResponseHeaders(works ? 200 : 403, 0);
            exchange
                .getResponseBody()
                .write(
                    "<title>Vines</title><a href=red>Red</a> <a href=white>White</a><a href=rose>"
                        .getBytes(UTF_8));
          }
        });
    start(
        "spider",
        0,
        "requester,worker",
        "--grapevine.web-scrape.allowed-networks=127.0.0.1/32",
        "--grapevine.web-scrape.interval=0");
    String site = "http://127.0.0.1:" + work.getAddress().getPort() + "/site/";
    String call = "crawls?maxAttempts=1&worker=" + peer("spider").getBean(Peer.class).peerId();
    browser.open(
        page("laptop")
            + "#/batches/"
            + post("laptop", call, "{'maxPages':3,'urls':['" + site + "']}"));
    browser.see("At least 1 left out, such as " + site + "rose");
    browser.see("3 pages: 1 succeeded, 2 failed");
    browser.see("2 × ");

    isMended.set(true);
    browser.click("Retry the failed ones");

    browser.see("2 pages: 2 succeeded");
    browser.see(site + "white 200 Vines");
  }

  @Test
  void cancelledCrawlBeginsAgain() throws Exception {
    String call = "crawls?worker=" + peer("laptop").getBean(Peer.class).peerId();
    browser.open(
        page("laptop") + "#/batches/" + post("laptop", call, "{'urls':['http://127.0.0.1/']}"));
    browser.click("Cancel");

    browser.click("Crawl again");

    browser.see("1 page so far: 1 waiting");
  }

  /** Submits JSON that is written with single quotes, and gives the id. */
  private static String post(String peer, String path, String json)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(page(peer) + "api/v1/" + path))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> answer =
          client.send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertThat(answer.statusCode()).as(answer.body()).isIn(200, 202);
      return JsonMapper.shared().readTree(answer.body()).path("id").asString();
    }
  }
}
