package io.grapevine.rest.jobs;

import static io.grapevine.testing.JobStories.NOW;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Contact;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Progress;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.JobStories;
import io.grapevine.testing.StubJobLogs;
import java.io.IOException;
import java.net.Socket;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class AttemptViewsTest extends RestTest {
  @Test
  void unstartedAwardPassesItsNumberOnInTheJobItsEventsAndItsLog() throws Exception {
    Job job = started();
    defer(job);
    keepLogs(() -> {});

    JsonNode attempts = json(get(path(job))).path("attempts");
    assertThat(attempts.findValuesAsString("number")).containsExactly("1", "1");
    assertThat(attempts.findValuesAsString("award")).containsExactly("1", "2");
    assertThat(
            json(get(path(job) + "/events"))
                .path("items")
                .valueStream()
                .filter(event -> event.path("kind").asString().equals("AWARDED"))
                .map(event -> event.path("attempt") + "/" + event.path("award")))
        .containsExactly("1/1", "1/2");
    assertThat(get(path(job) + "/log?attempt=1").body()).isEqualTo("award 2\n");
  }

  @Test
  void followedLogIsWholeAfterAnAwardThatLoggedAndWasDeferred() throws Exception {
    Job job = started();
    keepLogs(
        () -> {
          defer(job);
          JobStories.deliver(service, job, 2, "text/plain", "done");
        });

    assertThat(get(path(job) + "/log?follow=true").body()).isEqualTo("award 1\naward 2\n");
  }

  @Test
  void followedLogEndsWhenItsClientDisconnectsInSilence() throws Exception {
    try (Socket _ = followLog(service.given("echo", "1", Map.of()))) {
      assertThat(service.watcherCount()).isOne();
    }

    await().until(() -> service.watcherCount() == 0);
  }

  @ParameterizedTest
  @CsvSource({
    "SILENT, has been silent since 2026-03-01T11:59:00Z, 2026-03-01T11:59:00Z",
    "LOST, was lost, 2026-03-01T11:59:00Z",
    "RESULT_WAITING, has no space, ''"
  })
  void lapseOfContactReplacesTheProgressUntilTheWorkerIsHeard(
      Contact contact, String text, String since) throws Exception {
    Job job = started();
    AttemptId attempt = new AttemptId(job.id(), 1);
    service.happens(new JobEvent.ProgressReported(job.id(), NOW, attempt, new Progress(40, "")));
    JsonNode before = json(get(path(job)));

    service.happens(
        new JobEvent.ContactChanged(job.id(), NOW, attempt, contact, NOW.minusSeconds(60)));
    JsonNode body = json(get(path(job)));
    assertThat(body.path("waitsFor").asString()).contains(text);
    assertThat(body.path("progress").isNull()).isTrue();
    assertThat(body.at("/attempts/0/contact").asString()).isEqualTo(contact.name());
    assertThat(body.at("/attempts/0/silentSince").stringValueOpt().orElse("")).isEqualTo(since);

    service.happens(new JobEvent.ContactChanged(job.id(), NOW, attempt, Contact.HEARD, NOW));
    assertThat(json(get(path(job)))).isEqualTo(before);
    assertThat(json(get(path(job) + "/events")).findValuesAsString("contact"))
        .containsExactly(contact.name(), "HEARD");
  }

  @ParameterizedTest
  @CsvSource({
    "DEFERRED_FOR_SPACE, NOT_BEGUN, RETAINED_RESULTS",
    "PAYLOAD_UNREADABLE, NOT_BEGUN, STORE"
  })
  void waitCauseFollowsFromTheCodeOfTheLastAttemptWhateverItsText(
      FailureCode code, AttemptEnd end, String cause) throws Exception {
    Job job = started();
    Failure failure = Failure.transientFailure(code, "any text");
    service.happens(
        new JobEvent.AttemptEnded(
            job.id(), NOW, new AttemptId(job.id(), 1), end, "any text", failure, null));

    assertThat(json(get(path(job))).path("waitCause").asString()).isEqualTo(cause);
  }

  /** Returns as soon as the response has begun. */
  private Socket followLog(Job job) throws IOException {
    Socket client = new Socket("localhost", port);
    client.setSoTimeout(10_000);
    String request = "GET " + path(job) + "/log?follow=true HTTP/1.1\r\nHost: localhost\r\n\r\n";
    client.getOutputStream().write(request.getBytes(UTF_8));
    assertThat(client.getInputStream().read()).isEqualTo('H');
    return client;
  }

  private Job started() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);
    return job;
  }

  /** The first worker returns the job, and the second one starts it. */
  private void defer(Job job) {
    service.happens(
        new JobEvent.AttemptEnded(
            job.id(), NOW, new AttemptId(job.id(), 1), AttemptEnd.NOT_BEGUN, "", null));
    JobStories.award(service, job, 2);
  }

  /** Each award has logged one line. */
  private void keepLogs(Runnable whenFirstIsRead) {
    service.keep(
        new StubJobLogs() {
          @Override
          public Optional<LogPiece> read(AttemptId attempt, long after) {
            if (attempt.number() == 1) {
              whenFirstIsRead.run();
            }
            var line = JobSamples.content("award " + attempt.number() + "\n").bytes();
            return Optional.of(new LogPiece(line.size(), line).after(after));
          }
        });
  }

  private static String path(Job job) {
    return "/api/v1/jobs/" + job.id();
  }
}
