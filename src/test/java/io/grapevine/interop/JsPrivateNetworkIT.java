package io.grapevine.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.host.HostProbe;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** js-libp2p as a member of a private network. */
class JsPrivateNetworkIT extends InteropSuite {
  private final PreSharedKey key = PreSharedKey.generate(new SecureRandom());

  JsPrivateNetworkIT() {
    super(PeerKind.JS);
  }

  @Test
  void membersDialEachOther() throws IOException {
    PeerProcess foreign = member(key);
    OwnPeer dialling = closing(OwnPeer.start(networkOf(key)));
    weDial(dialling, foreign);
    assertThat(HostProbe.ping(dialling.host(), foreign.id(), LIMIT)).isPositive();

    OwnPeer listening = closing(OwnPeer.start(networkOf(key)));
    theyDial(foreign, listening);
    assertThat(HostProbe.ping(listening.host(), foreign.id(), LIMIT)).isPositive();
  }

  @Test
  void strangerIsKeptOutOnBothSides() throws IOException {
    PeerProcess foreign = member(key);
    PrivateNetwork other = networkOf(PreSharedKey.generate(new SecureRandom()));
    OwnPeer stranger = closing(OwnPeer.start(other));

    assertThatThrownBy(() -> stranger.host().connect(foreign.address(), LIMIT))
        .isInstanceOfSatisfying(
            DialException.class,
            // With the wrong key, our first byte may announce a text for which js-libp2p waits.
            refused ->
                assertThat(refused.reason())
                    .isIn(DialException.Reason.FOREIGN_NETWORK, DialException.Reason.TIMEOUT));
    assertThatThrownBy(() -> foreign.command("dial", Map.of("address", stranger.address())))
        .isInstanceOf(AssertionError.class);
    assertThat(stranger.host().connectedPeers()).isEmpty();
  }

  private PeerProcess member(PreSharedKey network) throws IOException {
    return foreign(Map.of("networkKey", network.toFileText()));
  }

  private static PrivateNetwork networkOf(PreSharedKey key) {
    return () -> List.of(key);
  }
}
