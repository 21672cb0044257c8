package io.grapevine.cli.common;

import java.io.IOException;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Thrown when the peer rejects an API call or does not respond. */
public final class CallException extends IOException {
  private static final Set<Integer> TEMPORARY = Set.of(0, 429, 502, 503, 504);

  private final int status;
  private final String problem;

  /** Creates an exception for a call that received no response. */
  public CallException(String message, @Nullable Throwable cause) {
    super(message, cause);
    this.status = 0;
    this.problem = "";
  }

  public CallException(String message, int status, String problem) {
    super(message);
    this.status = status;
    this.problem = problem;
  }

  /** The HTTP status, or 0 if there was no response. */
  public int status() {
    return status;
  }

  /** Whether the problem details (RFC 9457) have one of these types, such as {@code file-gone}. */
  public boolean is(String... types) {
    return Stream.of(types).anyMatch(type -> problem.endsWith("/" + type));
  }

  public boolean isTemporary() {
    return TEMPORARY.contains(status);
  }
}
