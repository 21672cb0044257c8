package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

class NetworkHealthIndicatorTest {
  private Instant now = Instant.EPOCH;
  private List<PeerId> mesh = List.of();

  @Test
  void peerStaysReadyWhenItLosesItsLastNeighbour() {
    NetworkHealthIndicator indicator = indicator(true);
    mesh = List.of(Peers.numbered(1));
    assertThat(indicator.health().getDetails())
        .containsEntry("topicsWithMesh", 1L)
        .doesNotContainKey("advice");

    mesh = List.of();
    Health health = indicator.health();

    assertThat(health.getStatus()).isEqualTo(Status.UP);
    assertThat(String.valueOf(health.getDetails().get("advice"))).contains("doctor");
  }

  @Test
  void startingPeerWaitsForANeighbourOnlyForAMoment() {
    NetworkHealthIndicator indicator = indicator(true);
    assertThat(indicator.health().getStatus()).isEqualTo(Status.OUT_OF_SERVICE);

    now = now.plus(NetworkHealthIndicator.JOIN_LIMIT);

    assertThat(indicator.health().getStatus()).isEqualTo(Status.UP);
  }

  @Test
  void peerWithoutBootstrapAddressesIsReadyAtOnce() {
    assertThat(indicator(false).health().getStatus()).isEqualTo(Status.UP);
  }

  private NetworkHealthIndicator indicator(boolean hasBootstrap) {
    return new NetworkHealthIndicator(
        () ->
            new NetworkSnapshot(
                Peers.SELF,
                List.of(),
                List.of(),
                List.of(new NetworkSnapshot.Topic("/grapevine/1/outcomes", mesh, mesh)),
                Map.of()),
        hasBootstrap,
        () -> now);
  }
}
