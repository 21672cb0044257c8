package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** What the starter writes to the log of its application. */
@Tag("slow")
@Isolated
class ApplicationLogTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.grapevine");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final TestApplications applications = new TestApplications();

  static class Printer {
    @JobHandler(value = "print", maxAttempts = 1)
    void print() {
      throw new IllegalStateException("no paper");
    }
  }

  @BeforeEach
  void listen() {
    logger.setLevel(Level.INFO);
    lines.list = new CopyOnWriteArrayList<>();
    lines.start();
    logger.addAppender(lines);
  }

  @AfterEach
  void stop() {
    logger.detachAppender(lines);
    logger.setLevel(null);
    applications.close();
  }

  @Test
  void deadJobIsAnErrorWithItsStackTraceAndASuccessIsSilent() throws Exception {
    JobClient jobs = client();
    JobId success = jobs.batch("echo", List.of(1)).submit();
    jobs.await(success, PATIENCE);

    JobId dead = jobs.submit("print", null);

    await().atMost(PATIENCE).until(() -> !linesWith("[ERROR] job " + dead).isEmpty());
    assertThat(linesWith("[ERROR] job " + dead))
        .singleElement()
        .asString()
        .contains("no paper", "Printer.print(");
    assertThat(linesWith(success.toString())).isEmpty();
  }

  @Test
  void typeWithoutAHandlerCausesOneWarning() {
    JobClient jobs = client();
    jobs.submitAll(List.of(jobs.job("misspelt", 1), jobs.job("misspelt", 2)));

    await().atMost(PATIENCE).until(() -> !linesWith("has a handler").isEmpty());
    assertThat(linesWith("has a handler"))
        .singleElement()
        .asString()
        .startsWith("[WARN] 2 jobs of type misspelt");
  }

  private JobClient client() {
    return applications
        .start(List.of("grapevine.test=true"), Printer.class)
        .getBean(JobClient.class);
  }

  private List<String> linesWith(String text) {
    return lines.list.stream().map(Object::toString).filter(line -> line.contains(text)).toList();
  }
}
