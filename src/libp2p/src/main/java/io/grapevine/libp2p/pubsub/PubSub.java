package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.Effect;
import io.grapevine.libp2p.gossip.Event;
import io.grapevine.libp2p.gossip.GossipCounter;
import io.grapevine.libp2p.gossip.GossipMessage;
import io.grapevine.libp2p.gossip.GossipRouter;
import io.grapevine.libp2p.gossip.MessageSigner;
import io.grapevine.libp2p.gossip.ProtocolVersion;
import io.grapevine.libp2p.gossip.RpcEncoder;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.UptimeClock;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Publish and subscribe using GossipSub 1.0 to 1.2 over a host's streams. Messages are signed, and
 * signatures are checked before anything else.
 *
 * <p>Gossip is best effort: nothing is acknowledged, ordering is not guaranteed, and a slow peer
 * loses messages. Each accepted message is delivered once. <em>A peer does not receive its own
 * messages.</em>
 *
 * <p>A message published within the last second is also sent to new subscribers ({@code
 * GossipTimes.ownReplay}). This closes the gap between connecting and exchanging subscriptions.
 * These late recipients are not included in the count that {@link #publish} returns.
 *
 * <p>Thread-safe. Calls wait for the router's thread, and throw an {@link IllegalStateException} if
 * it does not respond within {@code QueueLimits.callWait}. They must not be made from a {@link
 * PubSubObserver}.
 */
public final class PubSub implements GossipService {

  /**
   * Only one stream per peer is read, but a replacement may arrive before the old stream is known
   * to be dead.
   */
  private static final int INBOUND_STREAMS_PER_PEER = 2;

  /** How long connection trimming waits for a busy router to list its mesh peers. */
  private static final long MESH_WAIT_MILLIS = 100;

  private final Host host;
  private final GossipConfig config;
  private final PubSubObserver observer;
  private final ValidationPool validation;
  private final RouterLoop router;

  /**
   * Modified only under this object's lock, so that the router receives each peer's events in
   * order.
   */
  private final Map<PeerId, OutgoingStream> outgoing = new ConcurrentHashMap<>();

  private final IncomingStreams incoming;
  private final MessageSigner signer;
  private final SequenceNumbers seqnos = new SequenceNumbers(InstantSource.system());
  private volatile boolean closed;

  private PubSub(Host host, GossipConfig config, PubSubObserver observer) {
    this.host = host;
    this.config = config;
    this.observer = observer;
    String name = host.peerId().toShortString();
    InstantSource clock = new UptimeClock();
    SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
    GossipRouter core = new GossipRouter(host.peerId(), config, random, clock.instant());
    signer = new MessageSigner(host.keyPair());
    router = new RouterLoop(core, clock, config.queues(), this::carryOut, this::heartbeat, name);
    validation =
        new ValidationPool(
            config.queues().validators(), host::isMember, router::post, observer, name);
    incoming = new IncomingStreams(config.rpc(), router, observer, host.gossipMemory());
  }

  /**
   * Starts pubsub on a host, which need not have been started yet. Peers participate as soon as
   * they connect to the host.
   */
  public static PubSub start(Host host, GossipConfig config, PubSubObserver observer) {
    PubSub pubSub = new PubSub(host, config, observer);
    pubSub.router.start();
    for (String protocol : ProtocolVersion.protocolIds()) {
      host.register(new ProtocolBinding(protocol, INBOUND_STREAMS_PER_PEER, pubSub::serve));
    }
    host.prefer(pubSub::meshPeers);
    host.addListener(pubSub.new Listener());
    host.connectedPeers().forEach(pubSub::addPeer);
    return pubSub;
  }

  @Override
  public void subscribe(String topic, TopicReader reader) {
    requireTopic(topic);
    if (!validation.add(topic, reader)) {
      throw new IllegalStateException("already subscribed to " + topic);
    }
    await(router.submit(new Event.Subscribe(topic)));
  }

  /** Leaves a topic, if subscribed. Messages under validation may still be delivered. */
  public void unsubscribe(String topic) {
    await(router.submit(new Event.Unsubscribe(topic)));
    validation.remove(topic);
  }

  @Override
  public int publish(String topic, byte[] message) {
    requireTopic(topic);
    CompletableFuture<Integer> recipients;
    // Hold the lock until the message is posted, so that messages are sent in sequence number
    // order.
    synchronized (signer) {
      GossipMessage signed = signer.sign(seqnos.next(), topic, message);
      int bytes = RpcEncoder.rpcBytes(signed);
      if (bytes > config.rpc().maxRpcBytes()) {
        throw new IllegalArgumentException(
            "message takes " + bytes + " bytes, the limit is " + config.rpc().maxRpcBytes());
      }
      recipients = router.submit(new Event.Publish(signed));
    }
    return await(recipients);
  }

  @Override
  public Set<PeerId> subscribers(String topic) {
    return await(router.query(core -> core.subscribers(topic)));
  }

  /** Peers in the mesh of the topic; empty if this peer has not subscribed. */
  public Set<PeerId> mesh(String topic) {
    return await(router.query(core -> core.mesh(topic)));
  }

  @Override
  public List<TopicSnapshot> topics() {
    return await(
        router.query(
            core ->
                core.topics().stream()
                    .map(
                        topic ->
                            new TopicSnapshot(topic, core.mesh(topic), core.subscribers(topic)))
                    .toList()));
  }

  /** Closes all pubsub streams but leaves the host running. Later calls fail. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      outgoing.values().forEach(this::removePeer);
    }
    incoming.close();
    router.close();
    validation.close();
  }

  private synchronized void addPeer(PeerId peer) {
    if (closed || outgoing.containsKey(peer)) {
      return;
    }
    boolean outbound =
        host.connections().stream()
            .filter(connection -> connection.peer().equals(peer))
            .limit(1)
            .anyMatch(ConnectionSnapshot::outbound);
    router.post(new Event.PeerConnected(peer, outbound));
    // New peers often dial each other simultaneously. Keep heartbeats on schedule, because the
    // heartbeat callback moves the stream off the redundant connection.
    router.keepAwake();
    OutgoingStream stream =
        new OutgoingStream(peer, host, router, config, observer, this::removePeer);
    outgoing.put(peer, stream);
    stream.start();
  }

  /** Removes a peer's stream, and opens a new one if the peer has reconnected in the meantime. */
  private synchronized void removePeer(OutgoingStream stream) {
    if (outgoing.remove(stream.peer(), stream)) {
      stream.close();
      router.post(new Event.PeerDisconnected(stream.peer()));
      if (host.isConnected(stream.peer())) {
        addPeer(stream.peer());
      }
    }
  }

  private void heartbeat() {
    outgoing.values().forEach(OutgoingStream::leaveDrainingConnection);
  }

  private Set<PeerId> meshPeers() {
    if (closed) {
      return Set.of();
    }
    return router
        .query(
            core ->
                core.topics().stream()
                    .flatMap(topic -> core.mesh(topic).stream())
                    .collect(Collectors.toUnmodifiableSet()))
        .completeOnTimeout(Set.of(), MESH_WAIT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
  }

  private void serve(Stream stream) throws IOException {
    if (closed) {
      stream.reset();
      return;
    }
    // A stream can be served before the host has reported its connection.
    addPeer(stream.remotePeer());
    incoming.serve(stream);
  }

  /**
   * Executes an effect on the router's thread. Returns the number of peers for which a message was
   * queued.
   */
  private int carryOut(Effect effect) {
    switch (effect) {
      case Effect.SendMessage(GossipMessage message, List<PeerId> peers) -> {
        return send(message, peers);
      }
      case Effect.SendControl control ->
          withStream(control.peer(), stream -> stream.send(control.rpc()));
      case Effect.PeerHas known ->
          withStream(known.peer(), stream -> stream.withdraw(known.message()));
      case Effect.Validate received -> validation.submit(received.message());
      case Effect.Count count -> observer.count(count.counter(), count.topic(), count.times());
      case Effect.Disconnect slow -> host.disconnect(slow.peer());
      case Effect.MeshChanged mesh -> observer.meshSize(mesh.topic(), mesh.size());
    }
    return 0;
  }

  private void withStream(PeerId peer, Consumer<OutgoingStream> action) {
    OutgoingStream stream = outgoing.get(peer);
    if (stream != null) {
      action.accept(stream);
    }
  }

  private int send(GossipMessage message, List<PeerId> peers) {
    boolean isCopy = !message.author().equals(host.peerId());
    OutgoingMessage shared = new OutgoingMessage(message, isCopy);
    int queued = 0;
    for (PeerId peer : peers) {
      OutgoingStream stream = outgoing.get(peer);
      queued += stream != null && stream.send(shared) ? 1 : 0;
    }
    if (queued > 0) {
      observer.count(GossipCounter.SENT, message.topic(), queued);
    }
    return queued;
  }

  private <T> T await(CompletableFuture<T> answer) {
    if (closed) {
      throw new IllegalStateException("pubsub is closed");
    }
    Duration wait = config.queues().callWait();
    try {
      return answer.get(wait.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new IllegalStateException("the gossip router did not answer within " + wait, e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("the gossip router failed", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the gossip router", e);
    }
  }

  private void requireTopic(String topic) {
    int bytes = topic.getBytes(StandardCharsets.UTF_8).length;
    if (bytes == 0 || bytes > config.rpc().maxTopicBytes()) {
      throw new IllegalArgumentException(
          "a topic must have 1 to " + config.rpc().maxTopicBytes() + " bytes, not " + bytes);
    }
  }

  private final class Listener implements PeerListener {
    @Override
    public void peerConnected(PeerId peer) {
      addPeer(peer);
    }

    /**
     * Retries the stream, because a peer that did not support pubsub at first may support it now.
     */
    @Override
    public void peerIdentified(PeerId peer, Set<String> protocols) {
      if (ProtocolVersion.protocolIds().stream().anyMatch(protocols::contains)) {
        withStream(peer, OutgoingStream::retryNow);
      }
    }

    /**
     * Ignores a late event if the peer has already reconnected, in which case its stream reopens by
     * itself.
     */
    @Override
    public void peerDisconnected(PeerId peer) {
      if (!host.isConnected(peer)) {
        withStream(peer, PubSub.this::removePeer);
      }
    }
  }
}
