package io.grapevine.rest.problem;

import org.springframework.http.ProblemDetail;

/**
 * An HTTP API of another project that a feature serves beside Grapevine's own; declare it as a
 * bean. Its clients cannot read problems (RFC 9457), so every error below its paths is translated,
 * also those of filters and of the web server.
 */
public interface CompatibleApi {
  /**
   * Whether a path belongs to this API, even if no endpoint is mapped to it.
   *
   * @param path below the context path
   */
  boolean owns(String path);

  /** The body of an error, which is sent as JSON. */
  Object error(ProblemDetail problem);

  /** The HTTP status of an error. */
  default int status(ProblemDetail problem) {
    return problem.getStatus();
  }

  /** Whether its clients read an error in the last line of an NDJSON stream. */
  default boolean hasErrorLines() {
    return false;
  }

  /**
   * Whether this endpoint is a drop-in replacement for one of a local model server. It must expose
   * no stored job and must spool its body. Such a call may have a body of any size, accepts its key
   * in {@code X-Api-Key} too, allows CORS requests from local applications, and needs no key from
   * this machine while {@code grapevine.access.open-models} is on.
   */
  default boolean isDropInCall(String path) {
    return false;
  }
}
