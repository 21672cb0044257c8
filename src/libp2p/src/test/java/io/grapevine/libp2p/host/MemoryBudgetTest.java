package io.grapevine.libp2p.host;

import static io.grapevine.libp2p.host.Hosts.SOON;
import static io.grapevine.libp2p.host.Hosts.impatient;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.libp2p.resources.ByteAccount;
import io.grapevine.libp2p.resources.ResourceLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One budget of bytes for all connections of a host. */
@Timeout(60)
class MemoryBudgetTest {
  private static final String STALL = "/test/stall/1";
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;
  private static final int GREEDY = 4;

  private final Hosts hosts = new Hosts();
  private final CountDownLatch over = new CountDownLatch(1);

  @AfterEach
  void close() {
    over.countDown();
    hosts.close();
  }

  @Test
  void greedyPeersStayWithinTheBudgetAndHonestOnesAreServed() throws Exception {
    CountingObserver counts = new CountingObserver();
    ResourceLimits tight =
        Records.with(
            ResourceLimits.DEFAULT,
            Map.of("memory", new ResourceLimits.Memory(2 * MIB, 2 * MIB, MIB)));
    Host server = hosts.start(builder -> builder.observer(counts).config(impatient(tight)));
    server.register(new ProtocolBinding(STALL, 1000, this::stall));
    List<Stream> open = new ArrayList<>();
    for (int i = 0; i < GREEDY; i++) {
      Host greedy = hosts.start();
      Hosts.connect(greedy, server);
      for (int stream = 0; stream < 12; stream++) {
        flood(greedy, server, open);
      }
    }

    await().until(() -> counts.refusals(HostRefusal.BUFFER_LIMIT) > 0);
    assertThat(HostProbe.bufferedBytes(server))
        .isLessThanOrEqualTo(2 * MIB + GREEDY * ByteAccount.STEP_BYTES);
    assertThat(server.resources().bufferedBytes()).isBetween(MIB / 2L, 2L * MIB);
    Host honest = hosts.start();
    Hosts.connect(honest, server);
    byte[] request = new byte[100_000];
    for (int i = 0; i < 20; i++) {
      assertThat(Hosts.echo(honest, server, request)).isEqualTo(request);
    }
    open.forEach(Stream::reset);
    await().untilAsserted(() -> assertThat(server.resources().bufferedBytes()).isZero());
  }

  @Test
  void largestStreamOfTheGreediestPeerIsResetWhenTheBudgetIsNearlyUsedUp() throws Exception {
    var memory = new ResourceLimits.Memory(512 * KIB, 512 * KIB, MIB);
    ResourceLimits tight = Records.with(ResourceLimits.DEFAULT, Map.of("memory", memory));
    HostConfig config = Records.with(HostConfig.DEFAULT, Map.of("limits", tight));
    Host server = hosts.start(builder -> builder.config(config));
    server.register(
        new ProtocolBinding(
            STALL,
            1000,
            stream -> {
              stream.output().write(0);
              stream.output().flush();
              stall(stream);
            }));
    // Each peer takes just under half of what is left, which is within its fair share.
    sendFromNewPeer(server, 16 * KIB, 224 * KIB);
    await().until(() -> server.resources().bufferedBytes() == 240 * KIB);
    sendFromNewPeer(server, 128 * KIB);
    await().until(() -> server.resources().bufferedBytes() == 368 * KIB);
    sendFromNewPeer(server, 64 * KIB);
    await().until(() -> server.resources().bufferedBytes() == 432 * KIB);

    // This takes the usage above seven eighths of the budget.
    sendFromNewPeer(server, 32 * KIB);

    await().until(() -> server.resources().bufferedBytes() == (16 + 128 + 64 + 32) * KIB);
  }

  @Test
  void streamToAPeerThatHoldsAllItsMemoryFailsInTimeAndLeavesNothing() throws Exception {
    ResourceLimits tight =
        Records.with(
            ResourceLimits.DEFAULT, Map.of("memory", new ResourceLimits.Memory(MIB, MIB, MIB)));
    // An Identify push of the new protocol would be another stream that waits for memory.
    HostConfig.Times withoutPushes =
        Records.with(impatient(tight).times(), Map.of("pushDelay", Duration.ofHours(1)));
    HostConfig config = Records.with(impatient(tight), Map.of("times", withoutPushes));
    Host server = hosts.start(builder -> builder.config(config));
    server.register(new ProtocolBinding(STALL, 1000, this::stall));
    Host greedy =
        hosts.start(
            builder ->
                builder.config(Records.with(HostConfig.DEFAULT, Map.of("times", withoutPushes))));
    Hosts.connect(greedy, server);
    await().until(() -> server.peerStore().protocols(greedy.peerId()).contains(Hosts.ECHO));
    await().until(() -> greedy.peerStore().protocols(server.peerId()).contains(STALL));
    // Identify's streams end a moment later, which they could not once the memory is used up.
    await().until(() -> server.resources().outboundStreams() == 0);
    await().until(() -> server.resources().inboundStreams() == 0);
    // Half of all, and a little more that is not counted yet. A window has room for the protocol
    // too.
    List<Integer> sizes = List.of(MIB / 4 - 1_000, MIB / 4 - 1_000, 7_000);
    List<Stream> open = new ArrayList<>();
    while (open.size() < sizes.size()) {
      Stream stream = greedy.open(server.peerId(), List.of(STALL), SOON);
      stream.output().flush();
      open.add(stream);
    }
    await().until(() -> server.resources().inboundStreams() == sizes.size());
    for (int i = 0; i < sizes.size(); i++) {
      open.get(i).output().write(new byte[sizes.get(i)]);
      open.get(i).output().flush();
    }
    await().until(() -> HostProbe.bufferedBytes(server) == MIB / 2 + 5_000);

    assertThatThrownBy(
            () -> server.open(greedy.peerId(), List.of(Hosts.ECHO), Duration.ofMillis(100)))
        .isInstanceOf(IOException.class);
    await().until(() -> server.resources().outboundStreams() == 0);
  }

  /** Opens one stream for each size, and sends that many bytes, which the server never reads. */
  private void sendFromNewPeer(Host server, int... sizes) throws Exception {
    Host peer = hosts.start();
    Hosts.connect(peer, server);
    for (int size : sizes) {
      Stream stream = peer.open(server.peerId(), List.of(STALL), SOON);
      stream.output().flush();
      // Wait for the handler, because negotiating the protocol needs memory too.
      assertThat(stream.input().read()).isZero();
      stream.output().write(new byte[size]);
      stream.output().flush();
    }
  }

  private void flood(Host from, Host to, List<Stream> open) {
    try {
      Stream stream = from.open(to.peerId(), List.of(STALL), SOON);
      open.add(stream);
      stream.writeTimeout(Duration.ofMillis(50));
      byte[] chunk = new byte[64 * 1024];
      while (true) {
        stream.output().write(chunk);
        stream.output().flush();
      }
    } catch (IOException expected) {
      // The window is full, or the stream was reset.
      assertThat(expected).isNotNull();
    }
  }

  private void stall(Stream stream) throws IOException {
    try {
      if (over.await(60, TimeUnit.SECONDS)) {
        stream.reset();
      }
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }
}
