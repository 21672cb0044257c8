package io.grapevine.rest.problem;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.converter.json.ProblemDetailJacksonMixin;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes problems directly to the servlet response, because filters and Tomcat's error valve refuse
 * requests that never reach Spring MVC.
 */
public final class ProblemWriter {
  private static final JsonMapper JSON =
      JsonMapper.builder().addMixIn(ProblemDetail.class, ProblemDetailJacksonMixin.class).build();

  private ProblemWriter() {}

  /**
   * Writes a problem response.
   *
   * @throws IOException if the client has disconnected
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
    write(response, cause.problem());
  }

  /** Writes a generic problem response for an HTTP status. */
  public static void write(HttpServletResponse response, int status) throws IOException {
    write(response, Problems.ofStatus(status));
  }

  static void write(HttpServletResponse response, ProblemDetail problem) throws IOException {
    if (response.isCommitted()) {
      return; // A client would take the problem for a part of its download, and resume after it.
    }
    byte[] body = JSON.writeValueAsBytes(problem);
    response.setStatus(problem.getStatus());
    response.setContentType(MediaType.APPLICATION_PROBLEM_JSON_VALUE);
    response.setContentLength(body.length);
    response.getOutputStream().write(body);
  }
}
