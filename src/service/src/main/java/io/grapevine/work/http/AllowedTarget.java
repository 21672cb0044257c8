package io.grapevine.work.http;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.resources.NetworkRange;
import java.net.InetAddress;

/**
 * A non-public address range that a worker may connect to, optionally restricted to one port, such
 * as {@code 127.0.0.0/8} or {@code 127.0.0.1/32:8080}.
 *
 * @param port the allowed port, or 0 for any
 */
public record AllowedTarget(NetworkRange network, int port) {
  private static final int MAX_PORT = 65_535;

  /**
   * Parses a CIDR range with an optional port, such as {@code 127.0.0.1/32:8080}.
   *
   * @throws IllegalArgumentException with a user-facing message if the text is malformed
   */
  public static AllowedTarget parse(String text) {
    String target = text.strip();
    int slash = target.indexOf('/');
    int colon = target.indexOf(':', Math.max(slash, 0));
    String problem = "it has no prefix length or no valid port";
    try {
      if (slash >= 0 && colon < 0) {
        return new AllowedTarget(NetworkRange.parse(target), 0);
      }
      int port = slash < 0 ? 0 : Integer.parseInt(target.substring(colon + 1));
      if (slash >= 0 && port >= 0 && port <= MAX_PORT) {
        return new AllowedTarget(NetworkRange.parse(target.substring(0, colon)), port);
      }
    } catch (MalformedException malformed) {
      problem = malformed.getMessage();
    } catch (NumberFormatException notAPort) {
      // The default error message already covers this case.
    }
    throw new IllegalArgumentException(
        "an address range looks like 127.0.0.0/8, fd00::/8 or 127.0.0.1/32:8080, not like %s: %s"
            .formatted(text, problem));
  }

  boolean contains(InetAddress address, int ofPort) {
    return (port == 0 || port == ofPort) && network.contains(address);
  }
}
