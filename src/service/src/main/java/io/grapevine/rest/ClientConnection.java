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
 * Detects that a client has disconnected during a long response. Relying on a failed write would
 * detect this too late, or never while the response is idle. Use it only on the request's thread.
 */
public final class ClientConnection {
  private static final String ATTRIBUTE = ClientConnection.class.getName();

  private final org.apache.coyote.Request request;
  private final HttpServletRequest call;

  public ClientConnection(HttpServletRequest call) {
    this.call = call;
    this.request = requireNonNull((org.apache.coyote.Request) call.getAttribute(ATTRIBUTE));
  }

  int localPort() {
    return call.getLocalPort();
  }

  /**
   * Whether the client has closed or half-closed the connection. Never blocks. A close goes
   * unnoticed if the client has already pipelined another request.
   */
  public boolean isClosed() {
    // At end of stream, Tomcat reports one available byte although its buffer is empty, to provoke
    // a failing read.
    return available(true) > 0 && available(false) == 0;
  }

  private int available(boolean readFirst) {
    request.action(ActionCode.AVAILABLE, readFirst);
    return request.getAvailable();
  }

  /**
   * Closes the connection immediately, so that the client can tell that the response is incomplete.
   */
  public void abort() {
    request.action(ActionCode.CLOSE_NOW, null);
  }

  /** A Tomcat valve that attaches the connection to each request as an attribute. */
  public static final class Recorder extends ValveBase {

    public Recorder() {
      super(true);
    }

    @Override
    public void invoke(Request request, Response response) throws IOException, ServletException {
      request.setAttribute(ATTRIBUTE, request.getCoyoteRequest());
      getNext().invoke(request, response);
    }
  }
}
