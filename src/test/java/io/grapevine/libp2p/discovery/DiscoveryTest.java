package io.grapevine.libp2p.discovery;

import static io.grapevine.libp2p.discovery.Peers.address;
import static io.grapevine.libp2p.discovery.Peers.peer;
import static io.grapevine.libp2p.discovery.Peers.place;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.multiformats.Multiaddr;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Discovery with a fake network, fake names and pauses of milliseconds. */
@Tag("slow")
class DiscoveryTest {
  private static final Multiaddr NAME = address("/dns4/peers.example/tcp/4001");

  private final FakeLocalPeer local = new FakeLocalPeer();
  private final List<InetAddress> answers = new CopyOnWriteArrayList<>();
  private @Nullable Discovery discovery;

  private void start(Multiaddr... bootstrap) {
    start(new DialBackoff(Duration.ofMillis(5), Duration.ofMillis(40)), bootstrap);
  }

  private void start(DialBackoff backoff, Multiaddr... bootstrap) {
    DiscoveryConfig config =
        new DiscoveryConfig(
            List.of(bootstrap),
            false,
            20,
            8,
            Duration.ofSeconds(1),
            backoff,
            Duration.ofMillis(20),
            Duration.ofMillis(10),
            1024);
    discovery = Discovery.start(config, local, this::resolve, InstantSource.system());
  }

  private List<InetAddress> resolve(String name) throws UnknownHostException {
    if (answers.isEmpty()) {
      throw new UnknownHostException(name);
    }
    return answers;
  }

  @AfterEach
  void close() {
    if (discovery != null) {
      discovery.close();
    }
  }

  @Test
  void discoveryReachesAConfiguredPeerOnceItListens() {
    start(place(1));
    await().until(() -> local.dials() > 2);
    local.listen(place(1), peer("a"));
    await().until(() -> local.connectedPeers().contains(peer("a")));
  }

  @Test
  void unreachedAddressIsForgottenOnceItAnswers() {
    Duration never = Duration.ofHours(1);
    start(new DialBackoff(never, never), place(1));
    Discovery running = Objects.requireNonNull(discovery);
    await().until(() -> !running.unreached().isEmpty());

    local.listen(place(1), peer("a"));

    assertThat(running.unreached()).isEmpty();
    assertThat(local.connectedPeers()).containsExactly(peer("a"));
  }

  @Test
  void discoveryReconnectsAfterALoss() {
    local.listen(place(1), peer("a"));
    start(place(1));
    await().until(() -> local.connectedPeers().contains(peer("a")));
    local.drop(peer("a"));
    await().until(() -> local.connectedPeers().contains(peer("a")));
  }

  @Test
  void discoverySlowsDownForAPeerThatHangsUpEachTime() {
    local.listen(place(1), peer("a"));
    start(new DialBackoff(Duration.ofMillis(10), Duration.ofSeconds(20)), place(1));
    await()
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofSeconds(5))
        .during(Duration.ofSeconds(1))
        .until(
            () -> {
              local.connectedPeers().forEach(local::drop);
              return local.dials() < 25;
            });
  }

  @Test
  void discoveryFindsNewPeersBehindANameAndSkipsItself() {
    local.listen(place(1), local.id());
    local.listen(place(2), peer("b"));
    local.listen(place(3), peer("c"));
    start(NAME);
    answers.add(place(1).ip().orElseThrow());
    answers.add(place(2).ip().orElseThrow());
    await().until(() -> local.connectedPeers().contains(peer("b")));
    answers.add(place(3).ip().orElseThrow());
    await().until(() -> local.connectedPeers().contains(peer("c")));
    assertThat(local.connectedPeers()).containsExactlyInAnyOrder(peer("b"), peer("c"));
    assertThat(local.dials()).isEqualTo(3);
  }

  @Test
  void discoveryDialsPeersThatTheHostHasKnown() {
    local.listen(place(5), peer("old"));
    local.remember(DialCandidate.ofPeer(peer("old"), List.of(place(5)), Source.KNOWN));
    start();
    await().until(() -> local.connectedPeers().contains(peer("old")));
  }

  @Test
  void discoveryStopsDiallingWhenItIsClosed() {
    start(place(1));
    await().until(() -> local.dials() > 0);
    close();
    int dials = local.dials();
    await()
        .during(Duration.ofMillis(200))
        .atMost(Duration.ofSeconds(2))
        .until(() -> local.dials() <= dials + 1);
  }
}
