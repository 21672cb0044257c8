package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.DamagedSource;
import io.grapevine.testing.JobStories;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

class JobResultTest extends RestTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          application/json              | application/json              | inline
          application/ld+json           | application/ld+json           | inline
          text/plain;charset=ISO-8859-1 | text/plain;charset=ISO-8859-1 | inline
          image/png                     | image/png                     | inline
          text/html                     | text/html                     | attachment
          image/svg+xml                 | image/svg+xml                 | attachment
          application/xhtml+xml         | application/xhtml+xml         | attachment
          application/octet-stream      | application/octet-stream      | attachment
          no media type                 | application/octet-stream      | attachment
          */*                           | application/octet-stream      | attachment
          """)
  void resultIsServedWithSafeHeaders(String type, String answered, String disposition)
      throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, type, "<script>alert(1)</script>");

    HttpResponse<String> response = get("/api/v1/jobs/" + job.id() + "/result");

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.body()).isEqualTo("<script>alert(1)</script>");
    assertThat(header(response, "Content-Type")).isEqualTo(answered);
    assertThat(header(response, "X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(header(response, "Content-Security-Policy")).contains("sandbox");
    assertThat(header(response, "Content-Disposition").startsWith("attachment"))
        .isEqualTo(disposition.equals("attachment"));
  }

  @Test
  void mediaTypeCannotInjectAHeader() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "text/plain\r\nSet-Cookie: a=b", "x");

    HttpResponse<String> response = get("/api/v1/jobs/" + job.id() + "/result");

    assertThat(header(response, "Content-Type")).isEqualTo("application/octet-stream");
    assertThat(response.headers().firstValue("Set-Cookie")).isEmpty();
  }

  @Test
  void resultHasItsDigestAsTag() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", "{}");
    String path = "/api/v1/jobs/" + job.id() + "/result";

    HttpResponse<String> first = get(path);
    HttpResponse<String> second = get(path, "If-None-Match", header(first, "ETag"));

    assertThat(header(first, "ETag"))
        .isEqualTo("\"44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a\"");
    assertThat(header(first, "Repr-Digest"))
        .isEqualTo("sha-256=:RBNvo1WzZ4oRRq0W9+hknpT7T8If536DEMBg9hyq/4o=:");
    assertThat(second.statusCode()).isEqualTo(304);
    assertThat(second.body()).isEmpty();
  }

  @Test
  void largeResultIsReadInParts() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    String large = "0123456789".repeat(Bytes.MAX_PIECE / 4);
    JobStories.succeed(service, job, "text/plain", large);
    String path = "/api/v1/jobs/" + job.id() + "/result";

    HttpResponse<String> whole = get(path);
    HttpResponse<String> tail = get(path, "Range", "bytes=" + (large.length() - 7) + "-");

    assertThat(header(whole, "Content-Length")).isEqualTo(Integer.toString(large.length()));
    assertThat(whole.body()).isEqualTo(large);
    assertThat(tail.statusCode()).isEqualTo(206);
    assertThat(tail.body()).isEqualTo("3456789");
  }

  @ParameterizedTest
  @ValueSource(strings = {"bytes=2-", "bytes=1-0", "bytes=", "bytes=x", "bytes=0-1,1-1"})
  void rangeThatCannotBeSentGetsNoBytes(String range) throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "text/plain", "ab");

    HttpResponse<String> response = get("/api/v1/jobs/" + job.id() + "/result", "Range", range);

    assertThat(response.statusCode()).isEqualTo(416);
    assertThat(header(response, "Content-Range")).isEqualTo("bytes */2");
    assertThat(response.body()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lines=1", "items=0-0", "bytesize=0-0"})
  void rangeWithAnUnknownUnitIsIgnored(String range) throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "text/plain", "ab");

    HttpResponse<String> response = get("/api/v1/jobs/" + job.id() + "/result", "Range", range);

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(header(response, "Content-Length")).isEqualTo("2");
    assertThat(header(response, "Accept-Ranges")).isEqualTo("bytes");
    assertThat(response.body()).isEqualTo("ab");
  }

  @Test
  void deletedResultBreaksTheAnswerOff() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    AtomicBoolean isChecked = new AtomicBoolean();
    Bytes.Source deleted =
        position -> {
          if (position > 0 && isChecked.getAndSet(true)) {
            throw new IOException("the content was deleted");
          }
          return "x".repeat(Bytes.MAX_PIECE).getBytes(UTF_8);
        };
    Content result =
        Content.of("application/json", new byte[0]).from(Bytes.of(deleted, 2L * Bytes.MAX_PIECE));
    JobStories.succeed(service, job, "application/json", "1");
    service.deliver(job.id(), result);
    HttpRequest request = to("/api/v1/jobs/" + job.id() + "/result").build();

    assertThatThrownBy(() -> CLIENT.send(request, BodyHandlers.ofByteArray()))
        .isInstanceOf(IOException.class);
    assertThat(CLIENT.send(request, BodyHandlers.discarding()).statusCode()).isEqualTo(503);
  }

  /** A client resumes after the last byte that it has received, so it would keep any other. */
  @Test
  void downloadThatBreaksOffHasOnlyBytesOfTheResult() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    AtomicBoolean isChecked = new AtomicBoolean();
    Bytes.Source failing =
        position -> {
          if (position > 0 && isChecked.getAndSet(true)) {
            throw new IOException("the database is restarting");
          }
          return "x".repeat(Bytes.MAX_PIECE).getBytes(UTF_8);
        };
    JobStories.succeed(service, job, "text/plain", "x");
    service.deliver(
        job.id(),
        Content.of("text/plain", new byte[0]).from(Bytes.of(failing, 2L * Bytes.MAX_PIECE)));

    String answer = rawAnswer("GET /api/v1/jobs/" + job.id() + "/result", "Host: localhost");

    String body = answer.split("\r\n\r\n", 2)[1];
    assertThat(body.length()).isBetween(1, Bytes.MAX_PIECE);
    assertThat(body.replace("x", "")).isEmpty();
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void damagedResultIsALoggedProblemAndItsJobCanBeRead(CapturedOutput log) throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", "12");
    service.deliver(job.id(), DamagedSource.of(Content.of(Content.JSON, "12".getBytes(UTF_8))));
    String path = "/api/v1/jobs/" + job.id();

    problem(get(path + "/result"), 500, "data-damaged", "Stored data is damaged");
    problem(
        get(path + "/result", "Range", "bytes=0-0"), 500, "data-damaged", "Stored data is damaged");
    assertThat(log).contains(path + "/result found damaged data");
    assertThat(json(get(path)).path("result").hasNonNull("json")).isFalse();
    assertThat(get(path).statusCode()).isEqualTo(200);
  }

  @Test
  void resultThatIsDeletedDuringTheRequestIsGoneAndNotDamaged() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    Content stored = Content.of("text/plain", job.id().toString().getBytes(UTF_8));
    Bytes.Source deleted =
        _ -> {
          service.deleteFile(stored.digest());
          throw new DamagedDataException("the file is missing");
        };
    JobStories.succeed(service, job, "application/json", "1");
    service.deliver(job.id(), stored.from(Bytes.of(deleted, 2L * Bytes.MAX_PIECE)));

    assertThat(get("/api/v1/jobs/" + job.id() + "/result").statusCode()).isEqualTo(410);
  }

  @Test
  void resultIgnoresTheAcceptHeader() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "image/png", "x");

    assertThat(get("/api/v1/jobs/" + job.id() + "/result", "Accept", "text/html").statusCode())
        .isEqualTo(200);
  }

  @Test
  void resultOfARunningJobIsAConflict() throws Exception {
    Job job = service.given("echo", "1", Map.of());

    var problem =
        problem(get("/api/v1/jobs/" + job.id() + "/result"), 409, "no-result", "No result");

    assertThat(problem.path("detail").asString("")).contains("QUEUED");
  }

  @Test
  void resultOfAFailedJobIsAConflict() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.fail(service, job);

    var problem =
        problem(get("/api/v1/jobs/" + job.id() + "/result"), 409, "no-result", "No result");

    assertThat(problem.path("detail").asString("")).contains("REFUSED");
  }
}
