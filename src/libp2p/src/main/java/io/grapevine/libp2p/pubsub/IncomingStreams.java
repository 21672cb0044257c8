package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.Event;
import io.grapevine.libp2p.gossip.GossipCounter;
import io.grapevine.libp2p.gossip.RpcDecoder;
import io.grapevine.libp2p.gossip.config.RpcLimits;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.ByteAccount;
import io.grapevine.libp2p.resources.ByteBudget;
import io.grapevine.libp2p.transport.Sockets;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.PushbackInputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads the streams that peers open to us, one per peer. A newer stream replaces the older one,
 * whose connection may be dead. RPCs are decoded here, on the stream's own thread. While the
 * router's mailbox is full, nothing more is read, which slows the sender down. Until an RPC is
 * handed to the router, its bytes are charged to a memory budget that all peers share.
 */
final class IncomingStreams {

  /**
   * Read timeout while a stream is idle. The read is simply retried, since a stream may stay idle
   * indefinitely.
   */
  private static final Duration IDLE_READ = Duration.ofHours(1);

  /** How long the rest of a frame may take after its first byte. */
  private static final Duration FRAME_READ = Duration.ofSeconds(30);

  private final RpcLimits limits;
  private final RouterLoop router;
  private final PubSubObserver observer;
  private final ByteBudget memory;
  private final Map<PeerId, Stream> current = new ConcurrentHashMap<>();

  IncomingStreams(RpcLimits limits, RouterLoop router, PubSubObserver observer, ByteBudget memory) {
    this.limits = limits;
    this.router = router;
    this.observer = observer;
    this.memory = memory;
  }

  /** Serves one stream until it ends. */
  void serve(Stream stream) throws IOException {
    PeerId peer = stream.remotePeer();
    Stream older = current.put(peer, stream);
    if (older != null) {
      older.reset();
    }
    router.post(new Event.IncomingOpened(peer));
    try (ByteAccount account = memory.open(peer)) {
      read(stream, new CountedInput(stream.input(), account));
    } catch (MalformedException e) {
      observer.count(GossipCounter.MALFORMED_RPC, "", 1);
      throw e;
    } catch (IOException e) {
      // Ignore the failure if we reset the stream ourselves because a newer one replaced it.
      if (current.remove(peer, stream)) {
        throw e;
      }
    } finally {
      current.remove(peer, stream);
    }
  }

  /** Resets every stream. */
  void close() {
    current.values().forEach(Stream::reset);
  }

  private void read(Stream stream, CountedInput counted) throws IOException {
    PushbackInputStream in = new PushbackInputStream(counted, 1);
    while (true) {
      counted.release();
      int first = awaitByte(stream, in);
      if (first < 0) {
        return;
      }
      in.unread(first);
      stream.readTimeout(FRAME_READ);
      byte[] frame = frame(in);
      // Some peers send empty frames to keep a stream alive.
      if (frame.length > 0) {
        post(new Event.RpcReceived(stream.remotePeer(), RpcDecoder.decode(frame, limits)), frame);
      }
    }
  }

  private void post(Event event, byte[] frame) throws InterruptedIOException {
    try {
      if (!router.postReceived(event, frame.length)) {
        observer.count(GossipCounter.MAILBOX_FULL, "", 1);
      }
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    }
  }

  private byte[] frame(InputStream in) throws IOException {
    try {
      return LengthPrefixed.read(in, limits.maxRpcBytes());
    } catch (EOFException e) {
      throw new MalformedException("stream ended inside a frame", e);
    }
  }

  /**
   * Blocks without a timeout until the next byte arrives. Returns a negative value at the end of
   * the stream.
   */
  static int awaitByte(Stream stream, InputStream in) throws IOException {
    stream.readTimeout(IDLE_READ);
    while (true) {
      try {
        return in.read();
      } catch (SocketTimeoutException e) {
        // An idle stream is not an error. The host checks whether its connection is alive.
      }
    }
  }

  /**
   * Charges received bytes to the peer's memory account, and fails the read if the budget is
   * exceeded.
   */
  private static final class CountedInput extends FilterInputStream {
    private final ByteAccount account;
    private long held;

    CountedInput(InputStream in, ByteAccount account) {
      super(in);
      this.account = account;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      int count = super.read(target, offset, length);
      held += Math.max(0, count);
      if (!account.allows(held)) {
        throw new IOException("this peer's RPC exceeds the gossip memory budget");
      }
      account.setHeld(held);
      return count;
    }

    /** Releases all bytes charged so far. */
    void release() {
      held = 0;
      account.setHeld(0);
    }
  }
}
