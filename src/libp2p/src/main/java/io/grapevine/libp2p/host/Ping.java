package io.grapevine.libp2p.host;

import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;

/**
 * The responder side of the libp2p ping protocol, which echoes 32-byte payloads on a stream until
 * the dialer closes it. This host checks its own connections with Yamux pings instead.
 */
final class Ping {
  static final String ID = "/ipfs/ping/1.0.0";

  static final int BYTES = 32;
  private static final int STREAMS_PER_PEER = 2;

  /**
   * Idle timeout. Some implementations keep the stream open between pings that are minutes apart.
   */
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
      // Expected: go-libp2p resets the stream after it has received the reply.
    }
  }
}
