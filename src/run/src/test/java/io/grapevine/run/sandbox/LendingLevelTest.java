package io.grapevine.run.sandbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The level as a part of the owner's consent, on a machine whose sandboxes come and go. */
class LendingLevelTest {
  private static final PeerId LAPTOP = PeerId.ofPublicKey(new byte[] {1});
  private static final PeerId COLLEAGUE = PeerId.ofPublicKey(new byte[] {2});
  private static final Lending.Terms ONE = new Lending.Terms(List.of(LAPTOP), List.of());
  private static final Lending.Terms BOTH =
      new Lending.Terms(List.of(LAPTOP, COLLEAGUE), List.of());

  private final Set<SandboxLevel> working = EnumSet.allOf(SandboxLevel.class);
  @TempDir private Path data;

  @BeforeEach
  void needLinux() {
    assumeTrue(Linux.IS_HERE, "needs Linux");
  }

  @Test
  void lendingTakesTheBestLevelAndNamesTheCommandForABetterOne() throws IOException {
    working.remove(SandboxLevel.ISOLATED);
    Lending lending = start();

    lending.set(ONE);

    assertThat(lending.level()).contains(SandboxLevel.RESTRICTED);
    assertThat(lending.sandbox().advice()).endsWith("install bubblewrap");
    working.add(SandboxLevel.ISOLATED);
    assertThat(lending.sandbox().advice()).contains("lend again");
    lending.set(ONE);
    assertThat(lending.level()).contains(SandboxLevel.ISOLATED);
  }

  @Test
  void machineWithoutSandboxIsLentOnlyWhenItsOwnerNamesThat() throws IOException {
    working.retainAll(Set.of(SandboxLevel.NONE));
    Lending lending = start();

    assertThat(lending.set(ONE)).get().asString().contains("No sandbox works", "--no-sandbox");
    assertThat(lending.examine().getFirst().advice()).contains("--no-sandbox");
    assertThat(lending.isLentTo(LAPTOP)).isFalse();

    lending.set(new Lending.Terms(List.of(LAPTOP), List.of(), true));

    assertThat(start().level()).contains(SandboxLevel.NONE);
    assertThat(lending.sandbox().summary()).contains("administrator");
  }

  @Test
  void furtherMachineDoesNotInheritTheLevelNone() throws IOException {
    Lending lending = start();
    lending.set(new Lending.Terms(List.of(LAPTOP), List.of(), true));

    assertThat(lending.extend(List.of(COLLEAGUE), false)).isPresent();
    assertThat(lending.isLentTo(COLLEAGUE)).isFalse();

    lending.set(BOTH);

    assertThat(lending.level()).contains(SandboxLevel.ISOLATED);
  }

  @Test
  void levelThatStopsWorkingNeverBecomesAWeakerOne() throws IOException {
    start().set(BOTH);
    working.remove(SandboxLevel.ISOLATED);

    Lending lending = start();

    assertThat(lending.level()).isEmpty();
    assertThat(lending.examine().getFirst().severity()).isEqualTo(Finding.Severity.ERROR);
    assertThat(lending.set(ONE)).as("taking one back").isEmpty();
    assertThat(lending.set(BOTH)).get().asString().contains("isolated has stopped working");
    assertThat(lending.level()).isEmpty();
    working.add(SandboxLevel.ISOLATED);
    lending.retrySandbox();
    assertThat(lending.level()).contains(SandboxLevel.ISOLATED);
  }

  @Test
  void lendingEndsEvenIfItsFileCannotBeDeleted() throws IOException {
    Lending lending = start();
    lending.set(ONE);
    Files.delete(data.resolve("lending.json"));
    Files.createDirectories(data.resolve("lending.json/in the way"));

    assertThat(lending.set(Lending.Terms.NONE)).get().asString().contains("until the peer stops");

    assertThat(lending.isLentTo(LAPTOP)).isFalse();
  }

  /** Permissions do not bind root, for whom this passes in any case. */
  @Test
  void lendingEndsForGoodWhileACommandLocksTheDirectory() throws Exception {
    Lending lending = start();
    lending.set(ONE);
    Set<PosixFilePermission> locked = PosixFilePermissions.fromString("r-x------");
    Files.setPosixFilePermissions(data, locked);
    Thread command =
        Thread.ofPlatform()
            .start(
                () -> {
                  while (lending.isLentTo(LAPTOP)) {
                    boolean _ = data.toFile().setWritable(false);
                  }
                });

    assertThat(lending.set(Lending.Terms.NONE)).isEmpty();

    command.join();
    assertThat(start().isLentTo(LAPTOP)).isFalse();
  }

  private Lending start() throws IOException {
    SandboxLevels levels =
        new SandboxLevels(
            Runner.LINUX,
            level -> working.contains(level) ? Optional.empty() : Optional.of("it is closed"),
            () -> Optional.of("install bubblewrap"));
    return new Lending(data.resolve("lending.json"), false, levels, Optional::empty);
  }
}
