package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.MuxConnection;
import io.grapevine.libp2p.transport.RawConnection;
import io.grapevine.libp2p.transport.Sockets;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/** A stream to a relay, used as the transport for a connection to a peer behind that relay. */
final class Circuit implements RawConnection {
  /** Effectively no timeout, because the connection that runs over the circuit has its own. */
  private static final Duration UNLIMITED = Duration.ofDays(365);

  private final Stream stream;
  private final MuxConnection carrier;
  private final CountDownLatch closed = new CountDownLatch(1);

  /**
   * @param carrier the connection with the relay
   */
  Circuit(Stream stream, MuxConnection carrier) {
    this.stream = stream;
    this.carrier = carrier;
    stream.writeTimeout(UNLIMITED);
  }

  /** Returns the relay's peer id if this is a circuit address, and empty otherwise. */
  static Optional<PeerId> relayOf(Multiaddr address) {
    return address.relay().flatMap(PeerId::at);
  }

  /** Returns the circuit address for reaching peers through the given relay. */
  static Multiaddr through(PeerLink relay) {
    return relay.address().circuit(relay.peer().toMultihash());
  }

  @Override
  public InputStream input() {
    return stream.input();
  }

  @Override
  public OutputStream output() {
    return new FilterOutputStream(stream.output()) {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }

      @Override
      public void write(byte[] source, int offset, int length) throws IOException {
        out.write(source, offset, length);
        out.flush();
      }
    };
  }

  @Override
  public void readTimeout(Duration timeout) {
    stream.readTimeout(timeout.isZero() ? UNLIMITED : timeout);
  }

  @Override
  public void closeWrite() throws IOException {
    stream.closeWrite();
  }

  @Override
  public InetSocketAddress local() {
    return carrier.local();
  }

  @Override
  public InetSocketAddress remote() {
    return carrier.remote();
  }

  @Override
  public void close() {
    stream.close();
    closed.countDown();
  }

  void awaitClose() throws IOException {
    try {
      closed.await();
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    }
  }
}
