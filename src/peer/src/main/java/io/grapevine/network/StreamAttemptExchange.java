package io.grapevine.network;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.WorkCodec;
import io.grapevine.network.wire.WorkMessage;
import java.io.FilterInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A channel over a work stream. The caller's thread writes as long as the buffer of the stream has
 * room, which is enough for a small job. What is larger, or takes time to make, is written by a
 * thread of the channel.
 */
final class StreamAttemptExchange implements AttemptExchange {
  private static final Logger LOG = LoggerFactory.getLogger(StreamAttemptExchange.class);

  /** Longest wait of the channel's thread for room. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(30);

  /** Longest pause of a client that reads output. Its buffers hide short ones. */
  private static final Duration PAUSE_MAX = Duration.ofMinutes(10);

  private final Stream stream;
  private final BlockingQueue<Supplier<Outbound>> queue = new ArrayBlockingQueue<>(QUEUE_MAX);

  /** Bytes that the stream still takes without a wait; guarded by this. */
  private int promptBytes;

  /** Writes everything while it is there; set while this is locked. */
  private volatile @Nullable Thread writer;

  private volatile boolean finishing;
  private volatile boolean over;
  private final OutputGate gate = new OutputGate();

  StreamAttemptExchange(Stream stream) {
    this.stream = stream;
    this.promptBytes = stream.promptBytes();
    // There is no room if the remote peer holds too much memory. Callers must not wait for that.
    stream.writeTimeout(Duration.ZERO);
  }

  @Override
  public PeerId remotePeer() {
    return stream.remotePeer();
  }

  @Override
  public synchronized void send(Outbound outbound) {
    if (outbound.last()) {
      finishing = true;
    }
    byte[] frame = LengthPrefixed.frame(WorkCodec.encode(outbound.message()));
    Bytes content = outbound.content();
    long size = frame.length + (content == null ? 0L : content.size());
    if (writer != null || size > promptBytes || (content != null && content.source() != null)) {
      sendLater(() -> outbound);
      return;
    }
    promptBytes -= (int) size;
    try {
      write(frame, outbound);
    } catch (IOException broken) {
      reset(broken);
    }
  }

  /** A full queue means that the remote peer does not read, so the stream is reset. */
  @Override
  public synchronized void sendLater(Supplier<Outbound> outbound) {
    if (!queue.offer(outbound)) {
      LOG.debug("{} does not read its work stream", stream.remotePeer());
      reset();
    } else if (writer == null) {
      // Set before it runs, so that it can be interrupted from the beginning.
      Thread thread = Thread.ofVirtual().name("grapevine-work-writer").unstarted(this::writeQueue);
      writer = thread;
      thread.start();
    }
  }

  @Override
  public void sendOutput(WorkMessage.Output output) throws IOException, InterruptedException {
    Supplier<Outbound> next =
        gate.enter(new Outbound(output, null, false), () -> over || finishing);
    sendLater(
        () -> {
          stream.writeTimeout(PAUSE_MAX);
          return next.get();
        });
  }

  /** The remote peer may not have made room for the second half of what it has read. */
  @Override
  public synchronized void renew() {
    promptBytes = stream.promptBytes() / 2;
  }

  @Override
  public boolean goingAway() {
    return stream.goingAway();
  }

  @Override
  public boolean isBusy() {
    return !queue.isEmpty();
  }

  private void writeQueue() {
    stream.writeTimeout(WAIT_MAX);
    try {
      for (Supplier<Outbound> next = next(); next != null; next = next()) {
        Outbound outbound = next.get();
        write(LengthPrefixed.frame(WorkCodec.encode(outbound.message())), outbound);
        synchronized (this) {
          promptBytes = 0; // It is not known how much of this the remote peer has read.
        }
      }
    } catch (IOException broken) {
      reset(broken);
    }
  }

  /** The next message; if there is none, the thread ends and callers write again. */
  private synchronized @Nullable Supplier<Outbound> next() {
    Supplier<Outbound> next = Thread.currentThread().isInterrupted() ? null : queue.poll();
    if (next == null && !finishing && !over) {
      writer = null;
      stream.writeTimeout(Duration.ZERO);
    }
    return next;
  }

  private void write(byte[] frame, Outbound outbound) throws IOException {
    stream.output().write(frame);
    Bytes content = outbound.content();
    if (content != null) {
      content.stream().transferTo(stream.output());
    }
    stream.output().flush();
    if (outbound.last()) {
      stream.close();
    }
  }

  private void reset(IOException broken) {
    over = true;
    LOG.debug("The work stream with {} broke during a write", stream.remotePeer(), broken);
    stream.reset();
  }

  @Override
  public boolean isFinishing() {
    return finishing;
  }

  /** The limit is for each byte of the message. */
  @Override
  public WorkMessage read(Duration limit) throws IOException {
    stream.readTimeout(limit);
    return WorkCodec.decode(LengthPrefixed.read(stream.input(), WorkCodec.FRAME_MAX));
  }

  /** Memory grows with the bytes that arrive, not with the size that was announced. */
  @Override
  public Bytes readContent(long size, Spool.Scope spool, Runnable onArrival) throws IOException {
    var parts =
        new FilterInputStream(stream.input()) {
          @Override
          public int read(byte[] into, int offset, int most) throws IOException {
            onArrival.run();
            return in.read(into, offset, most);
          }
        };
    Bytes content = spool.read(parts, size);
    if (content.size() < size) {
      throw new MalformedException(
          "stream ends after %d of %d bytes".formatted(content.size(), size));
    }
    return content;
  }

  @Override
  public void close() {
    finishing = true;
    stream.close();
    interruptWriter();
  }

  @Override
  public void reset() {
    over = true;
    stream.reset();
    interruptWriter();
  }

  private void interruptWriter() {
    Thread writing = writer;
    if (writing != null) {
      writing.interrupt();
    }
  }

  @Override
  public void awaitEnd(Duration limit) {
    Thread writing = writer;
    if (writing == null) {
      return;
    }
    try {
      if (!limit.isPositive() || !writing.join(limit)) {
        reset();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      reset();
    }
  }
}
