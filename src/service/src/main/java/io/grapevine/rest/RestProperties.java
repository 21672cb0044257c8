package io.grapevine.rest;

import io.grapevine.starter.settings.Bounds;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Limits of the HTTP API, and the host names under which it may be reached.
 *
 * @param allowedHosts host names of this peer, such as grapevine.example.com, without scheme or
 *     port; requests for other hosts get a 403. IP addresses, localhost and this machine's host
 *     name are always allowed
 * @param maxWait maximum time that a request with {@code Prefer: wait} is held open; keep it below
 *     your proxy's timeout, which is 60 s for nginx and 30 s or less for some others
 * @param maxEventStreams maximum number of open event streams, of which one client may use a
 *     quarter; streams of batch results count against the same limit
 * @param stopDelay how long a peer keeps serving before it shuts down, so that a load balancer can
 *     take it out of rotation; meanwhile, clients are asked to close their connections
 */
@ConfigurationProperties("grapevine.rest")
public record RestProperties(
    @DefaultValue List<String> allowedHosts,
    @Bounds(min = 1) @DefaultValue("25s") Duration maxWait,
    @Bounds(min = 1) @DefaultValue("256") int maxEventStreams,
    @Bounds(min = 0) @DefaultValue("0s") Duration stopDelay) {

  private static final Pattern HOST = Pattern.compile("[A-Za-z0-9._-]+");

  /**
   * @throws IllegalArgumentException if an allowed host is not a plain host name
   */
  public RestProperties {
    allowedHosts = List.copyOf(allowedHosts);
    if (!allowedHosts.stream().allMatch(name -> HOST.matcher(name).matches())) {
      throw new IllegalArgumentException(
          "grapevine.rest.allowed-hosts must contain host names such as grapevine.example.com,"
              + " without scheme, port or wildcard");
    }
  }
}
