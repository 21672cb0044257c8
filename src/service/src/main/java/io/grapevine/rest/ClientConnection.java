package io.grapevine.rest;

import static java.util.Objects.requireNonNull;

import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;
import org.apache.coyote.ActionCode;

/**
 * The connection of a client that waits for a long response. A write notices late that the client
 * has gone, and in a pause there is no write. For the thread of the request.
 */
public final class ClientConnection {
  private static final String ATTRIBUTE = ClientConnection.class.getName();

  private final org.apache.coyote.Request request;

  private ClientConnection(org.apache.coyote.Request request) {
    this.request = request;
  }

  public static ClientConnection of(HttpServletRequest request) {
    return requireNonNull((ClientConnection) request.getAttribute(ATTRIBUTE));
  }

  /**
   * Whether the client has closed the connection, or only its own side of it. Does not wait. It
   * cannot tell if the client has sent another request already.
   */
  public boolean isClosed() {
    // At the end of its input Tomcat claims a byte that it does not have, so that a read fails.
    return available(true) > 0 && available(false) == 0;
  }

  private int available(boolean readFirst) {
    request.action(ActionCode.AVAILABLE, readFirst);
    return request.getAvailable();
  }

  /** Closes the connection at once, so that the client does not take the response for complete. */
  public void abort() {
    request.action(ActionCode.CLOSE_NOW, null);
  }

  /** Has Tomcat add the connection to each request. */
  public static final class Recorder extends ValveBase {

    public Recorder() {
      super(true);
    }

    @Override
    public void invoke(Request request, Response response) throws IOException, ServletException {
      request.setAttribute(ATTRIBUTE, new ClientConnection(request.getCoyoteRequest()));
      getNext().invoke(request, response);
    }
  }
}
