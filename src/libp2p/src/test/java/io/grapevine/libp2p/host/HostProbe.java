package io.grapevine.libp2p.host;

import io.grapevine.libp2p.peer.PeerId;
import java.io.EOFException;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/** Measures a host. */
public final class HostProbe {
  private HostProbe() {}

  /** Open streams of its first connection. */
  public static int streams(Host host) {
    return host.links().getFirst().connection().streamCount();
  }

  /** Bytes held for streams of all connections: received and unread, or written and unsent. */
  public static long bufferedBytes(Host host) {
    return host.links().stream().mapToLong(link -> link.connection().bufferedBytes()).sum();
  }

  /**
   * Time from sending to the complete answer, on a new stream. It is closed only after the answer:
   * js-libp2p keeps a ping stream whose end came together with the question, and resets the next
   * ones.
   */
  public static Duration ping(Host host, PeerId peer, Duration limit) throws IOException {
    byte[] question = new byte[Ping.BYTES];
    new SecureRandom().nextBytes(question);
    try (Stream stream = host.open(peer, List.of(Ping.ID), limit)) {
      stream.readTimeout(limit);
      long start = System.nanoTime();
      stream.output().write(question);
      stream.output().flush();
      byte[] answer = stream.input().readNBytes(Ping.BYTES);
      long end = System.nanoTime();
      if (!Arrays.equals(question, answer)) {
        stream.reset();
        throw new EOFException("peer did not answer the ping with its bytes");
      }
      return Duration.ofNanos(end - start);
    }
  }
}
