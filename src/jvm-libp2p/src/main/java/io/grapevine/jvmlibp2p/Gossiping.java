package io.grapevine.jvmlibp2p;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pubsub.GossipService;
import io.grapevine.libp2p.pubsub.TopicReader;
import io.grapevine.libp2p.pubsub.TopicSnapshot;
import io.libp2p.core.crypto.PrivKey;
import io.libp2p.core.pubsub.MessageApi;
import io.libp2p.core.pubsub.PubsubPublisherApi;
import io.libp2p.core.pubsub.Topic;
import io.libp2p.core.pubsub.ValidationResult;
import io.libp2p.etc.types.NonCompleteException;
import io.libp2p.pubsub.NoPeersForOutboundMessageException;
import io.libp2p.pubsub.PubsubRouterKt;
import io.libp2p.pubsub.gossip.Gossip;
import io.libp2p.pubsub.gossip.GossipRouter;
import io.libp2p.pubsub.gossip.builders.GossipParamsBuilder;
import io.libp2p.pubsub.gossip.builders.GossipRouterBuilder;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publish and subscribe on jvm-libp2p. The library's defaults are overridden so that signatures are
 * verified, sequence numbers start at the wall-clock time, and published messages are sent to all
 * subscribers.
 */
final class Gossiping implements GossipService {
  private static final Logger LOG = LoggerFactory.getLogger(Gossiping.class);

  private static final Duration CALL_WAIT = Duration.ofSeconds(5);
  private static final int READERS = 2;
  private static final int MAX_UNREAD = 1_024;

  private final ScheduledExecutorService routerThread =
      new ScheduledThreadPoolExecutor(
          1,
          Thread.ofPlatform().daemon().name("jvm-libp2p-gossip").factory(),
          // Discard late tasks: the host is closed after this executor, and submits tasks as its
          // streams close.
          new ThreadPoolExecutor.DiscardPolicy());

  /** Runs the topic readers, which would otherwise block the router's only thread. */
  private final ExecutorService readers =
      new ThreadPoolExecutor(
          READERS,
          READERS,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_UNREAD),
          Thread.ofPlatform().daemon().name("jvm-libp2p-reader-", 0).factory());

  private final GossipRouter router;
  private final Gossip gossip;
  private final PubsubPublisherApi publisher;
  private final Set<String> joined = ConcurrentHashMap.newKeySet();

  Gossiping(PrivKey identity) {
    GossipRouterBuilder builder = new GossipRouterBuilder();
    builder.setScheduledAsyncExecutor(routerThread);
    builder.setMessageValidator(PubsubRouterKt.getSIGNATURE_ROUTER_VALIDATOR());
    builder.setParams(
        new GossipParamsBuilder().floodPublishMaxMessageSizeThreshold(Integer.MAX_VALUE).build());
    router = builder.build();
    gossip = new Gossip(router);
    publisher =
        gossip.createPublisher(identity, TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis()));
  }

  /** Returns the gossip protocol, which the host serves and opens on every connection. */
  Gossip protocol() {
    return gossip;
  }

  @Override
  public void subscribe(String topic, TopicReader reader) {
    if (!joined.add(topic)) {
      throw new IllegalStateException("already subscribed to " + topic);
    }
    Function<MessageApi, CompletableFuture<ValidationResult>> validator =
        message -> validated(topic, reader, message);
    gossip.subscribe(validator, new Topic(topic));
  }

  /**
   * Returns the number of subscribers as an estimate, because the library only reports whether the
   * message was sent to any peer.
   */
  @Override
  public int publish(String topic, byte[] message) {
    int subscribers = subscribers(topic).size();
    try {
      Futures.await(
          publisher.publish(Unpooled.wrappedBuffer(message), new Topic(topic)),
          CALL_WAIT,
          "publish");
      return Math.max(1, subscribers);
    } catch (IOException failure) {
      // NonCompleteException means that no subscriber had a working stream.
      if (failure.getCause() instanceof NoPeersForOutboundMessageException
          || failure.getCause() instanceof NonCompleteException) {
        return 0;
      }
      throw new IllegalStateException("the gossip router failed", failure);
    }
  }

  @Override
  public Set<PeerId> subscribers(String topic) {
    Topic wanted = new Topic(topic);
    Set<io.libp2p.core.PeerId> writable = writable();
    return answer(gossip.getPeerTopics()).entrySet().stream()
        .filter(entry -> entry.getValue().contains(wanted) && writable.contains(entry.getKey()))
        .map(entry -> Translations.peerId(entry.getKey()))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the peers to which a gossip stream is open. A peer's subscriptions can arrive before
   * that stream opens.
   */
  private Set<io.libp2p.core.PeerId> writable() {
    return answer(
        router.submitOnEventThread(
            () ->
                router.getActivePeers().stream()
                    .map(peer -> peer.getPeerId())
                    .collect(Collectors.toSet())));
  }

  @Override
  public List<TopicSnapshot> topics() {
    return joined.stream()
        .sorted()
        .map(
            topic ->
                new TopicSnapshot(
                    topic,
                    answer(router.submitOnEventThread(() -> mesh(topic))),
                    subscribers(topic)))
        .toList();
  }

  private Set<PeerId> mesh(String topic) {
    return router.getMesh().getOrDefault(topic, Set.of()).stream()
        .map(peer -> Translations.peerId(peer.getPeerId()))
        .collect(Collectors.toSet());
  }

  @Override
  public void close() {
    routerThread.shutdownNow();
    readers.shutdownNow();
  }

  private CompletableFuture<ValidationResult> validated(
      String topic, TopicReader reader, MessageApi message) {
    try {
      return CompletableFuture.supplyAsync(() -> read(topic, reader, message), readers);
    } catch (RejectedExecutionException tooMany) {
      return CompletableFuture.completedFuture(ValidationResult.Ignore);
    }
  }

  private static ValidationResult read(String topic, TopicReader reader, MessageApi message) {
    try {
      byte[] from = message.getFrom();
      if (from == null) {
        return ValidationResult.Invalid;
      }
      PeerId author = PeerId.decode(from);
      byte[] payload = ByteBufUtil.getBytes(message.getData());
      reader.read(author, payload).run();
      return ValidationResult.Valid;
    } catch (MalformedException unsound) {
      LOG.debug("a message on {} is rejected", topic, unsound);
      return ValidationResult.Invalid;
    }
  }

  private static <T> T answer(CompletableFuture<T> answer) {
    try {
      return Futures.await(answer, CALL_WAIT, "query the gossip router");
    } catch (IOException failure) {
      throw new IllegalStateException("the gossip router failed", failure);
    }
  }
}
