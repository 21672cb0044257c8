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
 * Probes the HTTP endpoints that implement this peer's work types. The OS accepts connections even
 * for a hung process, so only a response, with any status, proves that a server is alive.
 */
record EndpointCheck(List<Server> servers) implements Finding.Check {
  private static final int LIMIT_MILLIS = 5_000;

  /** A server to probe, and the subject under which its findings are reported. */
  record Server(String subject, URI url) {}

  @Override
  public List<Finding> examine() {
    return Probes.found(servers, EndpointCheck::ask);
  }

  private static Optional<Finding> ask(Server server) {
    // Probe the root, because the path may contain an API key.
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
                "The server at %s accepts connections but does not answer.".formatted(root),
                "It may be hung, so restart it, unless it handles one request at a time and is"
                    + " busy."));
      }
      if (!isConnected) {
        return Optional.of(
            Finding.error(
                server.subject(),
                "The server at %s is unreachable: %s.".formatted(root, failed.getMessage()),
                "Start it, or correct its URL in the settings."));
      }
    }
    return Optional.empty();
  }
}
