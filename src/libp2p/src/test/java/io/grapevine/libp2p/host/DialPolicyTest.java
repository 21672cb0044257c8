package io.grapevine.libp2p.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.Loopback;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class DialPolicyTest {
  private static final Duration LIFE = Duration.ofMinutes(1);

  private final AtomicLong now = new AtomicLong();
  private final PeerStore store = new PeerStore(100, now::get, _ -> false);
  private final DialPolicy policy =
      new DialPolicy(store, () -> List.of(address("192.168.1.2", 4001)), now::get);

  /** Twenty offers, each with a requester of its own and 16 ports of one third host. */
  @Test
  void strangersCannotMakeAHostProbeAThirdOne() throws Exception {
    AtomicInteger knocks = new AtomicInteger();
    try (ServerSocket third = new ServerSocket(0, 50, Loopback.assumeAddress("127.0.0.3"));
        Hosts hosts = new Hosts()) {
      Thread.ofVirtual().start(() -> count(third, knocks));
      Host host = hosts.start();
      for (int offer = 0; offer < 20; offer++) {
        PeerId requester = peer();
        List<Multiaddr> stated = new ArrayList<>();
        stated.add(address("127.0.0.3", third.getLocalPort()));
        for (int attempt = 0; attempt < 3; attempt++) {
          assertThatThrownBy(() -> host.connectStated(requester, stated, Duration.ofSeconds(5)))
              .isInstanceOf(IOException.class);
        }
      }
      await().until(() -> knocks.get() == DialPolicy.FAILURES_FREE);
    }
  }

  private static void count(ServerSocket third, AtomicInteger knocks) {
    try {
      while (!third.isClosed()) {
        third.accept().close();
        knocks.incrementAndGet();
      }
    } catch (IOException closed) {
      assertThat(third.isClosed()).isTrue();
    }
  }

  @Test
  void dialBudgetOfADestinationRefillsSlowly() throws Exception {
    for (int dial = 0; dial < DialPolicy.FAILURES_FREE; dial++) {
      assertThat(permits(peer(), "198.51.100.7", 1000 + dial)).isTrue();
    }
    assertThat(permits(peer(), "198.51.100.7", 22)).isFalse();
    now.addAndGet(Duration.ofSeconds(6).toNanos());
    assertThat(permits(peer(), "198.51.100.7", 22)).isTrue();
    assertThat(permits(peer(), "198.51.100.7", 23)).isFalse();
  }

  @Test
  void dialsToNewDestinationsAreRateLimited() throws Exception {
    int dialled = 0;
    for (int host = 0; host < 250; host++) {
      dialled += permits(peer(), "198.51.100." + host, 22) ? 1 : 0;
    }
    assertThat(dialled).isEqualTo(DialPolicy.NEW_DESTINATIONS_PER_MINUTE);
  }

  @Test
  void successfulDialIsRefundedToTheDialBudget() throws Exception {
    PeerId peer = peer();
    for (int dial = 0; dial < 3 * DialPolicy.FAILURES_FREE; dial++) {
      assertThat(permits(peer, "198.51.100.7", 4001)).isTrue();
      policy.reached(peer, InetAddress.ofLiteral("198.51.100.7"));
    }
  }

  /** The resolved address counts, not the name. */
  @Test
  void nameThatStandsForThisMachineIsNotDialled() throws Exception {
    Multiaddr name = Multiaddr.parse("/dns4/rebind.example.com/tcp/8080");

    assertThat(policy.permits(Optional.of(peer()), name, InetAddress.ofLiteral("127.0.0.1")))
        .isFalse();
    assertThat(policy.permits(Optional.of(peer()), name, InetAddress.ofLiteral("198.51.100.7")))
        .isTrue();
  }

  @Test
  void addressOfTheOwnerIsAlwaysDialled() throws Exception {
    PeerId peer = peer();
    store.addTrusted(peer, List.of(address("127.0.0.1", 4001)), LIFE);

    for (int dial = 0; dial < 100; dial++) {
      assertThat(permits(peer, "127.0.0.1", 4001)).isTrue();
    }
    assertThat(permits(peer, "127.0.0.1", 4002)).isFalse();
  }

  private boolean permits(PeerId peer, String ip, int port) throws Exception {
    return policy.permits(Optional.of(peer), address(ip, port), InetAddress.ofLiteral(ip));
  }

  private static PeerId peer() {
    return KeyPair.generate(new SecureRandom()).peerId();
  }

  private static Multiaddr address(String ip, int port) {
    return Multiaddr.ofTcp(InetAddress.ofLiteral(ip), port);
  }
}
