package io.grapevine.run.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.job.JobOptions;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each step reads the file anew, as after a restart. */
class LendersTest {
  private static final PeerId SELF = Peers.numbered(1);
  private static final PeerId BOX = Peers.numbered(2);
  private static final PeerId NAS = Peers.numbered(3);
  private static final PeerId LATE = Peers.numbered(4);

  @TempDir private Path folder;

  @Test
  void firstDayBeginsWithTheFirstLenderAndIsNotProlonged() throws IOException {
    assertThat(atHour(0).workers(SELF, List.of())).isEmpty();
    assertThat(atHour(100).workers(SELF, List.of(BOX))).isEmpty();
    assertThat(atHour(123).workers(SELF, List.of(NAS))).isEmpty();

    assertThat(atHour(124).workers(SELF, List.of(LATE))).containsOnly(SELF, BOX, NAS);
  }

  @Test
  void decisionOfTheOwnerEndsTheFirstDay() throws IOException {
    atHour(0).workers(SELF, List.of(BOX));

    atHour(0).set(BOX, false);
    assertThat(atHour(0).workers(SELF, List.of(BOX))).containsOnly(SELF);

    atHour(0).set(NAS, true);
    assertThat(atHour(0).workers(SELF, List.of(BOX))).containsOnly(SELF, NAS);
  }

  @Test
  void crowdOfLendersFitsIntoAJob() throws IOException {
    atHour(0).workers(SELF, IntStream.range(10, 110).mapToObj(Peers::numbered).toList());

    atHour(24).set(BOX, true);
    assertThat(atHour(24).workers(SELF, List.of()))
        .hasSize(JobOptions.WORKERS_MAX)
        .contains(SELF, BOX);
  }

  @Test
  void damagedFileIsNoNewFirstDay() throws IOException {
    Files.writeString(folder.resolve("lenders"), "");

    assertThatIOException().isThrownBy(() -> atHour(0)).withMessageContaining("damaged");
  }

  private Lenders atHour(int hour) throws IOException {
    Instant now = Instant.parse("2030-01-01T00:00:00Z").plus(Duration.ofHours(hour));
    return new Lenders(folder.resolve("lenders"), InstantSource.fixed(now));
  }
}
