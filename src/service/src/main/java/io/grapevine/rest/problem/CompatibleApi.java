package io.grapevine.rest.problem;

/**
 * An HTTP API of another project that a feature serves beside Grapevine's own; declare it as a
 * bean. Its clients cannot read problems (RFC 9457), so every error below its paths is translated,
 * also those of filters and of the web server.
 */
public interface CompatibleApi {
  /**
   * Whether a path belongs to this API, even if no call has it.
   *
   * @param path below the context path
   */
  boolean owns(String path);

  /** The body of an error, which is sent as JSON. */
  Object error(Problem problem);

  /** The HTTP status of an error. */
  default int status(Problem problem) {
    return problem.status();
  }

  /** Whether its clients read an error in the last line of an NDJSON stream. */
  default boolean hasErrorLines() {
    return false;
  }

  /**
   * Whether a call stands in for that of a local server: it shows no stored job, and it spools its
   * body. Such a call may have a body of any size, takes its key also from {@code X-Api-Key},
   * answers the pages of programs on the user's machine (CORS), and needs no key from this machine
   * while {@code grapevine.access.open-models} holds.
   */
  default boolean isDropInCall(String path) {
    return false;
  }
}
