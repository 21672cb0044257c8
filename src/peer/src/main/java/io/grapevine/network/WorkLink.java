package io.grapevine.network;

import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.network.wire.WireFields;
import io.grapevine.network.wire.WorkCodec;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.BooleanSupplier;

/**
 * Carries the bytes of a {@link WorkStream}. One thread writes and one reads, and both may block.
 */
interface WorkLink {

  void write(byte[] frame, List<Bytes> contents) throws IOException;

  byte[] read() throws IOException;

  /**
   * Reads the next payload or result body that follows the last frame. The size must be positive.
   *
   * @param onArrival a callback that runs after each chunk, because the read may take longer than a
   *     lease
   */
  Bytes readContent(int size, Runnable onArrival) throws IOException;

  void skipContent(long size) throws IOException;

  /** Whether the connection will close after its last stream. */
  boolean goingAway();

  /** Closes both directions after flushing pending writes. */
  void close();

  /** Aborts both directions immediately. */
  void reset();

  /** A libp2p stream to another peer. */
  record Remote(Stream stream) implements WorkLink {
    /** The write timeout, which limits how long the other end may stop reading. */
    private static final Duration MAX_STALL = Duration.ofMinutes(10);

    /**
     * The read timeout. A requester sends nothing while its jobs run, which can take up to a week.
     */
    private static final Duration MAX_SILENCE = Duration.ofDays(8);

    public Remote {
      stream.writeTimeout(MAX_STALL);
      stream.readTimeout(MAX_SILENCE);
    }

    @Override
    public void write(byte[] frame, List<Bytes> contents) throws IOException {
      stream.output().write(LengthPrefixed.frame(frame));
      for (Bytes content : contents) {
        content.stream().transferTo(stream.output());
      }
      stream.output().flush();
    }

    @Override
    public byte[] read() throws IOException {
      return LengthPrefixed.read(stream.input(), WorkCodec.MAX_FRAME);
    }

    @Override
    public Bytes readContent(int size, Runnable onArrival) throws IOException {
      byte[] content = new byte[size];
      for (int done = 0; done < size; onArrival.run()) {
        int count = stream.input().read(content, done, size - done);
        WireFields.require(count >= 0, "the stream ended in the middle of a payload or result");
        done += count;
      }
      return Bytes.wrap(content);
    }

    @Override
    public void skipContent(long size) throws IOException {
      stream.input().skipNBytes(size);
    }

    @Override
    public boolean goingAway() {
      return stream.goingAway();
    }

    @Override
    public void close() {
      stream.close();
    }

    @Override
    public void reset() {
      stream.reset();
    }
  }

  /**
   * An in-memory link from this peer to itself, so that the local worker uses the same protocol as
   * a remote one. Content is passed by reference.
   */
  record Local(Pipe incoming, Pipe outgoing) implements WorkLink {

    Local() {
      this(new Pipe(), new Pipe());
    }

    Local otherEnd() {
      return new Local(/* incoming= */ outgoing, /* outgoing= */ incoming);
    }

    @Override
    public void write(byte[] frame, List<Bytes> contents) throws IOException {
      outgoing.put(Bytes.wrap(frame), contents);
    }

    @Override
    public byte[] read() throws IOException {
      return incoming.take().array();
    }

    @Override
    public Bytes readContent(int size, Runnable onArrival) throws IOException {
      return incoming.take();
    }

    @Override
    public void skipContent(long size) throws IOException {
      incoming.take();
    }

    @Override
    public boolean goingAway() {
      return false;
    }

    @Override
    public void close() {
      incoming.close();
      outgoing.close();
    }

    @Override
    public void reset() {
      close();
    }
  }

  /** One direction of a local link. It buffers a single frame. */
  final class Pipe {
    private final Queue<Bytes> pieces = new ArrayDeque<>();
    private boolean isClosed;

    synchronized void put(Bytes frame, List<Bytes> contents) throws IOException {
      await(pieces::isEmpty);
      pieces.add(frame);
      pieces.addAll(contents);
    }

    synchronized Bytes take() throws IOException {
      await(() -> !pieces.isEmpty());
      return pieces.remove();
    }

    synchronized void close() {
      isClosed = true;
      notifyAll();
    }

    private synchronized void await(BooleanSupplier isReady) throws IOException {
      try {
        while (!isReady.getAsBoolean()) {
          if (isClosed) {
            throw new EOFException("the stream has ended");
          }
          wait();
        }
        notifyAll();
      } catch (InterruptedException stopping) {
        throw Sockets.interrupted(stopping);
      }
    }
  }
}
