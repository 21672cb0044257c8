package io.grapevine.libp2p.pnet;

import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * An exchange between the Noise handshake and Yamux, in which two peers can show that they belong
 * to a network before either has to admit the other. It counts against the limits of handshakes.
 *
 * <p>Peers that greet each other are outside libp2p's specification anyway. So afterwards they mix
 * the network key into the keys of Noise, and no longer encrypt each byte twice.
 */
public interface Greeting {
  /** Offered in the Noise handshake as a multiplexer. A peer that does not know it skips it. */
  String protocol();

  /**
   * Runs the exchange over the encrypted channel. Written bytes leave when a read has to wait, and
   * at the end.
   *
   * @param peer the remote peer, which has proven its identity and that it has the key
   * @param outbound whether this side dialled
   * @throws IOException to end the connection; a dial fails with its message
   */
  void exchange(PeerId peer, boolean outbound, InputStream in, OutputStream out) throws IOException;
}
