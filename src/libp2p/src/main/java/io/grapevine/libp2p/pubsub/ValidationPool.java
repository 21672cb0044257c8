package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.Event;
import io.grapevine.libp2p.gossip.GossipCounter;
import io.grapevine.libp2p.gossip.GossipMessage;
import io.grapevine.libp2p.gossip.MessageSigner;
import io.grapevine.libp2p.gossip.Validity;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A few threads that check signatures, call the topics' readers, and deliver the accepted messages.
 * Their queue needs no limit: the router limits the number of validations.
 */
final class ValidationPool {

  private static final Logger LOG = LoggerFactory.getLogger(ValidationPool.class);

  /** Minimum size of a message for which avoiding duplicates is worth a short forwarding delay. */
  private static final int LARGE_BYTES = 8 << 10;

  /**
   * Delays the forwarding of large messages. Mesh members that also received the message from its
   * author will have sent IDONTWANT by then, and are spared a duplicate. Local delivery is not
   * delayed.
   */
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  private final Map<String, TopicReader> subscriptions = new ConcurrentHashMap<>();
  private final ExecutorService threads;
  private final Predicate<PeerId> isMember;
  private final Consumer<Event> results;
  private final PubSubObserver observer;

  /**
   * @param isMember tests whether an author is a network member. Messages from non-members are
   *     ignored. The forwarding peer is not penalised, because it may not know yet that the author
   *     was removed
   * @param results a callback that receives an {@link Event.MessageValidated} for every message,
   *     whatever the result
   */
  ValidationPool(
      int threads,
      Predicate<PeerId> isMember,
      Consumer<Event> results,
      PubSubObserver observer,
      String name) {
    this.isMember = isMember;
    this.results = results;
    this.observer = observer;
    this.threads =
        new ThreadPoolExecutor(
            threads,
            threads,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofVirtual().name("pubsub-validator-" + name + "-", 0).factory(),
            new ThreadPoolExecutor.DiscardPolicy());
  }

  void close() {
    threads.shutdownNow();
  }

  /** Adds a topic. Returns false if it is already registered. */
  boolean add(String topic, TopicReader reader) {
    return subscriptions.putIfAbsent(topic, reader) == null;
  }

  void remove(String topic) {
    subscriptions.remove(topic);
  }

  /** Validates a message in the background. */
  void submit(GossipMessage message) {
    threads.execute(() -> validate(message));
  }

  private void validate(GossipMessage message) {
    Validity validity = Validity.IGNORED;
    Runnable delivery = () -> {};
    TopicReader reader = subscriptions.get(message.topic());
    try {
      if (!MessageSigner.verify(message)) {
        validity = Validity.FORGED;
      } else if (reader != null && isMember.test(message.author())) {
        delivery = reader.read(message.author(), message.payload());
        validity = Validity.VALID;
      }
    } catch (MalformedException e) {
      validity = Validity.REJECTED;
    } catch (RuntimeException e) {
      callbackFailed("reader", message.topic(), e);
    }
    // Notify the router first, so that forwarding does not wait for the local delivery.
    Event validated = new Event.MessageValidated(message, validity);
    if (validity == Validity.VALID && message.size() >= LARGE_BYTES) {
      LATER.execute(() -> results.accept(validated));
    } else {
      results.accept(validated);
    }
    try {
      delivery.run();
    } catch (RuntimeException e) {
      callbackFailed("delivery", message.topic(), e);
    }
  }

  private void callbackFailed(String callback, String topic, RuntimeException e) {
    observer.count(GossipCounter.CALLBACK_FAILED, "", 1);
    LOG.warn("The {} of topic {} failed", callback, topic, e);
  }
}
