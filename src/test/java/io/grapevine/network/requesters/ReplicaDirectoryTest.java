package io.grapevine.network.requesters;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.jobs.JournalConfig;
import io.grapevine.storage.jobs.SqlJobJournal;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReplicaDirectoryTest {
  private static final PeerId SELF = Peers.numbered(1);
  private static final PeerId OTHER = Peers.numbered(2);
  private static final PeerId THIRD = Peers.numbered(3);
  private static final Digest ANN = Digest.of("ann".getBytes(UTF_8));
  private static final Digest BOB = Digest.of("bob".getBytes(UTF_8));

  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
  private final SqlJobJournal journal =
      SqlJobJournal.open(
          database,
          SELF,
          new JournalConfig(Duration.ofDays(1), 1, 1, Duration.ofMinutes(1)),
          () -> now);
  private final ReplicaDirectory directory = open(SELF, ANN, BOB);

  @AfterEach
  void close() {
    journal.close();
    database.close();
  }

  @Test
  void peerIsAReplicaOnlyForTheKeysOfItsLatestHello() {
    directory.greeted(OTHER, proofsOfOther(), false);

    assertThat(directory.withAnyOf(List.of(ANN))).containsExactly(OTHER);
    assertThat(directory.withAnyOf(List.of(BOB))).isEmpty();

    directory.greeted(OTHER, List.of(), false);

    assertThat(directory.withAnyOf(List.of(ANN))).isEmpty();
  }

  @Test
  void proofsCannotBeReflectedOrPassedOn() {
    directory.greeted(THIRD, directory.proofsFor(THIRD), false);
    assertThat(directory.withAnyOf(List.of(ANN))).isEmpty();

    directory.greeted(THIRD, open(OTHER, ANN).proofsFor(THIRD), false);
    assertThat(directory.withAnyOf(List.of(ANN))).isEmpty();
  }

  @Test
  void replicaThatVanishesIsRememberedForADayAfterItsLastConnection() {
    directory.greeted(OTHER, proofsOfOther(), false);

    assertThat(replicasAfter(Duration.ofDays(3), true)).containsExactly(OTHER);
    assertThat(replicasAfter(Duration.ofHours(23), false)).containsExactly(OTHER);
    assertThat(replicasAfter(Duration.ofHours(2), false)).isEmpty();
  }

  @Test
  void replicaThatHasHandedOverIsRememberedForFiveMinutes() {
    directory.greeted(OTHER, proofsOfOther(), true);

    assertThat(replicasAfter(Duration.ofSeconds(1), true)).containsExactly(OTHER);
    assertThat(replicasAfter(Duration.ofMinutes(4), false)).containsExactly(OTHER);
    assertThat(replicasAfter(Duration.ofMinutes(2), false)).isEmpty();
  }

  @Test
  void removedMemberIsForgottenAtOnce() {
    directory.greeted(OTHER, proofsOfOther(), false);

    directory.maintain(_ -> false, _ -> false);

    assertThat(directory.withAnyOf(List.of(ANN))).isEmpty();
  }

  private List<ByteString> proofsOfOther() {
    return open(OTHER, ANN).proofsFor(SELF);
  }

  /** What this peer would know after a restart. */
  private List<PeerId> replicasAfter(Duration time, boolean isConnected) {
    now = now.plus(time);
    directory.maintain(_ -> isConnected, _ -> true);
    return open(SELF, ANN, BOB).withAnyOf(List.of(ANN));
  }

  private ReplicaDirectory open(PeerId peer, Digest... keys) {
    return new ReplicaDirectory(peer, List.of(keys), journal.handOvers(), () -> now);
  }
}
