package io.grapevine.rest.problem;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The body of every error (RFC 9457).
 *
 * @param instance id of this occurrence in the log; only for internal errors
 * @param errors the parts of the request that are wrong; absent if there are none to name
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Problem(
    String type,
    String title,
    int status,
    String detail,
    @Nullable String instance,
    @Nullable List<ValidationError> errors) {

  static Problem of(ProblemType type, String detail) {
    return new Problem(type.uri(), type.title(), type.status(), detail, null, null);
  }

  /** The problem for an error of which only the status is known. */
  static Problem ofStatus(int status) {
    ProblemType type = ProblemType.ofStatus(status);
    return new Problem(type.uri(), type.title(), status, detailOf(status), null, null);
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

  /**
   * Returns a copy whose type URI begins with the path at which the client sees this service.
   *
   * @param path such as {@code /work}; empty if the service is at the root
   */
  Problem below(String path) {
    return new Problem(path + type, title, status, detail, instance, errors);
  }

  Problem withInstance(String id) {
    return new Problem(type, title, status, detail, id, errors);
  }
}
