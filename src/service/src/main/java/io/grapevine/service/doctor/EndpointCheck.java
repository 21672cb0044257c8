package io.grapevine.service.doctor;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.doctor.PortState;
import io.grapevine.doctor.Probes;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * Asks the servers that do work for this peer. The system accepts connections for a program that
 * hangs, so only an answer shows that it lives. Any status will do.
 */
record EndpointCheck(List<Server> servers) implements Finding.Check {
  private static final int LIMIT_MILLIS = 5_000;

  /** A server, and what it serves. */
  record Server(String subject, URI url) {}

  @Override
  public List<Finding> examine() {
    return Probes.found(servers, EndpointCheck::ask);
  }

  private static Optional<Finding> ask(Server server) {
    // The path may hold a key.
    URI root = server.url().resolve("/");
    boolean isConnected = false;
    try {
      var call = (HttpURLConnection) root.toURL().openConnection(Proxy.NO_PROXY);
      call.setRequestMethod("OPTIONS");
      call.setInstanceFollowRedirects(false);
      call.setConnectTimeout(PortState.LIMIT_MILLIS);
      call.setReadTimeout(LIMIT_MILLIS);
      try {
        call.connect();
        isConnected = true;
        int _ = call.getResponseCode();
      } finally {
        call.disconnect();
      }
    } catch (IOException failed) {
      if (isConnected && failed instanceof SocketTimeoutException) {
        return Optional.of(
            Finding.warning(
                server.subject(),
                "The server at %s accepts connections and does not answer.".formatted(root),
                "It hangs: restart it, unless it answers one request at a time and is busy."));
      }
      if (!isConnected) {
        return Optional.of(
            Finding.error(
                server.subject(),
                "The server at %s is not reached: %s.".formatted(root, failed.getMessage()),
                "Start it, or correct its URL in the settings."));
      }
    }
    return Optional.empty();
  }
}
