package io.grapevine.libp2p.pnet;

import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * An exchange between the Noise handshake and Yamux, in which two peers can prove their membership
 * of a network before either admits the other. It counts towards the handshake limits.
 *
 * <p>After a greeting, both peers mix the network key into the Noise keys, which avoids encrypting
 * every byte twice. This deviates from the libp2p specification, but so does the greeting itself,
 * so no compatibility is lost.
 */
public interface Greeting {
  /**
   * Returns the protocol id, which is offered as a multiplexer in the Noise handshake. Peers that
   * do not know it ignore it.
   */
  String protocol();

  /**
   * Runs the exchange over the encrypted channel. Output is flushed before a read blocks, and when
   * the exchange ends.
   *
   * @param peer the remote peer, which has proven its identity and its possession of the network
   *     key
   * @param outbound whether this side dialled
   * @throws IOException to close the connection; a dial fails with its message
   */
  void exchange(PeerId peer, boolean outbound, InputStream in, OutputStream out) throws IOException;
}
