package io.grapevine.libp2p.host;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches events to peer listeners in order, on a single thread. The queue is bounded. When it
 * is full, new connections wait, so a slow listener causes backpressure instead of exhausting
 * memory.
 */
final class PeerEvents implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerEvents.class);
  private static final int MAX_QUEUED = 16_384;

  private final List<PeerListener> listeners = new CopyOnWriteArrayList<>();
  private final BlockingQueue<Consumer<PeerListener>> queue = new LinkedBlockingQueue<>(MAX_QUEUED);
  private final Thread thread = Thread.ofVirtual().name("libp2p-peer-events").unstarted(this::run);

  void start() {
    thread.start();
  }

  void add(PeerListener listener) {
    listeners.add(listener);
  }

  void publish(Consumer<PeerListener> event) {
    try {
      queue.put(event);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      while (true) {
        Consumer<PeerListener> event = queue.take();
        listeners.forEach(listener -> call(listener, event));
      }
    } catch (InterruptedException e) {
      LOG.debug("peer event dispatcher stopped");
    }
  }

  private static void call(PeerListener listener, Consumer<PeerListener> event) {
    try {
      event.accept(listener);
    } catch (RuntimeException e) {
      LOG.warn("a peer listener failed", e);
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
