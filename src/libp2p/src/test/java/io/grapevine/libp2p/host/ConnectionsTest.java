package io.grapevine.libp2p.host;

import static io.grapevine.libp2p.host.Hosts.ECHO;
import static io.grapevine.libp2p.host.Hosts.SOON;
import static io.grapevine.libp2p.host.Hosts.impatient;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.libp2p.host.DialException.Reason;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.testing.TcpRelay;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class ConnectionsTest {
  private static final Duration MOMENT = Duration.ofMillis(300);

  private final Hosts hosts = new Hosts();

  @AfterEach
  void closeHosts() {
    hosts.close();
  }

  @Test
  void hostSurvivesTwoHundredSimultaneousDials() throws Exception {
    Host a = hosts.start(builder -> builder.config(impatient(ResourceLimits.DEFAULT)));
    Host b = hosts.start(builder -> builder.config(impatient(ResourceLimits.DEFAULT)));
    for (int round = 0; round < 200; round++) {
      atOnce(
          List.of(
              () -> {
                Hosts.connect(a, b);
                return Hosts.echo(a, b, new byte[] {1});
              },
              () -> {
                Hosts.connect(b, a);
                return Hosts.echo(b, a, new byte[] {2});
              }));
      if (round < 199) {
        a.disconnect(b.peerId());
        b.disconnect(a.peerId());
        await()
            .pollInterval(Duration.ofMillis(1))
            .until(() -> a.connections().isEmpty() && b.connections().isEmpty());
      }
    }

    await().until(() -> a.connections().size() == 1 && b.connections().size() == 1);
    assertThat(a.connections().getFirst().outbound())
        .as("both ends kept the same connection")
        .isNotEqualTo(b.connections().getFirst().outbound());
    assertThat(Hosts.echo(a, b, "still".getBytes(UTF_8))).asString().isEqualTo("still");
    assertThat(Hosts.echo(b, a, "here".getBytes(UTF_8))).asString().isEqualTo("here");
  }

  @Test
  void hostKeepsTheConnectionThatTheSmallerPeerDialed() throws Exception {
    Host a = hosts.start(builder -> builder.config(impatient(ResourceLimits.DEFAULT)));
    Host b = hosts.start(builder -> builder.config(impatient(ResourceLimits.DEFAULT)));
    a.connect(b.addresses().getFirst(), SOON);
    b.connect(a.addresses().getFirst(), SOON);
    // The dialler has its connection a moment before the other end has.
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> a.connections().size() == 2 && b.connections().size() == 2);
    await().until(() -> a.connections().size() == 1 && b.connections().size() == 1);

    boolean smaller = a.peerId().compareTo(b.peerId()) < 0;
    assertThat(a.connections()).extracting(ConnectionSnapshot::outbound).containsExactly(smaller);
    assertThat(b.connections()).extracting(ConnectionSnapshot::outbound).containsExactly(!smaller);
  }

  @Test
  void hostReplacesAStaleConnectionWhenThePeerReconnectsFromAnotherNetwork() throws Exception {
    List<KeyPair> keys =
        Stream.generate(() -> KeyPair.generate(new SecureRandom()))
            .limit(2)
            .sorted(Comparator.comparing(KeyPair::peerId))
            .toList();
    HostConfig usual = impatient(ResourceLimits.DEFAULT);
    HostConfig.Times times = Records.with(usual.times(), Map.of("identify", MOMENT));
    HostConfig config = Records.with(usual, Map.of("times", times));
    // It prefers its old connection, which the smaller of the two peers has dialled.
    Host host = hosts.start(builder -> builder.keyPair(keys.getFirst()).config(config));
    Host laptop = hosts.start(builder -> builder.keyPair(keys.getLast()));
    try (TcpRelay network = new TcpRelay(Duration.ZERO)) {
      network.connectTo(laptop.addresses().getFirst().tcpPort().orElseThrow());
      host.connect(Multiaddr.ofTcp(InetAddress.getLoopbackAddress(), network.port()), SOON);
      await().until(() -> laptop.isConnected(host.peerId()));
      network.cut();
      laptop.disconnect(host.peerId());
      await().until(() -> !laptop.isConnected(host.peerId()));
      assertThat(host.connections()).as("the host has not noticed that").hasSize(1);

      Hosts.connect(laptop, host);
      await()
          .until(() -> host.connections().size() == 1 && !host.connections().getFirst().outbound());
      assertThat(Hosts.echo(host, laptop, new byte[] {7})).containsExactly(7);
      assertThat(laptop.connections()).hasSize(1);
    }
  }

  @Test
  void hostAnnouncesPeersNotConnections() throws Exception {
    Host a = hosts.start();
    Host b = hosts.start();
    AtomicInteger connected = new AtomicInteger();
    AtomicInteger identified = new AtomicInteger();
    AtomicInteger disconnected = new AtomicInteger();
    a.addListener(
        new PeerListener() {
          @Override
          public void peerConnected(PeerId peer) {
            connected.incrementAndGet();
          }

          @Override
          public void peerIdentified(PeerId peer, Set<String> protocols) {
            assertThat(connected).hasPositiveValue();
            identified.incrementAndGet();
          }

          @Override
          public void peerDisconnected(PeerId peer) {
            disconnected.incrementAndGet();
          }
        });
    for (int i = 0; i < 3; i++) {
      a.connect(b.addresses().getFirst(), SOON);
    }
    assertThat(a.connections()).hasSize(3);
    await().untilAtomic(identified, org.hamcrest.Matchers.is(1));
    b.close();
    await().untilAtomic(disconnected, org.hamcrest.Matchers.is(1));

    assertThat(connected).hasValue(1);
    assertThat(identified).hasValue(1);
  }

  @Test
  void concurrentDialsOfAPeerAreShared() throws Exception {
    Host a = hosts.start();
    Host b = hosts.start();
    List<Callable<byte[]>> callers = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      callers.add(
          () -> {
            Hosts.connect(a, b);
            return new byte[0];
          });
    }
    atOnce(callers);

    assertThat(a.resources().outboundConnections()).isOne();
  }

  @Test
  void dialAtAnOldAddressDoesNotFailACallerThatHasANewOne() throws Exception {
    Host a = hosts.start();
    Host b = hosts.start();
    try (ServerSocket old = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      old.setSoTimeout((int) SOON.toMillis());
      List<Multiaddr> before = List.of(Multiaddr.ofTcp(old.getInetAddress(), old.getLocalPort()));
      Thread.ofVirtual().start(connecting(a, b, before));
      FutureTask<Void> caller = connecting(a, b, b.addresses());
      try (Socket _ = old.accept()) {
        Thread waiting = Thread.ofVirtual().start(caller);
        await().until(() -> waiting.getState() == Thread.State.TIMED_WAITING || caller.isDone());
      }

      caller.get();
    }
    assertThat(a.connectedPeers()).containsExactly(b.peerId());
  }

  private static FutureTask<Void> connecting(Host from, Host to, List<Multiaddr> addresses) {
    return new FutureTask<>(
        () -> {
          from.connect(to.peerId(), addresses, SOON);
          return null;
        });
  }

  @Test
  void otherPeerThanTheDialledOneIsRefused() throws IOException {
    Host a = hosts.start();
    Host b = hosts.start();
    Host c = hosts.start();

    assertFails(Reason.IDENTITY_MISMATCH, () -> a.connect(c.peerId(), b.addresses(), SOON));
    assertThat(a.connectedPeers()).isEmpty();
  }

  @Test
  void hostFindsThePeerBehindOneGoodAddressAmongBadOnes() throws IOException {
    Host a = hosts.start();
    Host b = hosts.start();
    Host other = hosts.start();
    List<Multiaddr> addresses = new ArrayList<>(other.addresses());
    addresses.add(closedPort());
    addresses.addAll(b.addresses());

    a.connect(b.peerId(), addresses, SOON);
    assertThat(a.connectedPeers()).containsExactly(b.peerId());
  }

  @Test
  void hostSaysWhyADialFails() throws IOException {
    Host a = hosts.start();
    Host b = hosts.start();

    assertFails(Reason.NO_ADDRESS, () -> a.connect(b.peerId(), List.of(), SOON));
    assertFails(Reason.REFUSED, () -> a.connect(closedPort(), SOON));
    assertFails(Reason.SELF, () -> a.connect(a.addresses().getFirst(), SOON));
    Hosts.connect(a, b);
    assertFails(Reason.PROTOCOL_UNSUPPORTED, () -> a.open(b.peerId(), List.of("/no/such/1"), SOON));
    a.close();
    assertFails(Reason.CLOSED, () -> a.open(b.peerId(), List.of(ECHO), SOON));
  }

  @Test
  void hostTimesOutWhereNoPeerAnswers() throws IOException {
    Host a = hosts.start();
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      Multiaddr address = Multiaddr.ofTcp(silent.getInetAddress(), silent.getLocalPort());

      assertFails(Reason.TIMEOUT, () -> a.connect(address, Duration.ofMillis(200)));
    }
  }

  @Test
  void connectionsAboveTheLimitAreRefusedAndCounted() throws Exception {
    CountingObserver observer = new CountingObserver();
    ResourceLimits two =
        Hosts.limits(new ResourceLimits.Connections(2, 2, 2, 2, 2, 16, 16, 16, 16));
    Host server = hosts.start(builder -> builder.observer(observer).config(impatient(two)));
    for (int i = 0; i < 4; i++) {
      Host client = hosts.start();
      try {
        Hosts.connect(client, server);
      } catch (DialException e) {
        assertThat(e.reason()).isEqualTo(Reason.UPGRADE_FAILED);
      }
    }

    await().until(() -> observer.refusals(HostRefusal.CONNECTION_LIMIT) == 2);
    assertThat(server.connections()).hasSize(2);
  }

  @Test
  void hostStaysReachableWhileStrangersHoldHandshakesOpen() throws Exception {
    CountingObserver observer = new CountingObserver();
    ResourceLimits limits =
        Hosts.limits(new ResourceLimits.Connections(100, 100, 100, 4, 100, 16, 16, 16, 16));
    Host server =
        hosts.start(builder -> builder.observer(observer).config(impatient(limits, MOMENT)));
    InetAddress ip = server.addresses().getFirst().ip().orElseThrow();
    int port = server.addresses().getFirst().tcpPort().orElseThrow();
    List<Socket> silent = new ArrayList<>();
    try {
      for (int i = 0; i < 1000; i++) {
        Socket socket = new Socket(ip, port);
        socket.getOutputStream().write(19);
        silent.add(socket);
      }
      await().until(() -> observer.refusals(HostRefusal.HALF_OPEN_PER_SOURCE_LIMIT) >= 100);
      await().until(() -> observer.refusals(HostRefusal.HANDSHAKE_FAILED) >= 8);

      Host client = hosts.start();
      // The client finishes its handshake first, so the server's short deadline may still end it.
      await()
          .ignoreExceptions()
          .untilAsserted(
              () -> {
                Hosts.connect(client, server);
                assertThat(Hosts.echo(client, server, new byte[] {7})).containsExactly(7);
              });
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }

  @Test
  void hostAbortsAHandshakeThatArrivesOneByteAtATime() throws Exception {
    CountingObserver observer = new CountingObserver();
    Host server =
        hosts.start(
            builder ->
                builder.observer(observer).config(impatient(ResourceLimits.DEFAULT, MOMENT)));
    InetAddress ip = server.addresses().getFirst().ip().orElseThrow();
    int port = server.addresses().getFirst().tcpPort().orElseThrow();
    try (Socket socket = new Socket(ip, port)) {
      // The header, and behind it a proposal of nearly 1024 bytes that takes its time.
      byte[] bytes = ("\u0013/multistream/1.0.0\n\u007f\u0007" + "x".repeat(1000)).getBytes(UTF_8);
      bytes[20] = (byte) 0xff;
      AtomicInteger sent = new AtomicInteger();
      await()
          .pollInterval(Duration.ofMillis(10))
          .ignoreExceptions()
          .until(
              () -> {
                // Checked first, since writing fails once the server has closed the connection.
                boolean cutOff = observer.refusals(HostRefusal.HANDSHAKE_FAILED) == 1;
                if (!cutOff) {
                  socket.getOutputStream().write(bytes[sent.getAndIncrement()]);
                }
                return cutOff;
              });
      assertThat(sent).hasValueLessThan(bytes.length - 1);
    }
  }

  /** Something that fails. */
  @FunctionalInterface
  private interface Dial {
    void run() throws IOException;
  }

  private static void assertFails(Reason reason, Dial dial) {
    assertThatExceptionOfType(DialException.class)
        .isThrownBy(dial::run)
        .satisfies(e -> assertThat(e.reason()).isEqualTo(reason));
  }

  /** An address at which no peer listens. */
  private static Multiaddr closedPort() throws IOException {
    try (ServerSocket once = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return Multiaddr.ofTcp(once.getInetAddress(), once.getLocalPort());
    }
  }

  private static void atOnce(List<Callable<byte[]>> actions) throws Exception {
    CountDownLatch start = new CountDownLatch(1);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<byte[]>> results = new ArrayList<>();
      for (Callable<byte[]> action : actions) {
        results.add(
            threads.submit(
                () -> {
                  start.await();
                  return action.call();
                }));
      }
      start.countDown();
      for (Future<byte[]> result : results) {
        assertThat(result.get()).isNotNull();
      }
    }
  }
}
