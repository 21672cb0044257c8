package io.grapevine.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.starter.Peer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The button "Edit a copy", in a real browser. */
class CopyPageIT extends PageFixture {
  private static final String LATER = "{type: 'echo', payload: 1, delay: '2h'}";

  @BeforeAll
  static void startPeerWithWebhooks() {
    start("desk", 0, "requester", "--grapevine.callbacks.allowed-networks=127.0.0.0/8");
  }

  @BeforeEach
  void openPage() {
    browser.open("about:blank");
    browser.open(page("desk") + "#/schedules");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          application/json                 | JSON.stringify({a: 1})
          application/json                 | JSON.stringify("x".repeat(3e6))
          application/geo+json             | "{}"
          application/pdf                  | new Uint8Array([0, 255, 200])
          application/pdf                  | new Uint8Array()
          multipart/mixed;boundary=AbC     | "--AbC--"
          """)
  void copyOfADeadJobKeepsItsPayloadAndOptions(String mediaType, String body) {
    String query =
        """
        timeout=1h&attemptTimeout=1m&maxAttempts=7&label=a=b&delivery=AT_MOST_ONCE\
        &priority=LOW&worker=%1$s&backoff={"initial":"2s"}\
        &requirements={"hard":[{"attribute":"os","is":"EQUALS","value":"linux"}]}\
        &concurrencyKey=NORMAL&concurrencyLimit=2&after=%2$s&afterAny=%3$s\
        &callback=http://127.0.0.1:%4$d/\
        """
            .formatted(
                peer("studio").getBean(Peer.class).peerId(),
                callApi("POST", "jobs", LATER),
                callApi("POST", "jobs", LATER),
                work.getAddress().getPort());
    String id =
        browser.script(
            """
            return fetch(encodeURI('api/v1/queues/scan/jobs?%s'), {method: 'POST', headers: {'Content-Type': '%s'}, body: %s})
              .then(answer => answer.json()).then(job => job.id ?? Promise.reject(Error(job.detail)))
            """
                .formatted(query, mediaType, body));
    callApi("POST", "jobs/" + id + "/cancel", "undefined");

    editCopy(id);

    assertIsCopy(submitCopy(), id);
  }

  @Test
  void copyWaitsForTheSameInput() {
    String first = callApi("POST", "jobs", LATER);
    String id = callApi("POST", "jobs", "{type: 'scan', payloadFrom: '%s'}".formatted(first));

    editCopy(id);

    assertIsCopy(submitCopy(), id);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "maxAttempts: 3, delivery: 'AT_LEAST_ONCE'",
        "attemptTimeout: '1m'",
        "timeout: '365d'"
      })
  void copyLeavesToAWorkersDeclarationWhatTheOriginalDoes(String own) {
    String id = callApi("POST", "jobs", "{type: 'scan', payload: 1, %s}".formatted(own));

    editCopy(id);

    assertIsCopy(submitCopy(), id);
  }

  @Test
  void copyOfADelayedJobIsDueAtTheSameTime() {
    String id = callApi("POST", "jobs", LATER);

    editCopy(id);

    assertThat(submitCopy().options().runAt()).isNotNull().isEqualTo(spec(id).options().runAt());
  }

  @Test
  void uniqueKeyThatPreventsACopyIsExplainedAndCanBeRemoved() {
    editCopy(callApi("POST", "jobs", "{...%s, uniqueKey: 'report'}".formatted(LATER)));

    browser.click("Submit");
    browser.see("has this unique key");
    browser.fill("Other options", "{}");
    browser.click("Submit");

    browser.see("Succeeded after");
  }

  @Test
  void optionThatOnlyTheContractKnowsIsCopied() {
    String requests =
        browser.script(
            """
            return import(new URL('page/request.js', document.baseURI)).then(async page => {
              const usual = fetch;
              window.fetch = async () => Response.json({components: {schemas: {JobSubmission: {properties: {nice: {}}}}}});
              const reading = page.optionsOf({id: 'a', nice: 0, defaulted: []});
              window.fetch = usual;
              const options = await reading;
              return page.requestBody('echo', '1', options) + ' ' + page.optionsQuery(options);
            })
            """);

    assertThat(requests).isEqualTo("{\"type\":\"echo\",\"payload\":1,\"nice\":0} nice=0");
  }

  private static void editCopy(String id) {
    browser.open(page("desk") + "#/jobs/" + id);
    browser.click("Edit a copy");
  }

  private static JobSpec submitCopy() {
    browser.click("Submit");
    browser.see("Edit a copy");
    return spec(browser.address().replaceFirst(".*/", ""));
  }

  private static void assertIsCopy(JobSpec copy, String id) {
    JobSpec original = spec(id);
    assertThat(copy.id()).isNotEqualTo(original.id());
    assertThat(copy.options()).isEqualTo(original.options());
    assertThat(copy.payload().mediaType()).isEqualTo(original.payload().mediaType());
    assertThat(copy.payload().digest()).isEqualTo(original.payload().digest());
  }

  private static JobSpec spec(String id) {
    Peer desk = peer("desk").getBean(Peer.class);
    return desk.store().find(JobId.parse(id).orElseThrow()).orElseThrow().spec();
  }
}
