package io.grapevine.coordination.channel;

import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Port: HTTP between peers over their own network, so that any peer can answer for any job. A call
 * has no body, and the web server of the called peer decides whether it serves the path. Safe for
 * use by many threads.
 */
public interface PeerHttp {
  /** Header that names the peer that made a call. The peer that serves the call sets it. */
  String CALLER = "Grapevine-Caller";

  /** Header with the name that the client of a call has at the calling peer. */
  String CLIENT = "Grapevine-Client";

  /**
   * The header with comma-separated proofs that the client holds a key of the called peer. The
   * response also carries this header if one of the proofs is valid.
   */
  String PROOF = "Grapevine-Proof";

  /** The headers of a client that reach the called peer. Its key is not among them. */
  List<String> CLIENT_HEADERS =
      List.of(
          "Accept", "Range", "If-Range", "If-Match", "If-None-Match", "Last-Event-ID", "Prefer");

  /**
   * Calls the HTTP API of another peer.
   *
   * @param target path and query
   * @param limit longest wait for the status and the headers
   * @throws IOException if the peer cannot be reached, or sends no HTTP response within the limit
   */
  Response call(
      PeerId peer, String method, String target, Map<String, String> headers, Duration limit)
      throws IOException;

  /**
   * Lets other peers call the HTTP API of this one from now on. A peer of a network that is open to
   * all ignores this, since strangers are members there.
   *
   * @param server gives the address on this machine where the API listens for such calls
   * @param contextPath the context path of the API; empty if it has none
   */
  void serve(Supplier<SocketAddress> server, String contextPath);

  /**
   * The response to one call.
   *
   * @param headers by their names, whose case does not matter
   * @param body fails if the other peer breaks off
   * @param end ends the call, whether or not the body was read
   */
  record Response(int status, Map<String, String> headers, InputStream body, Runnable end)
      implements AutoCloseable {
    @Override
    public void close() {
      end.run();
    }
  }
}
