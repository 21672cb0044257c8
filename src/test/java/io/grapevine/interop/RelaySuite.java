package io.grapevine.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.host.ConnectionPath;
import io.grapevine.libp2p.host.Relaying;
import io.grapevine.libp2p.multiformats.Multiaddr;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Circuit relay v2, with the foreign peer as the relay, as the dialer, and as the one dialled. */
abstract class RelaySuite extends InteropSuite {
  private static final int BODY = 8 << 20;

  RelaySuite(PeerKind kind) {
    super(kind);
  }

  @Test
  void theirRelayCarriesLargeBodiesBetweenOurPeers() throws IOException {
    Pair pair = meetThrough(foreign(Map.of("relay", "service")));

    assertThat(pair.dialer.upload(pair.dialled.id(), OwnPeer.SINK, BODY, LIMIT))
        .isEqualTo(Bodies.expected(BODY));
    assertThat(pair.dialer.download(pair.dialled.id(), BODY, Duration.ZERO, LIMIT))
        .isEqualTo(Bodies.expected(BODY));
  }

  @Test
  void theirLimitedRelayConnectsOurPeers() throws IOException {
    Pair pair = meetThrough(foreign(Map.of("relay", "limited")));

    assertThat(pair.dialled.echo(pair.dialer.id(), "back")).isEqualTo("back");
  }

  @Test
  void ourRelayCarriesLargeBodiesToAndFromTheirClients() throws IOException {
    OwnPeer relay = closing(OwnPeer.start(Relaying.CLIENT_AND_RELAY));
    PeerProcess client = foreign(Map.of("relay", "client"));
    client.command("reserve", Map.of("address", relay.address()));
    String behind = relay.address() + "/p2p-circuit/p2p/";

    OwnPeer dialer = behind(Multiaddr.parse(relay.address()));
    dialer.host().connect(Multiaddr.parse(behind + client.id()), LIMIT);
    assertThat(dialer.upload(client.id(), OwnPeer.SINK, BODY, LIMIT))
        .isEqualTo(Bodies.expected(BODY));

    OwnPeer dialled = behind(Multiaddr.parse(relay.address()));
    // A foreign peer waits after a failed dial, so one of ours finds out when the reservation is
    // made.
    await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> dialer.echo(dialled.id(), "?").equals("?"));
    client.command("dial", Map.of("address", behind + dialled.id()));
    Map<String, Object> upload = Map.of("protocol", OwnPeer.SINK, "bytes", BODY);
    assertThat(client.command("upload", dialled.id(), upload).path("answer").asString())
        .isEqualTo(Bodies.expected(BODY));
    assertThat(dialled.host().connections())
        .anyMatch(one -> one.peer().equals(client.id()) && one.path() == ConnectionPath.RELAYED);
  }

  private record Pair(OwnPeer dialer, OwnPeer dialled) {}

  private Pair meetThrough(PeerProcess relay) throws IOException {
    Pair pair = new Pair(behind(relay.address()), behind(relay.address()));
    await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> pair.dialer.echo(pair.dialled.id(), "hello").equals("hello"));
    return pair;
  }

  /** It announces no address that could be dialled, and so dials no loopback address of another. */
  private OwnPeer behind(Multiaddr relay) throws IOException {
    OwnPeer own = closing(OwnPeer.start(Relaying.CLIENT));
    own.host().connect(relay, LIMIT);
    return own;
  }
}
