package io.grapevine.work.http;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;

/** Resolves the host names of targets. */
@FunctionalInterface
public interface NameResolver {
  /**
   * Returns all addresses of a host name or IP literal. May block for a long time.
   *
   * @throws UnknownHostException if there are none
   */
  List<InetAddress> resolve(String host) throws UnknownHostException;

  /** The resolver of the operating system. */
  static NameResolver system() {
    return host -> List.of(InetAddress.getAllByName(host));
  }
}
