package io.grapevine.service.doctor;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.doctor.Probes;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.ExchangeTimeoutException;
import io.grapevine.work.http.HttpUrl;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.NoRouteToHostException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.apache.hc.client5.http.ConnectTimeoutException;

/**
 * Probes the HTTP endpoints that implement this peer's work types. The OS accepts connections even
 * for a hung process, so only a response, with any status, proves that a server is alive.
 */
record EndpointCheck(BoundedHttpClient client, List<Server> servers) implements Finding.Check {
  /** It exceeds the client's timeout for connecting, so that only a silent server reaches it. */
  private static final Duration LIMIT = Duration.ofSeconds(6);

  /** A server to probe, and the subject under which its findings are reported. */
  record Server(String subject, URI url) {}

  @Override
  public List<Finding> examine() {
    return Probes.found(servers, this::ask);
  }

  private Optional<Finding> ask(Server server) {
    // Probe the root, because the path may contain an API key.
    URI root = server.url().resolve("/");
    HttpUrl url = new HttpUrl(root);
    try {
      List<InetAddress> addresses = List.of(InetAddress.getAllByName(url.host()));
      return client.exchange(url, addresses, url.request("OPTIONS"), LIMIT, _ -> Optional.empty());
    } catch (ExchangeTimeoutException _) {
      return Optional.of(
          Finding.warning(
              server.subject(),
              "The server at %s accepts connections but does not answer.".formatted(root),
              "It may be hung, so restart it, unless it handles one request at a time and is"
                  + " busy."));
    } catch (UnknownHostException
        | ConnectException
        | NoRouteToHostException
        | ConnectTimeoutException
        | SSLException unreachable) {
      return Optional.of(
          Finding.error(
              server.subject(),
              "The server at %s %s.".formatted(root, BoundedHttpClient.describe(unreachable)),
              "Start it, or correct its URL in the settings."));
    } catch (IOException _) {
      return Optional.empty(); // It is alive, and has only disliked the request.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }
}
