package io.grapevine.rest.problem;

import java.net.URI;
import org.springframework.http.ProblemDetail;

/** Creates the bodies of error responses (RFC 9457). */
final class Problems {
  private Problems() {}

  static ProblemDetail of(ProblemType type, String detail) {
    ProblemDetail problem = ProblemDetail.forStatus(type.status());
    problem.setType(URI.create(type.uri()));
    problem.setTitle(type.title());
    problem.setDetail(detail);
    return problem;
  }

  /** Returns a generic problem for an HTTP status. */
  static ProblemDetail ofStatus(int status) {
    ProblemDetail problem = of(ProblemType.ofStatus(status), detailOf(status));
    problem.setStatus(status);
    return problem;
  }

  private static String detailOf(int status) {
    return switch (status) {
      case 404 ->
          "There is no resource at this path. The API documentation of this peer lists all calls.";
      case 405 ->
          "This path does not support the method. The Allow header lists the supported methods.";
      case 413 -> "The body is too large for this peer.";
      case 414 -> "The request target is too long for this peer.";
      case 415 -> "The Content-Type header must name one media type, such as application/json.";
      case 431 -> "The request headers are too large for this peer.";
      case 501, 505 -> "This peer does not support the method, transfer coding or HTTP version.";
      default ->
          status >= 500
              ? "An internal error occurred on this peer. See its log for the cause."
              : "The request is malformed. Check its method, target and headers.";
    };
  }
}
