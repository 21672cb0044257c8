package io.grapevine.rest.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Client;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.NoArchive;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientNamesTest {
  private static final PeerId NAS = Peers.numbered(1);

  private final PeerNames names = new PeerNames(Peers.SELF, "laptop", new NoArchive());

  ClientNamesTest() {
    names.heard(NAS, "nas", null);
    names.heard(Peers.numbered(2), "twin", null);
    names.heard(Peers.numbered(3), "twin", null);
    names.heard(Peers.numbered(4), "example.com", null);
  }

  @Test
  void machineBecomesItsPeerId() {
    assertThat(ClientNames.resolve("bob@nas", names)).isEqualTo(new Client("bob", NAS));
    assertThat(ClientNames.resolve("bob@" + NAS, names)).isEqualTo(new Client("bob", NAS));
    assertThat(ClientNames.resolve("ada@laptop", names)).isEqualTo(Client.local("ada"));
    assertThat(ClientNames.resolve("ada", names)).isEqualTo(Client.local("ada"));
  }

  @Test
  void machineWithTheNameOfADomainGetsNoSubject() {
    String subject = "oidc:ada@example.com";

    assertThat(ClientNames.resolve(subject, names)).isEqualTo(Client.local(subject));
    assertThat(ClientNames.resolve(subject + "@" + NAS, names)).isEqualTo(new Client(subject, NAS));
  }

  @ParameterizedTest
  @ValueSource(strings = {"bob@twin", "bob@nowhere", "bob@", "@nas", "", "a\nb"})
  void textThatNamesNoSingleClientIsRefused(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> ClientNames.resolve(text, names));
  }
}
