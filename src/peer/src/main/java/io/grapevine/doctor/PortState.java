package io.grapevine.doctor;

import io.grapevine.libp2p.multiformats.Multiaddr;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;

/** The result of probing a TCP port, ordered from best to worst. */
public enum PortState {
  OPEN,
  REFUSED,
  /** The connection timed out, or the host is unknown or unreachable. */
  SILENT,
  /** This machine has no route to the address. */
  NO_ROUTE;

  /**
   * Connect timeout. The operating system takes three seconds to report that ARP resolution has
   * failed.
   */
  public static final int LIMIT_MILLIS = 4_000;

  public static PortState probe(Multiaddr address) {
    try (Socket socket = new Socket()) {
      String host = address.host().orElseThrow();
      socket.connect(new InetSocketAddress(host, address.tcpPort().orElse(0)), LIMIT_MILLIS);
      return OPEN;
    } catch (ConnectException refused) {
      return REFUSED;
    } catch (SocketTimeoutException | NoRouteToHostException | UnknownHostException silent) {
      return SILENT;
    } catch (IOException unreachable) {
      return NO_ROUTE;
    }
  }
}
