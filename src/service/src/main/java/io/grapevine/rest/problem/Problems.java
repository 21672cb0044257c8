package io.grapevine.rest.problem;

import java.net.URI;
import org.springframework.http.ProblemDetail;

/** Makes the bodies of errors (RFC 9457). */
final class Problems {
  private Problems() {}

  static ProblemDetail of(ProblemType type, String detail) {
    ProblemDetail problem = ProblemDetail.forStatus(type.status());
    problem.setType(URI.create(type.uri()));
    problem.setTitle(type.title());
    problem.setDetail(detail);
    return problem;
  }

  /** The problem for an error of which only the status is known. */
  static ProblemDetail ofStatus(int status) {
    ProblemDetail problem = of(ProblemType.ofStatus(status), detailOf(status));
    problem.setStatus(status);
    return problem;
  }

  private static String detailOf(int status) {
    return switch (status) {
      case 404 -> "Nothing is at this path. The API documentation of this peer lists all calls.";
      case 405 -> "This path does not answer the method. The header Allow lists those it answers.";
      case 413 -> "The body is too large for this peer.";
      case 414 -> "The request target is too long for this peer.";
      case 415 -> "The header Content-Type must name one media type, such as application/json.";
      case 431 -> "The header is too large for this peer.";
      case 501, 505 -> "This peer does not know the method, transfer coding or HTTP version.";
      default ->
          status >= 500
              ? "An error of this peer prevented the answer. Its log has the cause."
              : "The request is malformed. Check its method, target and headers.";
    };
  }
}
