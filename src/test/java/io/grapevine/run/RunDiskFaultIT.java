package io.grapevine.run;

import static io.grapevine.disk.DiskFaults.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.GrapevineApplication;
import io.grapevine.disk.DiskFaults;
import io.grapevine.disk.DiskFaults.Check;
import io.grapevine.disk.DiskFaults.Trial;
import io.grapevine.disk.Fault;
import io.grapevine.disk.Machine;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.Lendings;
import io.grapevine.starter.Peer;
import io.grapevine.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.support.GenericApplicationContext;

/**
 * {@code grapevine run} as a process, with the user's project and home on the requester's faulty
 * disk. The worker's journal and blocks are on its faulty disk; the directories of its commands are
 * not, since that file system has no named pipes.
 */
@Tag("nightly")
class RunDiskFaultIT implements DiskFaults.Workload {
  private static final String SCRIPT =
      "cat in/a in/b >changed; mkdir -p out/deep; cp in/a out/deep/new; echo done";

  @TempDir private static Path scratch;
  private static DiskFaults faults;

  private final List<Process> commands = new CopyOnWriteArrayList<>();
  private final List<Path> projects = new ArrayList<>();

  private record Ended(int exitCode, String out, String errors) {}

  @BeforeAll
  static void start() throws Exception {
    faults = new DiskFaults(scratch, RunDiskFaultIT::lendAsNormalUser);
    Lending lending = faults.worker().bean(Lending.class);
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    lending.set(
        new Lending.Terms(List.of(faults.requester().bean(Peer.class).peerId()), List.of()));
    faults.requester().bean(Consent.class).trust(faults.worker().bean(Peer.class).peerId());
  }

  private static void lendAsNormalUser(Machine machine, GenericApplicationContext beans) {
    try {
      Path runs = machine.data().resolve("runs");
      if (!Files.exists(runs, LinkOption.NOFOLLOW_LINKS)) {
        Files.createSymbolicLink(runs, Files.createDirectories(scratch.resolve("runs-" + machine)));
      }
      Lending lending = Lendings.ofNormalUser(machine.data().resolve("lending.json"));
      beans.registerBean("testLending", Lending.class, () -> lending, it -> it.setPrimary(true));
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    }
  }

  @AfterAll
  static void stop() throws IOException {
    if (faults != null) {

      faults.close();
    }
  }

  @Test
  void runBringsAllItsFilesOrNamesTheDisk() throws Exception {
    faults.tryOut(8, this);
  }

  /** The user's own files are on the disk before the run. */
  @Override
  public void prepare() throws IOException {
    Path project = Files.createDirectories(home().resolve(UUID.randomUUID().toString()));
    Files.createDirectory(project.resolve("in"));
    Files.writeString(project.resolve("in/a"), input(project, "a"));
    Files.writeString(project.resolve("in/b"), input(project, "b"));
    Files.writeString(project.resolve("changed"), "old");
    faults.requester().disk().sync(project);
    projects.add(project);
  }

  private static String input(Path project, String name) {
    return (name + project.getFileName() + "\n").repeat(3000);
  }

  @Override
  public Check run(Trial trial) throws Exception {
    Path project = projects.getLast();
    String changed = input(project, "a") + input(project, "b");
    Ended first = grapevine(project, "run", "--", "sh", "-c", SCRIPT);
    if (first.exitCode() == 0) {
      // The output of a lost attempt may have been shown already.
      boolean hasRestarted = first.errors().contains("starts again");
      assertThat(first.out()).as(first.errors()).matches(hasRestarted ? "(done\n)+" : "done\n");
    } else {
      assertThat(trial.fault()).as("%s", first).isNotEqualTo(Fault.SLOW);
      if (trial.fault() != Fault.POWER_LOSS) {
        assertThat(first.errors()).containsIgnoringCase("disk");
      }
      trial.awaitEnd();
      assertThat(Files.readString(project.resolve("changed")))
          .as("never half")
          .isIn("old", changed);
      // The user fetches the run if it was accepted, and else runs the command again.
      List<Ended> further = new ArrayList<>(List.of(first, grapevine(project, "fetch")));
      if (!Files.exists(project.resolve("out/deep/new")) || further.getLast().exitCode() != 0) {
        further.add(grapevine(project, "run", "--", "sh", "-c", SCRIPT));
      }
      assertThat(further.getLast().exitCode()).as("%s", further).isZero();
    }
    return () -> {
      assertThat(project.resolve("changed")).hasContent(changed);
      assertThat(project.resolve("out/deep/new")).hasContent(input(project, "a"));
      await("the end of all runs")
          .atMost(PATIENCE)
          .until(
              () ->
                  faults.requester().bean(Peer.class).coordination().snapshot().activeJobs() == 0);
    };
  }

  @Override
  public void kill(Machine machine) {
    if (machine == faults.requester()) {
      commands.forEach(Process::destroyForcibly);
    }
  }

  private static Path home() {
    return faults.requester().disk().root().resolve("home");
  }

  private Ended grapevine(Path project, String... words) throws Exception {
    List<String> command = Programs.java("-cp", System.getProperty("java.class.path"));
    command.add(GrapevineApplication.class.getName());
    command.addAll(List.of(words));
    Path out = Files.createTempFile(scratch, "out", "");
    Path errors = Files.createTempFile(scratch, "errors", "");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(project.toFile())
            .redirectOutput(out.toFile())
            .redirectError(errors.toFile());
    builder.environment().clear();
    builder.environment().put("HOME", home().toString());
    builder
        .environment()
        .put("GRAPEVINE_ACCESS_KEYFILE", faults.requester().data() + "/access.key");
    Process process = builder.start();
    commands.add(process);
    process.getOutputStream().close();
    boolean hasEnded = process.waitFor(PATIENCE);
    process.destroyForcibly();
    assertThat(hasEnded).as("the command ends: %s", Files.readString(errors)).isTrue();
    return new Ended(process.exitValue(), Files.readString(out), Files.readString(errors));
  }
}
