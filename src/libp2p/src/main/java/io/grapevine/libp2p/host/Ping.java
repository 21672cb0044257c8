package io.grapevine.libp2p.host;

import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;

/**
 * Ping (libp2p specification "ping"): 32 bytes there and back, repeated on one stream for as long
 * as the dialer likes. This host answers; it checks its own connections with the pings of Yamux.
 */
final class Ping {
  static final String ID = "/ipfs/ping/1.0.0";

  static final int BYTES = 32;
  private static final int STREAMS_PER_PEER = 2;

  /** Some implementations keep the stream open between pings that are minutes apart. */
  private static final Duration IDLE = Duration.ofMinutes(10);

  private Ping() {}

  static void register(Protocols protocols) {
    protocols.register(new ProtocolBinding(ID, STREAMS_PER_PEER, Ping::answer));
  }

  private static void answer(Stream stream) throws IOException {
    stream.readTimeout(IDLE);
    byte[] question = stream.input().readNBytes(BYTES);
    try {
      while (question.length == BYTES) {
        stream.output().write(question);
        stream.output().flush();
        question = stream.input().readNBytes(BYTES);
      }
    } catch (SocketException e) {
      // go-libp2p ends a stream on which it was answered by resetting it.
    }
  }
}
