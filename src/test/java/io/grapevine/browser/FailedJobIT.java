package io.grapevine.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobHandler;
import io.grapevine.testing.Browser;
import io.grapevine.testing.PackagedJar;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Follows a failed job in a browser, from the list to the line of code to a successful retry. */
@Tag("nightly")
@Isolated
@ExtendWith(OutputCaptureExtension.class)
class FailedJobIT {
  private static final String TASKS =
      """
      import time
      from pathlib import Path
      from grapevine import job, task

      @task
      def price(order: bytes) -> str:
          print("Reading the prices in attempt", job.attempt, flush=True)
          cents = open("prices.txt").read()
          job.progress(50, "waiting for approval")
          while not Path("approval").exists():
              time.sleep(0.05)
          print("Approved", flush=True)
          return f"{order.decode()} cost {cents}"
      """;

  @TempDir private Path folder;

  /** The excluded modules are on the class path of the tests, but not on that of an application. */
  @EnableAutoConfiguration(
      excludeName = {
        "io.grapevine.llm.LlmAutoConfiguration",
        "io.grapevine.scraper.ScraperAutoConfiguration"
      })
  static class Shop {
    volatile boolean hasPaper;

    @JobHandler(value = "letter", maxAttempts = 1)
    String write(String name, JobContext job) {
      job.log("Writing to " + name);
      if (!hasPaper) {
        throw new IllegalStateException("The printer has no paper");
      }
      return "Dear " + name;
    }
  }

  @Test
  void pythonJobShowsItsTracebackAndSucceedsWhenRetried() throws Exception {
    Process worker = startPythonWorker();
    try (Browser browser = Browser.start()) {
      browser.open(
          awaitAddress("Open", () -> Files.readString(folder.resolve("log"))) + "#/new?type=price");
      browser.choose("#file", Files.writeString(folder.resolve("order.txt"), "Three apples"));
      browser.click("Options");
      browser.fill("Maximum attempts", "2");
      browser.click("Submit");
      browser.see("Failed after");

      browser.click("Jobs");
      browser.see("FileNotFoundError");
      browser.clickOn(".row.job");

      browser.see("tasks.py\", line 8, in price cents = open(\"prices.txt\").read()");
      // An attempt that never started has used a number too.
      String first =
          "in attempt "
              + browser.script(
                  "return document.querySelector('.attempt:last-child').dataset.number");
      browser.see("Reading the prices");
      assertThat(browser.textOf(".error")).startsWith("FileNotFoundError").hasLineCount(1);
      assertThat(browser.text()).containsOnlyOnce("Traceback").doesNotContain(first);
      if (Boolean.getBoolean("screenshots.renew")) {
        browser.photograph(Path.of("docs/images/failed-job.png"), 1200, 800, false);
      }
      browser.script("document.querySelector('.attempt:last-child summary').click()");
      browser.see(first);

      Files.writeString(folder.resolve("prices.txt"), "120");
      browser.click("Retry");
      browser.see("waiting for approval Log Reading the prices");
      Files.createFile(folder.resolve("approval"));

      browser.see("Approved");
      browser.see("Succeeded after");
      browser.see("Three apples cost 120");
      assertThat(browser.complaints()).isEmpty();
    } finally {
      worker.destroyForcibly().waitFor();
    }
  }

  @Test
  void springJobShowsItsStackTraceInTheDashboardAndSucceedsWhenRetried(CapturedOutput log)
      throws IOException {
    try (Browser browser = Browser.start();
        var shop =
            SpringApplication.run(
                Shop.class,
                "--spring.config.location=optional:classpath:/shop.properties",
                "--spring.main.web-application-type=none",
                "--grapevine.dashboard.port=0",
                "--grapevine.identity.key-file=" + folder.resolve("peer.key"))) {
      var _ = shop.getBean(JobClient.class).submit("letter", "Ada");
      String key = Files.readString(folder.resolve("dashboard.key")).strip();
      browser.open(awaitAddress("The dashboard is at", log::getAll));
      browser.see("dashboard.key");
      browser.fill("Key", key);
      browser.click("Log in");

      browser.see("The printer has no paper");
      assertThat(browser.address()).endsWith("#/jobs");
      assertThat(browser.script("return JSON.stringify(localStorage)")).doesNotContain(key);
      browser.clickOn(".row.job");

      browser.see("Writing to Ada");
      assertThat(browser.textOf(".error")).contains("The printer has no paper").hasLineCount(1);
      assertThat(browser.text()).containsOnlyOnce("Shop.write(FailedJobIT.java:");

      shop.getBean(Shop.class).hasPaper = true;
      browser.click("Retry");

      browser.see("Succeeded after");
      browser.see("Dear Ada");
      assertThat(browser.complaints()).isEmpty();
    }
  }

  /**
   * The worker inherits GRAPEVINE_PYTHON, which may name a Python that has the libraries itself.
   */
  private Process startPythonWorker() throws IOException {
    Path libraries = Path.of("target/python").toAbsolutePath();
    assumeTrue(
        System.getenv("GRAPEVINE_PYTHON") != null || Files.exists(libraries.resolve("pydantic")),
        "needs: pip install --target target/python httpx pydantic tqdm");
    Files.writeString(folder.resolve("tasks.py"), TASKS);
    var command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-Duser.home=" + folder,
            "-jar",
            PackagedJar.path().toString(),
            "work",
            "tasks.py",
            "--server.port=0",
            "--grapevine.name=studio",
            "--grapevine.access.open=true",
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false");
    command.environment().keySet().removeIf(name -> name.startsWith("XDG_"));
    command.environment().put("HOME", folder.toString());
    command
        .environment()
        .put(
            "PYTHONPATH",
            Path.of("src/python/src").toAbsolutePath() + File.pathSeparator + libraries);
    return command
        .directory(folder.toFile())
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("log").toFile())
        .start();
  }

  private static String awaitAddress(String prefix, Callable<String> log) {
    Matcher line = Pattern.compile(prefix + " (http://[^/]+/)").matcher("");
    await().atMost(Duration.ofMinutes(3)).until(log, text -> line.reset(text).find());
    return line.group(1);
  }
}
