package io.grapevine.network;

import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.BidCodec;
import io.grapevine.network.wire.BidMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends bids and refusals to requesters. Each peer has its own queue, thread and stream, which are
 * released when idle. Callers never block: a message that cannot be sent is dropped and counted,
 * because it would soon be stale.
 */
final class BidSenders {
  private static final Logger LOG = LoggerFactory.getLogger(BidSenders.class);
  private static final int MAX_PEERS = 1_024;
  private static final int MAX_QUEUE = 256;
  private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);
  private static final Duration IDLE_LIMIT = Duration.ofSeconds(60);

  private final Swarm host;
  private final NetworkObserver observer;
  private final Map<PeerId, Sender> senders = new HashMap<>();
  private boolean closed;

  BidSenders(Swarm host, NetworkObserver observer) {
    this.host = host;
    this.observer = observer;
  }

  void send(PeerId peer, BidMessage message) {
    if (!enqueue(peer, message)) {
      observer.bidDropped();
    }
  }

  private synchronized boolean enqueue(PeerId peer, BidMessage message) {
    Sender sender = senders.get(peer);
    if (sender == null) {
      if (closed || senders.size() >= MAX_PEERS) {
        return false;
      }
      sender = new Sender(peer);
      senders.put(peer, sender);
      sender.thread.start();
    }
    return sender.queue.offer(message);
  }

  /** Removes an idle sender, unless a message has just been queued for it. */
  private synchronized boolean remove(Sender sender) {
    return sender.queue.isEmpty() && (closed || senders.remove(sender.peer, sender));
  }

  synchronized void close() {
    closed = true;
    senders.values().forEach(sender -> sender.thread.interrupt());
    senders.clear();
  }

  /** Sends to one peer. */
  private final class Sender {
    private final PeerId peer;
    private final BlockingQueue<BidMessage> queue = new ArrayBlockingQueue<>(MAX_QUEUE);
    private final Thread thread;
    private @Nullable Stream stream;

    Sender(PeerId peer) {
      this.peer = peer;
      this.thread =
          Thread.ofVirtual().name("grapevine-bids-" + peer.toShortString()).unstarted(this::run);
    }

    private void run() {
      try {
        boolean idle = false;
        while (!idle) {
          BidMessage next = queue.poll(IDLE_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
          if (next == null) {
            idle = remove(this);
          } else {
            deliver(next);
          }
        }
      } catch (InterruptedException closing) {
        Thread.currentThread().interrupt();
      } finally {
        closeStream();
      }
    }

    /**
     * Sends a message, and retries once on a new stream if the reused one turns out to be broken.
     */
    private void deliver(BidMessage message) {
      boolean fresh = stream == null;
      try {
        write(message);
      } catch (IOException broken) {
        closeStream();
        if (fresh) {
          LOG.debug("Peer {} cannot be reached; its bid messages are dropped", peer, broken);
          do {
            observer.bidDropped();
          } while (queue.poll() != null);
        } else {
          deliver(message);
        }
      }
    }

    private void write(BidMessage message) throws IOException {
      if (stream != null && stream.goingAway()) {
        closeStream();
      }
      Stream open = stream;
      if (open == null) {
        open = host.open(peer, List.of(Topics.BID_PROTOCOL), DIAL_LIMIT);
        stream = open;
      }
      open.output().write(LengthPrefixed.frame(BidCodec.encode(message)));
      if (queue.isEmpty()) {
        open.output().flush();
      }
    }

    private void closeStream() {
      Stream open = stream;
      if (open != null) {
        open.close();
        stream = null;
      }
    }
  }
}
