package io.grapevine.libp2p.host;

import static io.grapevine.libp2p.host.Hosts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.resources.NetworkRange;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HostAccessTest {
  private final Hosts hosts = new Hosts();
  private final CountingObserver observer = new CountingObserver();

  @AfterEach
  void close() {
    hosts.close();
  }

  @Test
  void hostKeepsADeniedNetworkOutInBothDirections() throws Exception {
    Host guarded = guarded(loopback());
    Host other = hosts.start();
    assertThatExceptionOfType(DialException.class)
        .isThrownBy(() -> Hosts.connect(guarded, other))
        .satisfies(e -> assertThat(e.reason()).isEqualTo(DialException.Reason.LIMIT));
    assertThatExceptionOfType(DialException.class).isThrownBy(() -> Hosts.connect(other, guarded));
    await().until(() -> observer.refusals(HostRefusal.GATED) == 1);
    assertThat(guarded.connections()).isEmpty();
    assertThat(guarded.resources().handshakes()).isZero();
  }

  @Test
  void hostJudgesANameByItsAddresses() throws Exception {
    Host guarded = guarded(loopback());
    Host other = hosts.start();
    int port = other.addresses().getFirst().tcpPort().orElseThrow();
    Multiaddr name = Multiaddr.parse("/dns4/localhost/tcp/" + port);
    assertThatExceptionOfType(DialException.class)
        .isThrownBy(() -> guarded.connect(name, SOON))
        .withMessageContaining("denied");
  }

  private Host guarded(List<NetworkRange> denied) throws IOException {
    return hosts.start(builder -> builder.observer(observer).deniedNetworks(denied));
  }

  private static List<NetworkRange> loopback() throws IOException {
    return List.of(NetworkRange.parse("127.0.0.0/8"), NetworkRange.parse("::1"));
  }
}
