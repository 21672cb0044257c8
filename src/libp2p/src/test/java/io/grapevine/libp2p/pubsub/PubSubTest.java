package io.grapevine.libp2p.pubsub;

import static io.grapevine.libp2p.pubsub.PubSubPeers.TOPIC;
import static io.grapevine.libp2p.pubsub.PubSubPeers.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.grapevine.libp2p.gossip.GossipCounter;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pubsub.PubSubPeers.TestPeer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PubSubTest {

  private final PubSubPeers peers = new PubSubPeers();

  @AfterEach
  void close() {
    peers.close();
  }

  @Test
  void messageReachesAllPeersOfAMesh() throws IOException {
    List<TestPeer> mesh = peers.startMesh(5);
    eventually(
        () -> {
          for (TestPeer peer : mesh) {
            assertThat(peer.pubSub.mesh(TOPIC)).hasSize(4);
          }
        });
    for (TestPeer peer : mesh) {
      assertThat(peer.publish("from " + peer.id())).isEqualTo(4);
    }

    eventually(
        () -> {
          for (TestPeer peer : mesh) {
            assertThat(peer.texts())
                .containsExactlyInAnyOrderElementsOf(
                    mesh.stream().filter(p -> p != peer).map(p -> "from " + p.id()).toList());
          }
        });
    assertThat(mesh.getFirst().counts.meshSize(TOPIC)).isEqualTo(4);
    assertThat(mesh.getFirst().counts.count(GossipCounter.ACCEPTED)).isEqualTo(4);
  }

  @Test
  void receivedMessageNamesItsAuthorAndSender() throws IOException {
    List<TestPeer> chain = chainOfThree();
    chain.getFirst().publish("hello");

    eventually(() -> assertThat(chain.getLast().received).hasSize(1));
    ReceivedMessage message = chain.getLast().received.element();
    assertThat(message.author()).isEqualTo(chain.getFirst().id());
    assertThat(message.topic()).isEqualTo(TOPIC);
    assertThat(chain.getFirst().received).isEmpty();
  }

  @Test
  void largeMessageIsForwardedAfterItsPause() throws IOException {
    List<TestPeer> chain = chainOfThree();
    String large = "x".repeat(64 << 10);
    chain.getFirst().publish(large);

    eventually(() -> assertThat(chain.getLast().texts()).containsExactly(large));
  }

  @Test
  void messageReachesAPeerConnectedAMomentAgo() throws IOException {
    for (int i = 0; i < 20; i++) {
      TestPeer publisher = peers.start();
      TestPeer subscriber = peers.start();
      subscriber.subscribe();
      publisher.connect(subscriber);
      publisher.publish("first");

      eventually(() -> assertThat(subscriber.texts()).containsExactly("first"));
    }
  }

  @Test
  void messageReachesAPeerSubscribedAMomentAgo() throws IOException {
    TestPeer publisher = peers.start();
    for (int i = 0; i < 20; i++) {
      TestPeer subscriber = peers.start();
      publisher.connect(subscriber);
      subscriber.subscribe();
      String text = "round " + i;
      publisher.publish(text);

      eventually(() -> assertThat(subscriber.texts()).contains(text));
    }
  }

  @Test
  void messagesReachAllPeersAfterARestart() throws IOException {
    List<TestPeer> mesh = peers.startMesh(4);
    TestPeer old = mesh.getFirst();
    eventually(() -> assertThat(old.pubSub.mesh(TOPIC)).hasSize(3));
    old.publish("before");
    eventually(() -> assertThat(mesh.getLast().texts()).contains("before"));
    old.close();
    TestPeer reborn = peers.start(old.keys, GossipConfig.DEFAULT);
    reborn.subscribe();
    for (TestPeer other : mesh.subList(1, 4)) {
      reborn.connect(other);
    }
    reborn.publish("after");

    for (TestPeer other : mesh.subList(1, 4)) {
      eventually(() -> assertThat(other.texts()).contains("before", "after"));
    }
    mesh.get(1).publish("welcome");
    eventually(() -> assertThat(reborn.texts()).contains("welcome"));
  }

  @Test
  void publicationWithoutSubscribersHasNoRecipients() throws IOException {
    TestPeer alone = peers.start();
    assertThat(alone.publish("into the void")).isZero();
    TestPeer deaf = peers.start();
    alone.connect(deaf);

    assertThat(alone.publish("still")).isZero();
  }

  @Test
  void publisherNeedNotSubscribe() throws IOException {
    TestPeer publisher = peers.start();
    TestPeer subscriber = peers.start();
    subscriber.subscribe();
    publisher.connect(subscriber);
    eventually(
        () -> assertThat(publisher.pubSub.subscribers(TOPIC)).containsExactly(subscriber.id()));

    assertThat(publisher.publish("offer")).isEqualTo(1);
    assertThat(publisher.pubSub.mesh(TOPIC)).isEmpty();
    eventually(() -> assertThat(subscriber.texts()).containsExactly("offer"));
  }

  @Test
  void messageIsForwardedOnlyIfItsValidatorAcceptsIt() throws IOException {
    TestPeer author = peers.start();
    TestPeer judge = peers.start();
    TestPeer behind = peers.start();
    judge.pubSub.subscribe(
        TOPIC,
        (signer, payload) ->
            switch (new String(payload, StandardCharsets.UTF_8)) {
              case "ignored" -> throw new IllegalStateException("reader");
              case "rejected" -> throw new MalformedException("rejected");
              default -> () -> judge.received.add(new ReceivedMessage(TOPIC, signer, payload));
            });
    behind.subscribe();
    author.connect(judge);
    judge.connect(behind);
    eventually(() -> assertThat(author.pubSub.subscribers(TOPIC)).hasSize(1));
    eventually(() -> assertThat(judge.pubSub.mesh(TOPIC)).hasSize(1));
    for (String text : List.of("ignored", "rejected", "accepted")) {
      author.publish(text);
      eventually(
          () -> assertThat(judge.counts.count(GossipCounter.RECEIVED)).isEqualTo(order(text)));
      eventually(() -> assertThat(judge.counts.count(counter(text))).isEqualTo(1));
    }

    eventually(() -> assertThat(behind.texts()).containsExactly("accepted"));
    eventually(() -> assertThat(judge.texts()).containsExactly("accepted"));
  }

  @Test
  void exceptionsOfCallbacksAreCounted() throws IOException {
    TestPeer author = peers.start();
    TestPeer clumsy = peers.start();
    clumsy.pubSub.subscribe(
        TOPIC,
        (signer, payload) -> {
          if (payload.length == 0) {
            throw new IllegalStateException("reader");
          }
          return () -> {
            clumsy.received.add(new ReceivedMessage(TOPIC, signer, payload));
            throw new IllegalStateException("delivery");
          };
        });
    author.connect(clumsy);
    eventually(() -> assertThat(author.pubSub.subscribers(TOPIC)).hasSize(1));
    author.publish("");
    author.publish("one");
    author.publish("two");

    eventually(() -> assertThat(clumsy.texts()).containsExactlyInAnyOrder("one", "two"));
    eventually(() -> assertThat(clumsy.counts.count(GossipCounter.CALLBACK_FAILED)).isEqualTo(3));
  }

  @Test
  void unsubscribedPeerGetsNoMessages() throws IOException {
    List<TestPeer> mesh = peers.startMesh(2);
    eventually(() -> assertThat(mesh.getFirst().pubSub.mesh(TOPIC)).hasSize(1));
    mesh.getLast().pubSub.unsubscribe(TOPIC);
    eventually(() -> assertThat(mesh.getFirst().pubSub.subscribers(TOPIC)).isEmpty());

    assertThat(mesh.getFirst().publish("gone")).isZero();
    assertThat(mesh.getLast().pubSub.topics()).isEmpty();
    mesh.getLast().subscribe();
    eventually(() -> assertThat(mesh.getFirst().pubSub.subscribers(TOPIC)).hasSize(1));
  }

  @Test
  void topicsShowTheirPeers() throws IOException {
    List<TestPeer> mesh = peers.startMesh(2);
    TestPeer first = mesh.getFirst();
    Set<PeerId> other = Set.of(mesh.getLast().id());

    eventually(
        () ->
            assertThat(first.pubSub.topics())
                .containsExactly(new TopicSnapshot(TOPIC, other, other)));
  }

  @Test
  void disconnectedPeerIsForgotten() throws IOException {
    List<TestPeer> mesh = peers.startMesh(2);
    eventually(() -> assertThat(mesh.getFirst().pubSub.mesh(TOPIC)).hasSize(1));
    mesh.getLast().close();

    eventually(() -> assertThat(mesh.getFirst().pubSub.subscribers(TOPIC)).isEmpty());
    assertThat(mesh.getFirst().pubSub.mesh(TOPIC)).isEmpty();
  }

  @Test
  void messageSizeIsLimited() throws IOException {
    List<TestPeer> mesh = peers.startMesh(2);
    eventually(() -> assertThat(mesh.getFirst().pubSub.mesh(TOPIC)).hasSize(1));
    int most = (1 << 20) - 300;
    mesh.getFirst().pubSub.publish(TOPIC, new byte[most]);

    eventually(() -> assertThat(mesh.getLast().received).hasSize(1));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> mesh.getFirst().pubSub.publish(TOPIC, new byte[1 << 20]))
        .withMessageContaining("1048576");
  }

  @Test
  void invalidTopicIsRefused() throws IOException {
    PubSub pubSub = peers.start().pubSub;

    assertThatIllegalArgumentException().isThrownBy(() -> pubSub.publish("", new byte[1]));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> pubSub.publish("x".repeat(257), new byte[1]));
    pubSub.subscribe(TOPIC, (_, _) -> () -> {});
    assertThatIllegalStateException().isThrownBy(() -> pubSub.subscribe(TOPIC, (_, _) -> () -> {}));
  }

  @Test
  void closedPubSubRefusesCalls() throws IOException {
    TestPeer peer = peers.start();
    peer.pubSub.close();

    assertThatIllegalStateException().isThrownBy(() -> peer.publish("late"));
  }

  private List<TestPeer> chainOfThree() throws IOException {
    List<TestPeer> chain = List.of(peers.start(), peers.start(), peers.start());
    chain.forEach(TestPeer::subscribe);
    chain.get(0).connect(chain.get(1));
    chain.get(1).connect(chain.get(2));
    eventually(() -> assertThat(chain.get(1).pubSub.mesh(TOPIC)).hasSize(2));
    eventually(() -> assertThat(chain.get(0).pubSub.mesh(TOPIC)).hasSize(1));
    eventually(() -> assertThat(chain.get(2).pubSub.mesh(TOPIC)).hasSize(1));
    return chain;
  }

  private static GossipCounter counter(String text) {
    return GossipCounter.valueOf(text.toUpperCase(Locale.ROOT));
  }

  private static int order(String text) {
    return List.of("ignored", "rejected", "accepted").indexOf(text) + 1;
  }
}
