package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.Event;
import io.grapevine.libp2p.gossip.GossipCounter;
import io.grapevine.libp2p.gossip.MessageId;
import io.grapevine.libp2p.gossip.ProtocolVersion;
import io.grapevine.libp2p.gossip.Rpc;
import io.grapevine.libp2p.gossip.RpcEncoder;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.gossip.config.QueueLimits;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stream on which this peer writes to one connected peer. It is reopened with backoff when it
 * breaks, since a peer that reset it once would otherwise never receive another message. One
 * virtual thread opens the stream and writes to it. A second thread waits for the stream to end,
 * because an idle writer would not notice.
 */
final class OutgoingStream {

  private static final Logger LOG = LoggerFactory.getLogger(OutgoingStream.class);

  /** How long the remote peer may take to read the rest of a stream that we have finished. */
  private static final Duration FINISH_WAIT = Duration.ofSeconds(2);

  private final PeerId peer;
  private final Host host;
  private final RouterLoop router;
  private final GossipConfig config;
  private final PubSubObserver observer;
  private final Consumer<OutgoingStream> ended;
  private final OutgoingQueue queue;

  /** Releasing a permit cuts short the backoff before the next attempt. */
  private final Semaphore retries = new Semaphore(0);

  private final Thread writer;
  private volatile boolean closed;
  private volatile @Nullable Open current;

  /**
   * When dropped messages were last reported to the router. Accessed only on the router's thread.
   */
  private long slowReportedAt;

  /** A stream, and its number in the queue. */
  private record Open(Stream stream, int number) {}

  /**
   * @param ended a callback that is called when the writer ends, because of {@link #close} or
   *     because the peer is not connected
   */
  OutgoingStream(
      PeerId peer,
      Host host,
      RouterLoop router,
      GossipConfig config,
      PubSubObserver observer,
      Consumer<OutgoingStream> ended) {
    this.peer = peer;
    this.host = host;
    this.router = router;
    this.config = config;
    this.observer = observer;
    this.ended = ended;
    this.queue = new OutgoingQueue(config.queues(), host.gossipMemory().open(peer), this::dropped);
    this.slowReportedAt = System.nanoTime() - config.times().heartbeat().toNanos();
    this.writer =
        Thread.ofVirtual().name("pubsub-writer-" + peer.toShortString()).unstarted(this::run);
  }

  PeerId peer() {
    return peer;
  }

  void start() {
    writer.start();
  }

  void close() {
    synchronized (this) {
      closed = true;
    }
    queue.abort();
    writer.interrupt();
  }

  /** Skips the current backoff, because the next attempt may succeed now. */
  void retryNow() {
    retries.release();
  }

  void send(Rpc control) {
    queue.addControl(control);
  }

  /** Queues a message. Returns false if no stream is currently open. */
  boolean send(OutgoingMessage message) {
    return queue.addMessage(message);
  }

  /** Removes a queued forwarded message because the peer already has it. */
  void withdraw(MessageId message) {
    queue.withdraw(message);
  }

  /**
   * Reports dropped messages. Runs on the router's thread, which is the only one that adds
   * messages.
   */
  private void dropped(int messages) {
    observer.count(GossipCounter.OUTGOING_QUEUE_FULL, "", messages);
    long now = System.nanoTime();
    if (now - slowReportedAt >= config.times().heartbeat().toNanos()) {
      slowReportedAt = now;
      router.post(new Event.PeerSlow(peer, false));
    }
  }

  private void run() {
    QueueLimits limits = config.queues();
    Duration backoff = limits.reopenFirst();
    try {
      while (!closed && host.isConnected(peer)) {
        // Clear the retry requests before opening the stream rather than after it ends, because a
        // retry may be requested
        // before the end is noticed.
        retries.drainPermits();
        long opened = System.nanoTime();
        boolean speaksPubSub = openAndWrite();
        if (!speaksPubSub) {
          backoff = limits.maxReopen();
        } else if (System.nanoTime() - opened > limits.maxReopen().toNanos()) {
          backoff = limits.reopenFirst();
        }
        boolean isRetry = !closed && retries.tryAcquire(jittered(backoff), TimeUnit.NANOSECONDS);
        backoff =
            isRetry
                ? limits.reopenFirst()
                : Collections.min(List.of(backoff.multipliedBy(2), limits.maxReopen()));
      }
    } catch (InterruptedException e) {
      LOG.trace("The writer for {} stopped", peer.toShortString(), e);
    } finally {
      queue.close();
      ended.accept(this);
    }
  }

  /**
   * Returns between half and all of the backoff, so that peers that lost their connection do not
   * retry in lockstep.
   */
  private static long jittered(Duration backoff) {
    long nanos = backoff.toNanos();
    return nanos / 2 + ThreadLocalRandom.current().nextLong(nanos / 2 + 1);
  }

  /**
   * Opens the stream and writes until it ends. Returns false if the peer does not support pubsub.
   */
  private boolean openAndWrite() throws InterruptedException {
    try {
      queue.reset();
      while (writeOneStream()) {
        LOG.debug("The pubsub stream to {} is moving to another connection", peer.toShortString());
      }
    } catch (DialException e) {
      LOG.debug("No pubsub stream to {}: {}", peer.toShortString(), e.getMessage());
      return e.reason() != DialException.Reason.PROTOCOL_UNSUPPORTED;
    } catch (IOException e) {
      LOG.debug("The pubsub stream to {} ended: {}", peer.toShortString(), e.getMessage());
    }
    return true;
  }

  /** Returns true if the stream was finished and another one must follow immediately. */
  private boolean writeOneStream() throws IOException, InterruptedException {
    boolean isFinished = false;
    try {
      // Never dial from here, because that would reconnect a peer that was deliberately
      // disconnected.
      Stream stream =
          host.openConnected(peer, ProtocolVersion.protocolIds(), config.queues().openWait());
      try {
        isFinished = write(stream);
      } finally {
        stream.reset();
      }
    } finally {
      if (!isFinished) {
        queue.abort();
        post(() -> {}, new Event.OutgoingClosed(peer));
      }
    }
    return isFinished;
  }

  private boolean write(Stream stream) throws IOException, InterruptedException {
    ProtocolVersion version =
        ProtocolVersion.of(stream.protocol())
            .orElseThrow(() -> new IOException("unexpected protocol " + stream.protocol()));
    stream.writeTimeout(config.queues().writeWait());
    int number = queue.stream();
    current = new Open(stream, number);
    Thread watcher =
        Thread.ofVirtual()
            .name("pubsub-watcher-" + peer.toShortString())
            .start(() -> watch(stream, number));
    // Open the queue on the router's thread, so that nothing is queued before the subscriptions.
    post(queue::accept, new Event.OutgoingOpened(peer, version));
    try {
      writeQueue(stream.output());
      if (!queue.takeFinished()) {
        return false;
      }
      // Wait until the remote has read everything and closed its side. Otherwise it would discard
      // this stream, along with any unread data, as soon as our next stream arrives.
      stream.closeWrite();
      watcher.join(FINISH_WAIT);
      return true;
    } catch (SocketTimeoutException e) {
      post(() -> {}, new Event.PeerSlow(peer, true));
      throw e;
    } finally {
      current = null;
      watcher.interrupt();
    }
  }

  /**
   * Posts an event unless this stream is closed. A late event would be attributed to the peer's
   * next stream.
   */
  private synchronized void post(Runnable before, Event event) {
    if (!closed) {
      router.post(before, event);
    }
  }

  private void writeQueue(OutputStream out) throws IOException, InterruptedException {
    while (true) {
      OutgoingQueue.Batch batch = queue.take();
      if (batch.isEnd()) {
        return;
      }
      for (Rpc control : batch.controls()) {
        for (byte[] rpc : RpcEncoder.encode(control, config.rpc())) {
          out.write(LengthPrefixed.frame(rpc));
        }
      }
      for (OutgoingMessage message : batch.messages()) {
        message.writeTo(out);
      }
      if (batch.last()) {
        out.flush();
      }
    }
  }

  /**
   * Waits for the remote to close the stream. The remote should never send data on it, so any data
   * also ends the stream.
   */
  private void watch(Stream stream, int number) {
    try {
      IncomingStreams.awaitByte(stream, stream.input());
      LOG.debug("{} ended our pubsub stream", peer.toShortString());
    } catch (IOException e) {
      LOG.trace("The pubsub stream to {} broke", peer.toShortString(), e);
    }
    queue.abort(number);
  }

  /**
   * Moves to a new stream if the current connection is draining and the peer has another
   * connection.
   */
  void leaveDrainingConnection() {
    Open open = current;
    if (open != null
        && open.stream().goingAway()
        && host.connections().stream().filter(other -> other.peer().equals(peer)).count() > 1) {
      queue.finish(open.number());
    }
  }
}
