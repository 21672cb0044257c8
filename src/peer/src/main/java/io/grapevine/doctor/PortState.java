package io.grapevine.doctor;

import io.grapevine.libp2p.multiformats.Multiaddr;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;

/** What happens to a TCP connection that is opened and closed at once. The best comes first. */
public enum PortState {
  OPEN,
  REFUSED,
  /** No answer has come, or the network has reported that no machine has the address. */
  SILENT,
  /** This machine has no route there. */
  NO_ROUTE;

  /** The system needs three seconds to find that no neighbour has an address. */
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
