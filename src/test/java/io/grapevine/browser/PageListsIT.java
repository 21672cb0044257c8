package io.grapevine.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.store.JobQuery;
import io.grapevine.job.Content;
import io.grapevine.starter.Peer;
import io.grapevine.testing.TcpRelay;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.Keys;
import tools.jackson.databind.json.JsonMapper;

/** The views of many things in a browser: machines, the last hour, jobs and batches. */
class PageListsIT extends PageFixture {
  private static final Content RESULT = Content.of("text/plain", new byte[1]);

  @Test
  void offlineMachineStaysOnThePageButIsNotListedAsAWorker() {
    start("cellar", 0, "requester,worker");
    browser.open(page("laptop"));
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(browser.text())
                    .containsPattern("cellar 4 CPUs · [0-9.]+.GiB · .{5,40} Idle"));

    switchOff("cellar");

    browser.see("cellar off for");
    browser.reload();
    browser.see("cellar off for");
    assertThat(browser.script("return fetch('api/v1/workers').then(answer => answer.text())"))
        .contains("laptop")
        .doesNotContain("cellar");
  }

  @Test
  void pageSaysThatItsPeerIsFrozenAndContinuesAfterwards() throws IOException {
    try (TcpRelay relay = new TcpRelay(Duration.ZERO)) {
      relay.connectTo(port("laptop"));
      browser.open("http://localhost:" + relay.port() + "/");
      browser.see("this one");

      relay.cut();
      browser.see("This peer does not answer");
      relay.heal();

      browser.seeNo("This peer does not answer");
      browser.open("about:blank");
    }
  }

  @Test
  void lastHourHasWhatHappenedBeforeThePageWasOpened() throws Exception {
    post("garage-pc", "jobs", "{'type':'echo','payload':1}", "Prefer", "wait=20");
    post("garage-pc", "batches", "{'type':'echo','items':[1,2,3,4]}", "Prefer", "wait=20");
    post("garage-pc", "jobs", "{'type':'unknown','payload':1,'timeout':'PT10M'}");
    post("garage-pc", "batches", "{'type':'unknown','items':[1,2,3,4,5,6]}");

    browser.open(loginLink(KEY));

    // Each item is a job, and so is the batch that has ended.
    browser.see("Queue depth at most 7 Throughput 6 in the last hour");
    browser.see("on average");
  }

  @Test
  void batchShowsFailuresAndResultsAndRetriesOnlyTheFailedItems() throws Exception {
    String batch =
        post(
            "attic-nas",
            "batches?label=show=vine&attemptTimeout=77s",
            """
            {'type':'echo','items':[{'n':12345678901234567890,'word':'<b>one</b>'},
              {'failure':'permanent'},{'n':3},{'failure':'permanent'}]}\
            """);
    browser.open(page("attic-nas"));
    browser.see("2 of 4 children");
    browser.open(page("attic-nas") + "#/jobs/" + batch);

    browser.see("2 of 4 succeeded, 2 failed");
    browser.see("2 × the payload requested a permanent failure");
    browser.see("Item n word 1 12345678901234567890 <b>one</b> 3 ");
    browser.click("Retry");

    await().atMost(PATIENCE).until(() -> !browser.address().endsWith(batch));
    browser.see("2 of 4 succeeded, 2 failed");
    browser.see("show=vine");
    JobQuery latest = JobQuery.builder(1).build();
    assertThat(peer("attic-nas").getBean(Peer.class).coordination().store().list(latest).jobs())
        .map(retried -> retried.spec().options().attemptTimeout())
        .containsExactly(Duration.ofSeconds(77));
    browser.click("Jobs");
    browser.see("2 of 4 children");
  }

  @ParameterizedTest
  @CsvSource({"Results, -1", "Results, 22", "Results, 30", "Failures by reason, -3"})
  void downloadOfResultLinesIsSavedOnlyIfItIsWhole(String section, int end) throws Exception {
    String batch =
        post("laptop", "batches", "{'type':'echo','items':[1,2,{'failure':'permanent'}]}");
    browser.open(page("laptop") + "#/jobs/" + batch);
    browser.see("Item result 1 1 2 2");
    browser.see("1 × the payload");
    String click =
        """
        HTMLAnchorElement.prototype.click = () => {};
        window.saved = new Promise(resolve => (URL.createObjectURL = resolve));
        [...document.querySelectorAll('h2')].find(it => it.textContent === '%s').nextSibling.click();
        """
            .formatted(section);
    browser.script(click);
    assertThat(browser.script("return saved.then(blob => blob.text())")).contains("{\"item\":3,");

    cutResultLinesAt(end);
    browser.script(click);

    browser.see("The download was cut short.");
    browser.reload();
  }

  @Test
  void tableOfResultsIsNotDrawnFromACutList() throws Exception {
    String batch = post("laptop", "batches", "{'type':'echo','items':[1,2]}", "Prefer", "wait=20");
    browser.open(page("laptop"));
    cutResultLinesAt(22);

    browser.script("location.hash = '#/jobs/%s'".formatted(batch));

    browser.see("The download was cut short.");
    browser.script("window.fetch = usualFetch");
    browser.see("Item result 1 1 2 2");
  }

  /** Acts as a proxy that hides a break. A negative position counts from the end. */
  private void cutResultLinesAt(int end) {
    browser.script(
        """
        window.usualFetch = fetch;
        window.fetch = async (address, options) => {
          const answer = await usualFetch(address, options);
          return address.includes('/results') ? new Response((await answer.text()).slice(0, %d)) : answer;
        };
        """
            .formatted(end));
  }

  @Test
  void batchSaysWhatItWaitsForAndCanBeCancelled() throws Exception {
    String batch = post("laptop", "batches", "{'type':'ehco','items':[1,2]}");
    browser.open(page("laptop") + "#/jobs/" + batch);
    browser.see("0 of 2 succeeded, 2 waiting");
    browser.see("No machine");

    browser.click("Cancel");

    browser.see("Cancelled after");
    browser.see("2 × Its parent " + batch + " has ended.");
  }

  @Test
  void searchFindsWordsOfThePayload() throws Exception {
    String job = "{'type':'echo','payload':{'file':'M\\u00fcller.mp3'},'labels':{'by':'%s'}}";
    post("laptop", "jobs", job.formatted("stranger").replace("ller", "nster"));
    post("laptop", "jobs", job.formatted("me"));
    browser.open(page("laptop") + "#/jobs");
    browser.see("by=stranger");

    browser.fill("Search", "ECHO müller");

    // A pause in typing starts a search for the first word alone.
    await().atMost(PATIENCE).until(() -> browser.address().endsWith("ller"));
    browser.seeNo("by=stranger");
    browser.see("by=me");
    post("laptop", "jobs", job.formatted("later"));
    browser.see("by=later");
    assertThat(browser.text()).doesNotContain("by=stranger");
    assertThat(browser.script("return document.activeElement.id")).isEqualTo("search");
  }

  @Test
  void searchAndSelectionReachBeyondTheFirstPages() {
    Instant past = Instant.now().minus(Duration.ofDays(1));
    endCounted(2_500, RESULT, past);
    browser.open(page("laptop") + "#/jobs?type=counted");

    browser.click("Select all");
    browser.see("Delete 2\u2009500 jobs");
    browser.fill("Search", "number=0");

    browser.see("number=0");
  }

  @Test
  void timeFilterLeavesOutOtherJobs() {
    LocalDate today = LocalDate.now(ZoneOffset.UTC);
    end("dated", Map.of("age", "old"), RESULT, Instant.now().minus(Duration.ofDays(10)));
    end("dated", Map.of("age", "new"), RESULT, Instant.now());

    browser.open(page("laptop") + "#/jobs?type=dated&period=60");
    browser.see("age=new");
    assertThat(browser.text()).doesNotContain("age=old");

    browser.open(
        page("laptop")
            + "#/jobs?type=dated&period=range&from="
            + today.minusDays(15).atStartOfDay());
    browser.see("age=old");
    browser.script(
        "document.querySelector('[name=to]').value = '%s'"
            .formatted(today.minusDays(5).atStartOfDay()));
    browser.click("Apply");
    browser.seeNo("age=new");
    browser.see("age=old");
    assertThat(browser.text()).doesNotContain("age=new");
  }

  @Test
  void selectedJobsAreCancelledAndRetried() throws Exception {
    for (int number = 0; number < 3; number++) {
      post("laptop", "jobs", "{'type':'stuck','payload':1,'timeout':'PT10M'}");
    }
    browser.open(page("laptop") + "#/jobs?type=stuck");
    await().atMost(PATIENCE).until(() -> browser.text().split("stuck 1", -1).length > 3);
    browser.click("Select all");
    browser.textOf(".rows input:checked");
    browser.tabTo("Cancel 3 jobs");
    browser.press(Keys.TAB);
    browser.press(Keys.ARROW_DOWN);
    browser.press(Keys.SPACE);

    browser.click("Cancel 2 jobs");
    browser.confirm();
    browser.see("Cancelled 2 of 2 jobs.");
    browser.click("Select all");
    browser.click("Retry 2 jobs");
    browser.confirm();

    browser.see("Retried 2 of 2 jobs.");
    browser.reload();
    browser.click("Select all");
    browser.see("Cancel 3 jobs Delete 2 jobs");
  }

  private static void switchOff(String name) {
    peer(name).close();
    PEERS.remove(name);
  }

  /** Submits JSON that is written with single quotes, and gives the id. */
  private static String post(String peer, String path, String json, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(page(peer) + "api/v1/" + path))
            .header("Content-Type", "application/json")
            .header("Authorization", "Bearer " + KEY)
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
    if (headers.length > 0) {
      request.headers(headers);
    }
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> answer =
          client.send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertThat(answer.statusCode()).as(answer.body()).isIn(200, 202);
      return JsonMapper.shared().readTree(answer.body()).path("id").asString();
    }
  }
}
