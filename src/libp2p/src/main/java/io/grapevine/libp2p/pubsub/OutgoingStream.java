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
 * The stream on which this peer writes to one connected peer. It is reopened with back-off when it
 * breaks, since a peer that reset it once would otherwise get nothing any more. One virtual thread
 * opens and writes; another one waits for the end of the stream, which an idle writer would not
 * notice.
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

  /** A permit ends the pause before the next attempt. */
  private final Semaphore retries = new Semaphore(0);

  private final Thread writer;
  private volatile boolean closed;
  private volatile @Nullable Open current;

  /** When the router last got an event about dropped messages; on the router's thread only. */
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
    queue.breakOff();
    writer.interrupt();
  }

  /** Ends the pause before the next attempt, because it may succeed now. */
  void retryNow() {
    retries.release();
  }

  void send(Rpc control) {
    queue.addControl(control);
  }

  /** Queues a message; false if there is no stream now. */
  boolean send(OutgoingMessage message) {
    return queue.addMessage(message);
  }

  /** The peer has a message: a waiting copy of it is not sent. */
  void withdraw(MessageId message) {
    queue.withdraw(message);
  }

  /** Runs on the router's thread, which alone adds messages. */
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
    Duration pause = limits.reopenFirst();
    try {
      while (!closed && host.isConnected(peer)) {
        // Not after the stream has ended: a permit may come before that is noticed.
        retries.drainPermits();
        long opened = System.nanoTime();
        boolean speaksPubSub = openAndWrite();
        if (!speaksPubSub) {
          pause = limits.maxReopen();
        } else if (System.nanoTime() - opened > limits.maxReopen().toNanos()) {
          pause = limits.reopenFirst();
        }
        boolean isRetry = !closed && retries.tryAcquire(jittered(pause), TimeUnit.NANOSECONDS);
        pause =
            isRetry
                ? limits.reopenFirst()
                : Collections.min(List.of(pause.multipliedBy(2), limits.maxReopen()));
      }
    } catch (InterruptedException e) {
      LOG.trace("The writer for {} ends", peer.toShortString(), e);
    } finally {
      queue.close();
      ended.accept(this);
    }
  }

  /** Between half and all of the pause, so that peers that lost each other do not retry in step. */
  private static long jittered(Duration pause) {
    long nanos = pause.toNanos();
    return nanos / 2 + ThreadLocalRandom.current().nextLong(nanos / 2 + 1);
  }

  /** Opens the stream and writes until it ends; false if the peer does not speak pubsub. */
  private boolean openAndWrite() throws InterruptedException {
    try {
      queue.reset();
      while (writeOneStream()) {
        LOG.debug("The pubsub stream to {} moves to another connection", peer.toShortString());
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
      // Dialling is not the task of pubsub: it would reconnect a peer that was disconnected.
      Stream stream =
          host.openConnected(peer, ProtocolVersion.protocolIds(), config.queues().openWait());
      try {
        isFinished = write(stream);
      } finally {
        stream.reset();
      }
    } finally {
      if (!isFinished) {
        queue.breakOff();
        post(() -> {}, new Event.OutgoingClosed(peer));
      }
    }
    return isFinished;
  }

  private boolean write(Stream stream) throws IOException, InterruptedException {
    ProtocolVersion version =
        ProtocolVersion.of(stream.protocol())
            .orElseThrow(() -> new IOException("negotiated " + stream.protocol()));
    stream.writeTimeout(config.queues().writeWait());
    int number = queue.stream();
    current = new Open(stream, number);
    Thread watcher =
        Thread.ofVirtual()
            .name("pubsub-watcher-" + peer.toShortString())
            .start(() -> watch(stream, number));
    // The queue opens on the router's thread, or something could precede the subscriptions.
    post(queue::accept, new Event.OutgoingOpened(peer, version));
    try {
      writeQueue(stream.output());
      if (!queue.takeFinished()) {
        return false;
      }
      // The remote peer ends its direction when it has read everything. It must do so before it
      // sees our next stream, for which it drops this one with all that is unread.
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

  /** After {@link #close}, an event would be taken for one of the peer's next stream. */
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

  /** Waits for the end of the stream. The peer never sends on it: a byte ends it as well. */
  private void watch(Stream stream, int number) {
    try {
      IncomingStreams.awaitByte(stream, stream.input());
      LOG.debug("{} ended our pubsub stream", peer.toShortString());
    } catch (IOException e) {
      LOG.trace("The pubsub stream to {} broke", peer.toShortString(), e);
    }
    queue.breakOff(number);
  }

  /** Moves to a new stream if the connection closes soon while another one to the peer stays. */
  void leaveDrainingConnection() {
    Open open = current;
    if (open != null
        && open.stream().goingAway()
        && host.connections().stream().filter(other -> other.peer().equals(peer)).count() > 1) {
      queue.finish(open.number());
    }
  }
}
