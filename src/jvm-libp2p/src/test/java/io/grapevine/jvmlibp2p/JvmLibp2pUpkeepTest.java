package io.grapevine.jvmlibp2p;

import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.network.Networks;
import io.grapevine.network.PeerNetwork;
import io.grapevine.network.StackProvider;
import io.grapevine.testing.TcpRelay;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class JvmLibp2pUpkeepTest {
  private static final Duration LIMIT = Duration.ofSeconds(40);

  @Test
  void bootstrapPeerIsDialledByNameAndAgainAfterItsRestart() throws IOException {
    KeyPair identity = KeyPair.generate(new SecureRandom());
    try (TcpRelay fixed = new TcpRelay(Duration.ZERO);
        PeerNetwork library =
            library(
                Multiaddr.parse(
                    "/dns4/localhost/tcp/%d/p2p/%s".formatted(fixed.port(), identity.peerId())))) {
      for (int start = 1; start <= 2; start++) {
        try (PeerNetwork own = Networks.own(identity)) {
          fixed.connectTo(port(own));

          awaitGossip(library, own, "start-" + start);
        }
      }
    }
  }

  /** The delay of the relays lets both dials begin before either has ended. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void gossipSurvivesTheLossOfTheFirstOfTwoConnections(boolean isOtherOnLibrary) throws Exception {
    try (PeerNetwork library = library();
        PeerNetwork other = isOtherOnLibrary ? library() : Networks.OWN.start();
        TcpRelay slow = new TcpRelay(Duration.ofMillis(600))) {
      try (TcpRelay fast = new TcpRelay(Duration.ofMillis(200));
          var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        var second = threads.submit(() -> connect(other, slow, library));
        boolean _ = connect(library, fast, other);
        boolean _ = second.get();
        await().atMost(LIMIT).until(() -> library.host().connections().size() == 2);
      }
      await().atMost(LIMIT).until(() -> library.host().connections().size() == 1);

      awaitGossip(library, other, "after");
    }
  }

  private static boolean connect(PeerNetwork from, TcpRelay through, PeerNetwork to)
      throws IOException {
    through.connectTo(port(to));
    Multiaddr address = Multiaddr.parse("/ip4/127.0.0.1/tcp/" + through.port());
    from.host().connect(to.host().peerId(), List.of(address), LIMIT);
    return true;
  }

  /** Waits until each of the two has received a message of the other. */
  private static void awaitGossip(PeerNetwork one, PeerNetwork other, String topic) {
    AtomicBoolean atOne = new AtomicBoolean();
    AtomicBoolean atOther = new AtomicBoolean();
    one.gossip().subscribe(topic, (_, _) -> () -> atOne.set(true));
    other.gossip().subscribe(topic, (_, _) -> () -> atOther.set(true));
    await()
        .atMost(LIMIT)
        .until(
            () -> {
              one.gossip().publish(topic, new byte[1]);
              other.gossip().publish(topic, new byte[1]);
              return atOne.get() && atOther.get();
            });
  }

  private static int port(PeerNetwork peer) {
    return peer.host().addresses().getFirst().tcpPort().orElseThrow();
  }

  private static PeerNetwork library(Multiaddr... bootstrap) throws IOException {
    List<Multiaddr> listen = List.of(Multiaddr.parse("/ip4/127.0.0.1/tcp/0"));
    return JvmLibp2pNetwork.start(
        KeyPair.generate(new SecureRandom()),
        new StackProvider.Addresses(listen, List.of(), List.of(bootstrap)),
        "grapevine/test");
  }
}
