package io.grapevine.rest.access;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;

/** A fallback for calls with a key that this peer does not know, but another peer may. */
@FunctionalInterface
public interface UnknownKeys {
  /**
   * Lets another peer answer the call.
   *
   * @return false if no peer accepts the key; the response is untouched then
   */
  boolean forward(HttpServletRequest request, HttpServletResponse response) throws IOException;
}
