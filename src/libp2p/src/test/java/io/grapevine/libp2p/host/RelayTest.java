package io.grapevine.libp2p.host;

import static io.grapevine.libp2p.host.Hosts.SOON;
import static io.grapevine.libp2p.host.Hosts.connect;
import static io.grapevine.libp2p.host.Hosts.echo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.libp2p.resources.NetworkRange;
import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.libp2p.wire.HopMessage;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Hosts that do not listen stand for those behind NAT. Real NATs are in src/test/system/nat. */
@Timeout(120)
class RelayTest {
  private static final byte[] HELLO = {1, 2, 3};
  private static final Duration LONG = Duration.ofSeconds(40);

  @AutoClose private final Hosts hosts = new Hosts();
  private final List<PreSharedKey> keys = List.of(PreSharedKey.generate(new SecureRandom()));

  @Test
  void circuitCarriesLargeBodiesBetweenPeersThatCannotDialEachOther() throws Exception {
    Host relay = relay();
    Host alice = hidden(relay);
    Host bob = hidden(relay);
    byte[] body = new byte[9 << 20];
    new Random(1).nextBytes(body);
    bob.register(
        new ProtocolBinding(
            "/test/whole/1", 1, stream -> stream.output().write(stream.input().readAllBytes())));

    meet(alice, bob);

    try (Stream stream = alice.open(bob.peerId(), List.of("/test/whole/1"), SOON)) {
      stream.output().write(body);
      stream.closeWrite();
      assertThat(Arrays.mismatch(stream.input().readAllBytes(), body)).isEqualTo(-1);
    }
    assertThat(reach(alice, bob).relay()).contains(relay.peerId());
    assertThat(reach(bob, alice).kind()).isEqualTo(Reachability.Kind.RELAYED);
    assertThat(reach(alice, relay).kind()).isEqualTo(Reachability.Kind.DIRECT);
  }

  @Test
  void peersFailOverToAnotherRelayAndReportWhenNoRelayCanReachThePeer() throws Exception {
    Host first = relay();
    Host second = relay();
    Host alice = hidden(first);
    Host bob = hidden(first, second);
    meet(alice, bob);
    connect(alice, second);

    first.close();
    await().atMost(LONG).until(() -> !alice.isConnected(bob.peerId()));
    meet(alice, bob);
    assertThat(reach(alice, bob).relay()).contains(second.peerId());

    await().atMost(LONG).until(() -> alice.peerStore().peers().contains(bob.peerId()));
    bob.close();
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              assertThatThrownBy(() -> echo(alice, bob, HELLO))
                  .hasMessageContaining("no relay can reach it");
              assertThat(reach(alice, bob).kind()).isEqualTo(Reachability.Kind.UNREACHABLE);
            });
  }

  @Test
  void directConnectionReplacesTheRelayedOneWithoutBreakingItsOpenStreams() throws Exception {
    Host relay = relay();
    Host alice = start(Relaying.CLIENT, builder -> builder);
    Host bob = start(Relaying.CLIENT, builder -> builder);
    connect(bob, relay);
    connect(alice, relay);
    // Identify tells each the address of the other.
    await()
        .atMost(LONG)
        .ignoreExceptions()
        .untilAsserted(() -> alice.connect(bob.peerId(), List.of(), SOON));

    try (Stream early = alice.open(bob.peerId(), List.of(Hosts.ECHO), SOON)) {
      early.output().write(HELLO);
      early.output().flush();
      await()
          .atMost(LONG)
          .until(
              () ->
                  alice.links().stream()
                      .anyMatch(link -> link.peer().equals(bob.peerId()) && !link.isRelayed()));
      await()
          .atMost(LONG)
          .until(
              () ->
                  alice.links().stream()
                      .filter(PeerLink::isRelayed)
                      .allMatch(PeerLink::isDraining));
      early.closeWrite();
      assertThat(early.input().readAllBytes()).isEqualTo(HELLO);
    }
    await().atMost(LONG).until(() -> bob.links().stream().noneMatch(PeerLink::isRelayed));
    assertThat(reach(alice, bob).kind()).isEqualTo(Reachability.Kind.DIRECT);
  }

  @Test
  void circuitAddressLeadsToARelayThatIsNotConnected() throws Exception {
    Host relay = relay();
    Host bob = hidden(relay);
    Host alice = hidden();
    Multiaddr address =
        relay
            .addresses()
            .getFirst()
            .circuit(relay.peerId().toMultihash())
            .withPeer(bob.peerId().toMultihash());

    await()
        .atMost(LONG)
        .ignoreExceptions()
        .until(() -> alice.connect(address, SOON).equals(bob.peerId()));

    assertThat(echo(alice, bob, HELLO)).isEqualTo(HELLO);
  }

  @Test
  void peerBehindARelayStillRefusesANonMember() throws Exception {
    Host relay = relay();
    Host mallory = hidden(relay);
    Host alice = hidden(relay);
    PrivateNetwork withoutMallory =
        new PrivateNetwork() {
          @Override
          public List<PreSharedKey> keys() {
            return keys;
          }

          @Override
          public boolean admits(PeerId peer, PreSharedKey key) {
            return !peer.equals(mallory.peerId());
          }
        };
    Host bob = start(Relaying.CLIENT, builder -> builder, withoutMallory);
    connect(bob, relay);
    meet(alice, bob);

    assertThatThrownBy(() -> echo(mallory, bob, HELLO)).isInstanceOf(IOException.class);
  }

  @Test
  void hostWithDeniedNetworksDoesNotOfferTheRelayProtocols() throws Exception {
    List<NetworkRange> denied = List.of(NetworkRange.of("10.0.0.0/8"));
    Host strict = start(Relaying.CLIENT_AND_RELAY, builder -> builder.deniedNetworks(denied));
    Host other = hidden(strict);

    await().atMost(LONG).until(() -> !other.peerStore().protocols(strict.peerId()).isEmpty());

    assertThat(other.peerStore().protocols(strict.peerId()))
        .doesNotContain(RelayMessage.STOP_ID, RelayMessage.HOP_ID);
  }

  @Test
  void relayRefusesWithoutAReservationAndBeyondItsLimitsUntilACircuitEnds() throws Exception {
    Host relay = relay();
    Host mallory = hidden(relay);
    Host bob = start(Relaying.NONE, builder -> builder);
    bob.register(
        new ProtocolBinding(
            RelayMessage.STOP_ID,
            100,
            stream -> {
              RelayMessage.write(stream, RelayMessage.answer(stream, RelayMessage.Status.OK));
              stream.input().readAllBytes();
            }));
    connect(bob, relay);
    HopMessage toBob = RelayMessage.hopConnect(bob.peerId());
    assertThatThrownBy(() -> ask(mallory, relay, toBob)).hasMessageContaining("not connected");
    assertThatThrownBy(() -> ask(mallory, relay, RelayMessage.hop(RelayMessage.HOP_CONNECT)))
        .hasMessageContaining("could not parse");

    ask(bob, relay, RelayMessage.hop(RelayMessage.HOP_RESERVE)).close();
    List<Stream> circuits = new ArrayList<>();
    for (int i = 0; i < RelayService.CIRCUITS_PER_PAIR; i++) {
      circuits.add(ask(mallory, relay, toBob));
    }
    assertThatThrownBy(() -> ask(mallory, relay, toBob)).hasMessageContaining("too many circuits");
    ask(hidden(relay), relay, toBob).close();

    circuits.getFirst().reset();
    await().atMost(LONG).ignoreExceptions().untilAsserted(() -> ask(mallory, relay, toBob).close());
  }

  private static Stream ask(Host from, Host relay, HopMessage request) throws IOException {
    Stream stream = from.open(relay.peerId(), List.of(RelayMessage.HOP_ID), SOON);
    RelayMessage.request(stream, request, Deadline.after(SOON));
    return stream;
  }

  /** Reservations are made in the background. */
  private static void meet(Host from, Host to) {
    await()
        .atMost(LONG)
        .ignoreExceptions()
        .until(() -> Arrays.equals(echo(from, to, HELLO), HELLO));
  }

  private static Reachability reach(Host from, Host to) {
    return Objects.requireNonNull(from.reachability().get(to.peerId()));
  }

  private Host relay() throws IOException {
    return start(Relaying.CLIENT_AND_RELAY, builder -> builder);
  }

  private Host hidden(Host... relays) throws IOException {
    Host host =
        start(Relaying.CLIENT, _ -> Host.builder().keyPair(KeyPair.generate(new SecureRandom())));
    for (Host relay : relays) {
      connect(host, relay);
    }
    return host;
  }

  private Host start(Relaying part, UnaryOperator<HostBuilder> change) throws IOException {
    return start(part, change, () -> keys);
  }

  private Host start(Relaying part, UnaryOperator<HostBuilder> change, PrivateNetwork network)
      throws IOException {
    HostConfig config = Hosts.impatient(ResourceLimits.DEFAULT);
    HostConfig patient =
        Records.with(
            config, Map.of("times", Records.with(config.times(), Map.of("surplusLimit", LONG))));
    return hosts.start(
        builder -> change.apply(builder).config(patient).network(network).relaying(part));
  }
}
