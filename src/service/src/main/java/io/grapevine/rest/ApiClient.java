package io.grapevine.rest;

import io.grapevine.rest.access.Access;
import jakarta.servlet.http.HttpServletRequest;

/** The client of the current call, with the names under which its limits are counted. */
public final class ApiClient {
  private final HttpServletRequest request;
  private final String nameHeader;

  /**
   * @param nameHeader the header in which clients name themselves if the API needs no key
   */
  public ApiClient(HttpServletRequest request, String nameHeader) {
    this.request = request;
    this.nameHeader = nameHeader;
  }

  /** The name under which it submits, for its quota and its idempotency keys. */
  public String name() {
    return Parameters.client(request, nameHeader);
  }

  /** The {@linkplain Access#shareOf account} that its memory and disk use is charged to. */
  public String account() {
    return Access.shareOf(request);
  }

  /**
   * The name under which its event streams are counted. It has both key and address, since machines
   * may share a key and clients may share an address.
   */
  public String subscriber() {
    return request.getRemoteUser() + "@" + request.getRemoteAddr();
  }
}
