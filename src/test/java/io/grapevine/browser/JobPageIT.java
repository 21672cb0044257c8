package io.grapevine.browser;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.starter.Peer;
import io.grapevine.testing.RawServer;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The form for a new job and the page of one job, in a real browser. */
class JobPageIT extends PageFixture {
  private static final String RESULT = ".columns > :last-child .result";

  private static HttpServer server;

  /** The gpu-box has an endpoint that fails. */
  @BeforeAll
  static void startGpuBox() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    serve("/train", 400, "text/plain", "Traceback:\n  File train.py\nCUDA out of memory");
    server.start();
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    start("gpu-box", 0, "requester,worker", "--grapevine.http.endpoints.train=" + url + "/train");
    awaitMachines();
  }

  @AfterAll
  static void stopServer() {
    if (server != null) {
      server.stop(0);
    }
  }

  @Test
  void everyFormSubmitsItsExample() {
    openForm("echo");
    String names =
        browser.script(
            "return [...document.querySelectorAll('#type option')].map(o => o.value).join()");
    List<String> types = List.of(names.split(",", -1));
    assertThat(types).contains("echo", "transcribe");

    for (String type : types) {
      openForm(type);
      browser.click("Options");
      // No worker may fetch the example's address.
      browser.fill("Requirements", requirement("moon"));
      browser.click("Submit");

      browser.click("The six steps of the protocol");
      browser.see("Submitted to laptop");
      assertThat(shownJob().type().name()).isEqualTo(type);
      browser.click("Cancel");
      browser.see("Cancelled after");
    }
  }

  @Test
  void networkWithoutAKeyExplainsHowToAddAMachine() {
    start("playground", 0, "requester", "--grapevine.network.open=true");
    browser.open(page("playground") + "#/add");

    browser.see("grapevine invite");
    assertThat(browser.text()).doesNotContain("Invite a");

    peer("playground").close();
    PEERS.remove("playground");
  }

  @Test
  void clusterInvitesWorkersAndOffersNoRemovalOfItsOwnPeers() {
    String secret = "--grapevine.network.secret-file=" + data("secret");
    start(
        "pod-a",
        0,
        "requester",
        secret,
        "--grapevine.network.outside-addresses=/dns/localhost/tcp/1");
    var address = peer("pod-a").getBean(Peer.class).addresses().getFirst();
    start("pod-b", 0, "worker", secret, "--grapevine.network.bootstrap=" + address);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !peer("pod-a").getBean(PeerNames.class).peersNamed("pod-b").isEmpty());
    browser.open(page("pod-a") + "#/add");

    browser.see("pod-b connected administrator");
    assertThat(browser.text()).doesNotContain("Remove");
    browser.fill("Work types", "embed");
    browser.click("Invite a worker");
    browser.see("when prompted: grapevine-");

    for (String pod : List.of("pod-a", "pod-b")) {
      peer(pod).close();
      PEERS.remove(pod);
    }
  }

  @Test
  void waitReasonIsOnTopAndStaysCurrent() {
    openForm("late");
    browser.click("Options");
    browser.fill("Time limit", "600");
    browser.fill("Requirements", requirement("gpu"));
    browser.click("Submit");
    assertThat(browser.textOf(".summary + .note")).contains("late");

    start(
        "newcomer",
        0,
        "worker",
        "--grapevine.http.endpoints.late=http://127.0.0.1:" + server.getAddress().getPort());

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(browser.textOf(".summary + .note")).contains("gpu"));
    assertThat(
            Integer.parseInt(
                browser.script("return document.querySelector('.steps').children.length")))
        .isLessThanOrEqualTo(2);
    peer("newcomer").close();
    PEERS.remove("newcomer");
  }

  @Test
  void errorKeepsItsLines() {
    openForm("train");
    browser.click("Submit");

    assertThat(browser.textOf(".attempt pre")).contains("\n  File train.py\nCUDA out of memory");
  }

  @Test
  void copyOfAJobCanBeSubmittedWithOrWithoutEdits() {
    openForm("echo");
    browser.fill("More", "{\"title\":\"first\",\"seed\":12345678901234567890}");
    browser.click("Options");
    browser.fill("Labels", "team=search");
    browser.fill("Maximum attempts", "7");
    browser.click("Submit");
    browser.see("echo: first");
    JobSpec first = shownJob();

    browser.click("Edit a copy");
    browser.click("Submit");
    browser.see("echo: first");
    await().atMost(PATIENCE).until(() -> !shownJob().id().equals(first.id()));
    // A job that is over has only the digest of its payload.
    assertThat(shownJob())
        .usingRecursiveComparison()
        .ignoringFields("id", "payload.bytes")
        .isEqualTo(first);

    browser.click("Edit a copy");
    browser.see("Edit as a form");
    String payload = browser.script("return document.getElementById('payload').value");
    browser.fill("Payload", payload.replace("first", "second"));
    browser.click("Submit");
    browser.see("echo: second");
    browser.see("12345678901234567890");
    assertThat(shownJob())
        .usingRecursiveComparison()
        .ignoringFields("id", "payload")
        .isEqualTo(first);

    browser.click("Jobs");
    browser.see("echo first");
    browser.see("echo second");
  }

  @Test
  void formKeepsLongNumbersAndAllMembers() {
    openForm("echo");
    browser.click("Edit as JSON");
    browser.fill("Payload", "{\"seed\":12345678901234567891,\"constructor\":1}");

    browser.click("Edit as a form");
    browser.click("Submit");

    browser.see("Succeeded after");
    browser.see("12345678901234567891");
    browser.see("constructor");
  }

  @Test
  void formRefusesFurtherMembersThatAreNoObject() {
    openForm("echo");
    browser.fill("More", "42");

    browser.click("Submit");

    browser.see("The field \"More\" must be an object");
  }

  @Test
  void formFollowsReferencesAndSurvivesAHostileSchema() {
    openForm("echo");

    String payloads =
        browser.script(
            """
            return import(new URL('page/schema-form.js', document.baseURI)).then(({ form, skeleton }) => {
              const to = name => ({ $ref: '#/$defs/' + name });
              const $defs = {
                Size: { enum: ['small', 'large'] },
                Loop: to('Loop'),
                Tree: { type: 'object', properties: { a: to('Tree'), b: to('Tree') }, required: ['a', 'b'] },
              };
              const properties = {
                size: to('Size'),
                copies: { anyOf: [{ type: 'integer' }, { type: 'null' }], default: 2 },
                loop: to('Loop'),
                nothing: null,
                odd: { type: 'string', description: { toString: 1 }, enum: 'ab', anyOf: 3 },
              };
              form({ $defs, ...to('Tree') }).text();
              return form({ $defs, properties, required: ['size'] }).text()
                + JSON.stringify(skeleton({ $defs, type: 'array', items: to('Size') }));
            })
            """);

    assertThat(payloads).isEqualTo("{\"size\":\"small\",\"copies\":2}[\"small\"]");
  }

  @Test
  void curlCommandSubmitsTheSameJob() throws Exception {
    browser.open(loginLink(KEY));
    browser.click("New job");
    String member = "\"text\":\"it's $HOME `id` \\\\\"";
    browser.fill("More", "{" + member + "}");
    browser.click("Submit");
    browser.see("Succeeded after");

    browser.click("Copy as curl");

    String command = browser.textOf(".curl code");
    assertThat(command).doesNotContain(KEY);
    ProcessBuilder shell = new ProcessBuilder("sh", "-c", command);
    shell.environment().put("KEY", KEY);
    assertThat(shell.start().getInputStream()).asString(UTF_8).contains("SUCCEEDED", member);
  }

  @Test
  void downloadSendsTheKey() {
    browser.open(loginLink(KEY));
    browser.click("New job");
    browser.fill("More", "{\"text\":\"to be saved\"}");
    browser.click("Submit");
    browser.see("Succeeded after");
    browser.script(
        """
        HTMLAnchorElement.prototype.click = () => {};
        window.saved = new Promise(resolve => (URL.createObjectURL = resolve));\
        """);

    browser.click("Download");

    assertThat(browser.script("return saved.then(blob => blob.text())")).contains("to be saved");
    browser.reload();
  }

  @Test
  void downloadThatAProxyHasCutIsNotSaved() {
    browser.open(loginLink(KEY));
    browser.click("New job");
    browser.fill("More", "{\"text\":\"to be saved\"}");
    browser.click("Submit");
    browser.see("Succeeded after");
    browser.see("Download");
    browser.script(
        """
        const usual = fetch;
        window.fetch = (address, options) =>
          options.headers.Accept === '*/*' ? new Response('{"te') : usual(address, options);
        """);

    browser.click("Download");

    browser.see("The download was cut short.");
    browser.reload();
  }

  @Test
  void inputIsShownAtTheRequesterAndOnlyTheOutcomeElsewhere() {
    JobId job = submit("transcribe");
    browser.open(page("laptop") + "#/jobs/" + job);
    browser.see("\"file\": \"episode-12.mp3\"");
    browser.open(page("studio"));
    String read = "return fetch('api/v1/jobs/%s').then(answer => answer.ok)".formatted(job);
    await().atMost(PATIENCE).until(() -> browser.script(read), "true"::equals);

    browser.open(page("studio") + "#/jobs/" + job);

    browser.see("This peer knows only the outcome.");
    assertThat(browser.text()).doesNotContain("episode-12.mp3");
  }

  @Test
  void markdownIsFormattedAndLoadsNothing() throws IOException {
    try (RawServer spy = RawServer.forbidden("127.0.0.1", 0)) {
      assertMarkdownIsFormatted(spy.url("/spy.png"));
      assertThat(spy.connections()).isZero();
    }
  }

  private void assertMarkdownIsFormatted(String image) {
    openResult(
        "text/markdown",
        """
        # Vines
        Cut *old* wood with `shears`, see [this](https://example.com/a_(b)).
        1. first
           - **inner**
        2. second

        | Grape | Year |
        |---|---|
        | Riesling | 2019 |

        > quoted
        ```
        # code
        ```
        [script](javascript:alert(1)) [peer](api/v1/jobs) ![spy](%s)
        """
                .formatted(image)
            + HOSTILE);

    assertThat(texts(".prose :is(h3, em, code, ol ul strong, td, blockquote, pre)"))
        .isEqualTo("Vines|old|shears|inner|Riesling|2019|quoted|# code");
    assertThat(texts(".prose :is(a, img)")).isEqualTo("this|spy");
    browser.see(HOSTILE);
    browser.click("Source");
    browser.see("# Vines");
  }

  @Test
  void csvAndRecordsAreTables() {
    openResult("text/csv", "a,b\r\n\"x,\n\"\"y\"\"\",\r\n1,2\r\n");
    assertThat(texts(".result :is(th, td)")).isEqualTo("a|b|x,\n\"y\"||1|2");

    openResult("text/csv", "name;price, net\r\nZoe;1,5\r\n");
    assertThat(texts(".result :is(th, td)")).isEqualTo("name|price, net|Zoe|1,5");

    openResult(Content.JSON, "[{\"a\":12345678901234567890},{\"b\":[1]}]");
    assertThat(texts(".result :is(th, td)")).isEqualTo("a|b|12345678901234567890|||[1]");

    openResult("application/x-ndjson", "{\"step\":\"one\"}\n{\"step\":\"two\"}\n");
    assertThat(texts(".result :is(th, td)")).isEqualTo("step|one|two");
  }

  @Test
  void resultIsReadInItsCharset() {
    // The two bytes of this letter in UTF-8 are two letters in Latin-1.
    openResult("text/plain; charset=iso-8859-1", "é");
    assertThat(browser.textOf(RESULT)).isEqualTo("Ã©");

    openResult("text/plain; charset=unknown", "é");
    assertThat(browser.textOf(RESULT)).isEqualTo("é");
  }

  @Test
  void rasterImageIsShownButSvgIsOnlyText() throws IOException {
    openResult("image/svg+xml", "<svg xmlns='http://www.w3.org/2000/svg' width='7' height='7'/>");
    browser.see("<svg xmlns");
    assertThat(browser.script("return document.querySelector('img.result')")).isEqualTo("null");

    var png = new ByteArrayOutputStream();
    ImageIO.write(new BufferedImage(7, 7, BufferedImage.TYPE_INT_RGB), "png", png);
    openResult(Content.of("image/png", png.toByteArray()));

    assertThat(
            browser.script(
                "const p = document.querySelector('img.result'); return p.decode().then(() =>"
                    + " p.naturalWidth)"))
        .isEqualTo("7");
  }

  @Test
  void largeAndMalformedResultsHaveAPreview() {
    openResult(Content.JSON, "{\"first\":1,\"rest\":\"" + "long text ".repeat(300_000) + "\"}");
    browser.see("Only the beginning is shown. { \"first\": 1, \"rest\": \"long text");

    for (String type : List.of(Content.JSON, "text/markdown")) {
      for (String piece : List.of("[", "]", "> ", "**a")) {
        openResult(type, piece.repeat(60_000));
        browser.see("Only the beginning is shown.");
      }
    }
  }

  private static void openForm(String type) {
    browser.open("about:blank");
    browser.open(page("laptop") + "#/new?type=" + type);
    browser.see("Work type");
  }

  private static void openResult(String mediaType, String text) {
    openResult(Content.of(mediaType, text.getBytes(UTF_8)));
  }

  private static void openResult(Content result) {
    JobId job = end("report", Map.of(), result, Instant.now());
    browser.open(page("laptop") + "#/jobs/" + job);
    browser.see(job.toString());
    browser.textOf(RESULT);
  }

  private static String texts(String selector) {
    return browser.script(
        "return [...document.querySelectorAll('%s')].map(one => one.textContent).join('|')"
            .formatted(selector));
  }

  private static String requirement(String attribute) {
    return "{\"hard\":[{\"attribute\":\"%s\",\"is\":\"EQUALS\",\"value\":\"yes\"}]}"
        .formatted(attribute);
  }

  private static JobSpec shownJob() {
    JobId id = JobId.parse(browser.address().replaceFirst(".*/", "")).orElseThrow();
    return laptop().coordination().store().find(id).orElseThrow().spec();
  }

  private static Peer laptop() {
    return peer("laptop").getBean(Peer.class);
  }

  private static void serve(String path, int status, String type, String body) {
    server.createContext(
        path,
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().set("Content-Type", type);
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
          }
        });
  }
}
