package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.service.GrapevineService;
import io.grapevine.testing.Browser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Presses Execute in Swagger UI, in front of the trial peers, and changes nothing that it has
 * filled in. The examples come from the served contract, so a new one is tried without a change
 * here.
 */
@SpringBootTest(
    classes = GrapevineService.class,
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = {
      "grapevine.storage.url=memory",
      "grapevine.identity.key-file=target/swagger-ui-it/peer.key",
      // The trial peers allow their own port, which is not known here before the start.
      "grapevine.web-scrape.allowed-networks=127.0.0.1/32"
    })
@ActiveProfiles("local")
@DirtiesContext
@Tag("nightly")
class SwaggerUiIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static Browser browser;

  @LocalServerPort private int port;

  @BeforeAll
  static void startBrowser() {
    browser = Browser.start();
  }

  @AfterAll
  static void stopBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  @TestFactory
  Stream<DynamicTest> everyExampleSucceeds() {
    browser.open("http://localhost:" + port + "/swagger-ui.html");
    browser.see("Submit a job");
    List<DynamicTest> tests = new ArrayList<>();
    for (JsonNode path : fetch("/v3/api-docs").path("paths")) {
      for (JsonNode operation : path) {
        String id =
            "#operations-%s-%s"
                .formatted(
                    operation.at("/tags/0").asString(), operation.path("operationId").asString());
        for (var content : operation.at("/requestBody/content").properties()) {
          for (String example : content.getValue().path("examples").propertyNames()) {
            String name = String.join(" ", id, content.getKey(), example);
            tests.add(DynamicTest.dynamicTest(name, () -> run(id, content.getKey(), example)));
          }
        }
      }
    }
    assertThat(tests).isNotEmpty();
    return tests.stream();
  }

  @Test
  void chosenFileIsSubmittedWithItsName(@TempDir Path folder) throws IOException {
    String operation = "#operations-jobs-submitRawJob";
    browser.open("http://localhost:" + port + "/swagger-ui.html");
    browser.clickOn(operation + " .opblock-summary-control");
    browser.choose(
        operation + " input[type=file]", Files.writeString(folder.resolve("note.txt"), "hello"));

    browser.clickOn(operation + " .execute");

    String answer = browser.textOf(operation + " .live-responses-table .highlight-code code");
    String job = "/api/v1/jobs/" + JsonMapper.shared().readTree(answer).required("id").asString();
    awaitSuccess(job);
    JsonNode file = fetch(job).requiredAt("/result/files/0");
    assertThat(file.path("name").asString()).isEqualTo("note.txt");
    assertThat(file.path("size").asInt()).isEqualTo(5);
  }

  private static void run(String operation, String mediaType, String example) {
    if (!browser
        .script("return !!document.querySelector('%s.is-open')".formatted(operation))
        .equals("true")) {
      browser.clickOn(operation + " .opblock-summary-control");
    }
    browser.select(operation + " .body-param-content-type select", mediaType);
    browser.select(operation + " .opblock-section-request-body .examples-select-element", example);

    browser.clickOn(operation + " .execute");

    String answer = operation + " .live-responses-table .response";
    assertThat(browser.textOf(answer + " .response-col_status"))
        .as(browser.textOf(answer))
        .isIn("200", "201", "202");
    assertThat(browser.textOf(operation + " .curl-command")).contains("Content-Type: " + mediaType);
    if (operation.endsWith("submitJobs")) {
      JsonNode bulk =
          JsonMapper.shared().readTree(browser.textOf(answer + " .highlight-code code"));
      assertThat(bulk.path("items"))
          .isNotEmpty()
          .allSatisfy(job -> awaitSuccess("/api/v1/jobs/" + job.path("id").asString()));
    } else if (!operation.matches(
        ".*(putSchedule|changeQueue|findFinishedJobs|findJobResults|releaseJobsById)")) {
      awaitSuccess(browser.textOf(answer).replaceFirst("(?s).*\\slocation: (\\S+).*", "$1"));
    }
    browser.clickOn(operation + " .btn-clear");
  }

  private static void awaitSuccess(String location) {
    JsonNode ended =
        await()
            .atMost(PATIENCE)
            .until(() -> fetch(location), state -> state.hasNonNull("finishedAt"));
    assertThat(ended.path("status").asString()).as(ended.toString()).isEqualTo("SUCCEEDED");
    assertThat(ended.at("/children/failed").asInt(0)).as(ended.toString()).isZero();
  }

  private static JsonNode fetch(String address) {
    return JsonMapper.shared()
        .readTree(
            browser.script("return fetch('%s').then(answer => answer.text())".formatted(address)));
  }
}
