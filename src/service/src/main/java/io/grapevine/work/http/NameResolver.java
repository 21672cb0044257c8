package io.grapevine.work.http;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;

/** Resolves the host names of targets. */
@FunctionalInterface
public interface NameResolver {
  /**
   * Returns all addresses of a name or of a literal address. May block for long.
   *
   * @throws UnknownHostException if there are none
   */
  List<InetAddress> resolve(String host) throws UnknownHostException;

  /** The resolver of the operating system. */
  static NameResolver system() {
    return host -> List.of(InetAddress.getAllByName(host));
  }
}
