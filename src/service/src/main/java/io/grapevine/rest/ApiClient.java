package io.grapevine.rest;

import io.grapevine.rest.access.Access;
import jakarta.servlet.http.HttpServletRequest;
import org.springframework.http.HttpMethod;

/** The client of the current request, and the names under which its usage counts against limits. */
public final class ApiClient {
  private final HttpServletRequest request;

  public ApiClient(HttpServletRequest request) {
    this.request = request;
  }

  /** The client's name, which scopes its quota and its idempotency keys. */
  public String name() {
    return Parameters.client(request);
  }

  /**
   * The {@linkplain Access#accountOf account} that the client's memory and disk use is charged to.
   */
  public String account() {
    return Access.accountOf(request);
  }

  /**
   * Whether the response will have a body. The server discards what is written for a HEAD request.
   */
  public boolean receivesBody() {
    return !HttpMethod.HEAD.matches(request.getMethod());
  }

  /**
   * The name under which the client's waits and streams are counted. It combines the key name and
   * the IP address, since machines may share a key and clients may share an address.
   */
  public String subscriber() {
    return request.getRemoteUser() + "@" + request.getRemoteAddr();
  }
}
