package io.grapevine.network;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import java.io.IOException;
import java.util.List;

/**
 * Starts a host on a libp2p stack that is an optional part of the build. {@link
 * java.util.ServiceLoader} finds the implementation; the Maven profile {@code jvm-libp2p} adds the
 * only one.
 */
public interface StackProvider {
  /**
   * The fixed addresses of a host.
   *
   * @param listen literal IP addresses with a TCP port, or port 0 for any
   * @param announce addresses that the host announces instead; may be empty
   * @param bootstrap peers that the host stays connected with; each address ends in a peer id
   */
  record Addresses(List<Multiaddr> listen, List<Multiaddr> announce, List<Multiaddr> bootstrap) {}

  /**
   * Starts a host that listens and dials until the result is closed.
   *
   * @param agent the name and version of this software, for Identify
   * @throws IOException if the host cannot listen
   */
  PeerNetwork start(KeyPair identity, Addresses addresses, String agent) throws IOException;
}
