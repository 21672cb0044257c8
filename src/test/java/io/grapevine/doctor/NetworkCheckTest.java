package io.grapevine.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.Finding;
import io.grapevine.coordination.Finding.Severity;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.job.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.FakeCoordinationService;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class NetworkCheckTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final PeerId ATTIC = PeerId.ofPublicKey(new byte[] {1, 2, 3});

  private final FakeCoordinationService service = new FakeCoordinationService();
  private boolean isRemoved;

  NetworkCheckTest() {
    service.know(
        new KnownPeer(
            new Announcement(ATTIC, "attic", new TreeSet<>(), null, "1", List.of()), NOW, false));
    service.names().heard(ATTIC, "attic");
  }

  @Test
  void peerAtAnAddressOfItsContainerNetworkIsNamedWithTheSettingThatHelps() {
    List<Finding> found =
        examine(
            Map.of(),
            () -> {
              throw new IOException("/ip4/172.17.0.2/tcp/4001 does not answer");
            });

    assertThat(found)
        .filteredOn(finding -> finding.subject().equals("peer attic"))
        .singleElement()
        .satisfies(
            finding -> {
              assertThat(finding.severity()).isEqualTo(Severity.WARNING);
              assertThat(finding.message()).contains("attic", "/ip4/172.17.0.2/tcp/4001");
              assertThat(finding.advice())
                  .contains(
                      "172.17.0.2 is an address of a container", "grapevine.network.announce");
            });
  }

  @Test
  void clockThatIsBehindTheOthersIsFound() {
    assertThat(examine(Map.of(), () -> "Sun, 01 Mar 2026 12:03:00 GMT"))
        .filteredOn(finding -> finding.subject().equals("clock"))
        .singleElement()
        .satisfies(
            finding -> {
              assertThat(finding.severity()).isEqualTo(Severity.WARNING);
              assertThat(finding.message()).contains("180 s behind");
            });
    assertThat(examine(Map.of(), () -> "Sun, 01 Mar 2026 12:00:01 GMT"))
        .filteredOn(finding -> finding.subject().equals("clock"))
        .singleElement()
        .satisfies(finding -> assertThat(finding.severity()).isEqualTo(Severity.OK));
  }

  @Test
  void bootstrapAddressWithoutAPeerIsAnError() {
    assertThat(examine(Map.of("/ip4/10.0.0.5/tcp/4001", "it does not answer"), () -> ""))
        .first()
        .satisfies(
            finding -> {
              assertThat(finding.severity()).isEqualTo(Severity.ERROR);
              assertThat(finding.message()).contains("/ip4/10.0.0.5/tcp/4001");
              assertThat(finding.advice()).contains("grapevine.network.bootstrap");
            });
  }

  @Test
  void removedMachineIsToldSo() {
    isRemoved = true;

    assertThat(examine(Map.of("/ip4/10.0.0.5/tcp/4001", "it refuses"), () -> ""))
        .extracting(Finding::message)
        .containsExactly("This machine was removed from its network.");
  }

  /** The date that the other peer sends. */
  private interface Date {
    String read() throws IOException;
  }

  private List<Finding> examine(Map<String, String> unreached, Date date) {
    return new NetworkCheck(service, new OnePeer(date), () -> unreached, () -> isRemoved, () -> NOW)
        .get();
  }

  private record OnePeer(Date date) implements PeerHttp {
    @Override
    public Response call(
        PeerId peer, String method, String target, Map<String, String> headers, Duration limit)
        throws IOException {
      return new Response(
          404, Map.of("Date", date.read()), InputStream.nullInputStream(), () -> {});
    }

    @Override
    public void serve(Path socket, String contextPath) {}
  }
}
