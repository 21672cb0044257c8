package io.grapevine.rest.problem;

import io.grapevine.limits.HeapBudget;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ProblemDetail;

/** Ends a call with a problem. It has no stack trace, since it is a response and not a defect. */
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

  /** A problem that one sentence describes. */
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

  /** A request with wrong parameters or headers, which the detail names. */
  public static ProblemException invalidRequest(List<ValidationError> errors) {
    String detail =
        errors.stream()
            .map(error -> error.place() + " " + error.detail())
            .collect(Collectors.joining("; ", "", "."));
    return of(ProblemType.INVALID_REQUEST, detail, errors);
  }

  /** A request with one wrong part, which the detail names. */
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
   * Names the resource that causes the problem, in the header {@code Location}.
   *
   * @param path the path below the context path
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

  /** The text for the client. */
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
