package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.OutputStreamAppender;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.job.AttemptId;
import io.grapevine.starter.handlers.ClientViews;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Tag("slow")
@Isolated
class JobLogAppenderTest {
  private final TestApplications applications = new TestApplications();
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final List<Appender<ILoggingEvent>> usual = new ArrayList<>();

  static class Till {
    @JobHandler("pay")
    void pay(JobContext job) {
      LoggerFactory.getLogger(Till.class).warn("card=4111");
      job.log("paid");
    }
  }

  @BeforeEach
  void maskCards() {
    root.iteratorForAppenders().forEachRemaining(usual::add);
    usual.forEach(root::detachAppender);
    var encoder = new PatternLayoutEncoder();
    encoder.setContext(root.getLoggerContext());
    encoder.setPattern("%red(%level) %replace(%m){'[0-9]+', 'MASKED'}%n");
    encoder.start();
    var console = new OutputStreamAppender<ILoggingEvent>();
    console.setContext(root.getLoggerContext());
    console.setEncoder(encoder);
    console.setOutputStream(OutputStream.nullOutputStream());
    console.start();
    root.addAppender(console);
  }

  @AfterEach
  void stop() {
    applications.close();
    root.detachAndStopAllAppenders();
    usual.forEach(root::addAppender);
  }

  @Test
  void jobLogIsMaskedLikeTheConsoleAndHasNoColours() {
    assertThat(logWith("grapevine.capture-logs=true").lines())
        .containsExactly("WARN card=MASKED", "paid");
  }

  @Test
  void captureCanBeSwitchedOff() {
    assertThat(logWith("grapevine.capture-logs=false").lines()).containsExactly("paid");
  }

  private String logWith(String setting) {
    var context = applications.start(List.of("grapevine.test=true", setting), Till.class);
    JobId id = context.getBean(JobClient.class).submit("pay", null);
    var attempt = new AttemptId(ClientViews.internal(id), 1);
    var logs = context.getBean(Peer.class).store().logs();
    return await()
        .atMost(PATIENCE)
        .until(
            () -> logs.read(attempt, 0).map(it -> new String(it.text().array(), UTF_8)).orElse(""),
            log -> log.contains("paid"));
  }
}
