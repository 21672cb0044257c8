package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.client.JobHandler;
import io.grapevine.job.WorkType;
import io.grapevine.service.GrapevineService;
import io.grapevine.testing.Browser;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotNull;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;

/** Calls a handler through its own operation in Swagger UI, at a peer that needs a key. */
@SpringBootTest(
    classes = GrapevineService.class,
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = {
      "grapevine.storage.url=memory",
      "grapevine.identity.key-file=target/work-types-swagger-ui-it/peer.key",
      "grapevine.access.key-file=" + WorkTypesSwaggerUiIT.KEY_FILE,
      "grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
      "grapevine.network.mdns=false",
    })
@Import(WorkTypesSwaggerUiIT.Printer.class)
@DirtiesContext
@Tag("nightly")
class WorkTypesSwaggerUiIT {
  static final String KEY_FILE = "target/work-types-swagger-ui-it/access.key";

  record Order(
      Path text, @Nullable String title, @Nullable Integer copies, @Nullable List<String> tags) {}

  record Printout(String summary, Path copy) {}

  record Question(
      @NotNull @Min(3) Integer copies, @Nullable LocalDate due, @NotNull Customer customer) {}

  record Customer(@NotNull String name, @Nullable String discountCode) {}

  static class Printer {
    @Bean
    WorkHandler copy() {
      return new WorkHandler() {
        @Override
        public WorkType type() {
          return new WorkType("copy");
        }

        @Override
        public WorkResult run(WorkContext job) {
          return new WorkResult(job.payload());
        }
      };
    }

    @JobHandler("print")
    Printout print(Order order) throws IOException {
      String text = Files.readString(order.text());
      return new Printout(
          "%s %s %s %s".formatted(text, order.title(), order.copies(), order.tags()), order.text());
    }

    @JobHandler("quote")
    int quote(Question question) {
      return question.copies();
    }
  }

  @Test
  void formSendsOnlyWhatWasFilledInAndARawFileKeepsItsName(
      @LocalServerPort int port, @TempDir Path folder) throws IOException {
    String operation = "#operations-work-submitPrint";
    try (Browser browser = Browser.start()) {
      browser.open(
          "http://localhost:" + port + "/swagger-ui/index.html?urls.primaryName=Work+types");
      browser.see("press Authorize");
      browser.click("Authorize");
      browser.fill("Value", Files.readString(Path.of(KEY_FILE)).strip());
      browser.clickOn(".modal-ux .authorize");
      browser.click("Close");
      browser.see("/queues/print/jobs");
      // The key must survive a visit to the other document.
      browser.select("#select", "/v3/api-docs");
      browser.see("/batches");
      browser.select("#select", "/v3/api-docs/work-types");
      browser.clickOn(operation + " .opblock-summary-control");
      browser.choose(
          operation + " input[type=file]", Files.writeString(folder.resolve("note.txt"), "hello"));

      browser.clickOn(operation + " .execute");

      assertThat(browser.textOf(operation + " .live-responses-table .highlight-code code"))
          .contains("hello null null null")
          .containsPattern("\"copy\": \"/api/v1/jobs/.+/files/.+note.txt\"");

      String json = "#operations-work-submitQuote";
      browser.clickOn(json + " .opblock-summary-control");
      assertThat(browser.textOf(json + " .body-param__text"))
          .contains("\"copies\": 3", "\"name\"")
          .doesNotContain("due", "discountCode");
      assertThat(browser.textOf(json + " .parameters")).doesNotContain("minutes");

      String untyped = "#operations-work-submitCopy";
      browser.clickOn(untyped + " .opblock-summary-control");
      browser.select(untyped + " .body-param-content-type select", "application/octet-stream");
      browser.choose(untyped + " input[type=file]", folder.resolve("note.txt"));
      browser.clickOn(untyped + " .execute");
      assertThat(browser.textOf(untyped + " .live-responses-table .highlight-code code"))
          .contains("note.txt");

      assertThat(browser.complaints()).isEmpty();
    }
  }
}
