package io.grapevine.rest.problem;

import io.grapevine.limits.HeapBudget;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ProblemDetail;

/**
 * Aborts a request with a problem response. It has no stack trace, since it does not indicate a
 * bug.
 */
public final class ProblemException extends RuntimeException {
  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  private final ProblemType type;
  private final String detail;
  private final List<ValidationError> errors;
  private final @Nullable Duration retryAfter;
  private @Nullable String location;

  private ProblemException(
      ProblemType type,
      String detail,
      List<ValidationError> errors,
      @Nullable Duration retryAfter) {
    super(type.slug() + ": " + detail, null, false, false);
    this.type = type;
    this.detail = detail;
    this.errors = List.copyOf(errors);
    this.retryAfter = retryAfter;
  }

  /** Creates a problem with the given detail message. */
  public static ProblemException of(ProblemType type, String detail) {
    return new ProblemException(type, detail, List.of(), null);
  }

  /** Maps a lack of memory to 503 if it is temporary, and to 413 if the request can never fit. */
  public static ProblemException of(HeapBudget.NoMemoryException none) {
    String detail = String.valueOf(none.getMessage());
    return none.isTemporary()
        ? temporary(ProblemType.OVERLOADED, detail)
        : of(ProblemType.CONTENT_TOO_LARGE, detail);
  }

  /** A problem with a list of validation errors. */
  public static ProblemException of(ProblemType type, String detail, List<ValidationError> errors) {
    return new ProblemException(type, detail, errors, null);
  }

  /** Creates a 400 problem whose detail lists the invalid parameters or headers. */
  public static ProblemException invalidRequest(List<ValidationError> errors) {
    String detail =
        errors.stream()
            .map(error -> error.place() + " " + error.detail())
            .collect(Collectors.joining("; ", "", "."));
    return of(ProblemType.INVALID_REQUEST, detail, errors);
  }

  /** Creates a 400 problem for one invalid parameter or header. */
  public static ProblemException invalidRequest(ValidationError error) {
    return invalidRequest(List.of(error));
  }

  /** A temporary problem after which the client should retry in a few seconds. */
  public static ProblemException temporary(ProblemType type, String detail) {
    return temporary(type, detail, RETRY_AFTER);
  }

  /**
   * A temporary problem.
   *
   * @param retryAfter when to retry; sent as whole seconds, at least one
   */
  public static ProblemException temporary(ProblemType type, String detail, Duration retryAfter) {
    return new ProblemException(type, detail, List.of(), retryAfter);
  }

  /**
   * Sets the {@code Location} header to the resource that caused the problem.
   *
   * @param path the resource's path, relative to the context path
   */
  public ProblemException at(String path) {
    location = path;
    return this;
  }

  @Nullable String location() {
    return location;
  }

  public ProblemType type() {
    return type;
  }

  /** The human-readable detail message for the client. */
  public String detail() {
    return detail;
  }

  ProblemDetail problem() {
    ProblemDetail problem = Problems.of(type, detail);
    if (!errors.isEmpty()) {
      problem.setProperty("errors", errors);
    }
    return problem;
  }

  /** Value of {@code Retry-After}, rounded up; 0 if there is none. */
  long retryAfterSeconds() {
    return retryAfter == null ? 0 : Math.max(1, retryAfter.plusNanos(999_999_999).toSeconds());
  }
}
