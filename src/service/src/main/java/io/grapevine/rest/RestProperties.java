package io.grapevine.rest;

import io.grapevine.starter.settings.Bounds;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Limits of the HTTP API, and the names of this peer.
 *
 * @param allowedHosts names of this peer, such as grapevine.example.com, without scheme and port;
 *     requests for other hosts get a 403. IP addresses, localhost and the host name of this machine
 *     are always allowed
 * @param maxWait longest wait of {@code Prefer: wait}; keep it below the timeout of your proxy,
 *     which is 60 s for nginx and 30 s or less for some others
 * @param clientHeader header with the name of a client, for its quota and its idempotency keys;
 *     used only if clients need no key; without the header the client's address counts
 * @param maxEventStreams event streams that may be open at once, a quarter of them for one client;
 *     the same limit holds for results of batches that are being sent
 * @param eventStreamHeartbeat pause after which a silent event stream gets a comment, which detects
 *     lost clients
 * @param stopDelay time by which a peer delays its stop, so that a load balancer can take it out;
 *     clients are told to close their connections
 */
@ConfigurationProperties("grapevine.rest")
public record RestProperties(
    @DefaultValue List<String> allowedHosts,
    @Bounds(min = 1) @DefaultValue("25s") Duration maxWait,
    @DefaultValue("X-Client-Id") String clientHeader,
    @Bounds(min = 1) @DefaultValue("256") int maxEventStreams,
    @Bounds(min = 1) @DefaultValue("15s") Duration eventStreamHeartbeat,
    @Bounds(min = 0) @DefaultValue("0s") Duration stopDelay) {

  private static final Pattern HOST = Pattern.compile("[A-Za-z0-9._-]+");

  /**
   * @throws IllegalArgumentException if a host is not a name
   */
  public RestProperties {
    allowedHosts = List.copyOf(allowedHosts);
    if (!allowedHosts.stream().allMatch(name -> HOST.matcher(name).matches())) {
      throw new IllegalArgumentException(
          "grapevine.rest.allowed-hosts has names such as grapevine.example.com, without scheme,"
              + " port and wildcard");
    }
  }
}
