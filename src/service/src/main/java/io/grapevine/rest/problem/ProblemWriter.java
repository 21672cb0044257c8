package io.grapevine.rest.problem;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.LineSeparators;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.converter.json.ProblemDetailJacksonMixin;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes problems in the form of the API that was called. It writes to the servlet response,
 * because filters and Tomcat's error valve refuse requests that never reach Spring MVC.
 */
public final class ProblemWriter {
  private static final JsonMapper JSON =
      JsonMapper.builder().addMixIn(ProblemDetail.class, ProblemDetailJacksonMixin.class).build();

  private ProblemWriter() {}

  /**
   * Answers with a problem.
   *
   * @throws IOException if the client is gone
   */
  public static void write(
      HttpServletRequest request, HttpServletResponse response, ProblemException cause)
      throws IOException {
    if (cause.retryAfterSeconds() > 0) {
      response.setHeader(HttpHeaders.RETRY_AFTER, Long.toString(cause.retryAfterSeconds()));
    }
    if (cause.location() != null) {
      response.setHeader(HttpHeaders.LOCATION, request.getContextPath() + cause.location());
    }
    if (cause.type() == ProblemType.UNAUTHENTICATED
        && !response.containsHeader(HttpHeaders.WWW_AUTHENTICATE)) {
      response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
    }
    write(request, response, cause.problem());
  }

  /** Answers an error of which only the status is known. */
  public static void write(HttpServletRequest request, HttpServletResponse response, int status)
      throws IOException {
    write(request, response, Problems.ofStatus(status));
  }

  static void write(HttpServletRequest request, HttpServletResponse response, ProblemDetail problem)
      throws IOException {
    write(
        CompatibleApis.of(request).orElse(null),
        response,
        Problems.below(problem, request.getContextPath()));
  }

  /**
   * Appends a problem to a stream whose status was already sent. The output so far must end with a
   * line break.
   *
   * @return false if a stream of this media type has no place for a problem
   * @throws IOException if the client is gone
   */
  public static boolean writeInStream(
      HttpServletRequest request, HttpServletResponse response, ProblemException cause)
      throws IOException {
    CompatibleApi api = CompatibleApis.of(request).orElse(null);
    String type = String.valueOf(response.getContentType());
    boolean hasEvents = type.startsWith(MediaType.TEXT_EVENT_STREAM_VALUE);
    boolean hasLines = type.startsWith(MediaType.APPLICATION_NDJSON_VALUE);
    if (!hasEvents && !(hasLines && api != null && api.hasErrorLines())) {
      return false;
    }
    String error =
        JSON.writeValueAsString(
            body(api, Problems.below(cause.problem(), request.getContextPath())));
    String text = hasEvents ? "\nevent: error\ndata: " + error + "\n\n" : error + "\n";
    response.getOutputStream().write(LineSeparators.escape(text.getBytes(UTF_8)));
    return true;
  }

  private static Object body(@Nullable CompatibleApi api, ProblemDetail problem) {
    return api == null ? problem : api.error(problem);
  }

  /**
   * Writes the error in the format of a compatible API, or as an RFC 9457 problem if {@code api} is
   * null.
   */
  static void write(
      @Nullable CompatibleApi api, HttpServletResponse response, ProblemDetail problem)
      throws IOException {
    byte[] body = JSON.writeValueAsBytes(body(api, problem));
    response.setStatus(api == null ? problem.getStatus() : api.status(problem));
    response.setContentType(
        api == null ? MediaType.APPLICATION_PROBLEM_JSON_VALUE : MediaType.APPLICATION_JSON_VALUE);
    response.setContentLength(body.length);
    response.getOutputStream().write(body);
  }
}
