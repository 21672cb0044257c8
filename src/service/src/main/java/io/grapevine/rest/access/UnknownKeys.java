package io.grapevine.rest.access;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;

/** The last chance for a call whose key this peer does not know: another peer may know it. */
@FunctionalInterface
public interface UnknownKeys {
  /**
   * Lets another peer answer the call.
   *
   * @return false if no peer accepts the key; the response is untouched then
   */
  boolean forward(HttpServletRequest request, HttpServletResponse response) throws IOException;
}
