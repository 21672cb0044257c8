package io.grapevine.run.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CgroupTest {
  @TempDir private Path mount;

  @ParameterizedTest
  @CsvSource({
    "system.slice/grapevine.service/peer, true",
    "user.slice/user@1000.service/app.slice/grapevine.service/peer, true",
    "system.slice/grapevine.service, false",
    "user.slice/user@1000.service/init.scope, false",
    "user.slice/user@1000.service/app.slice/terminal.scope, false"
  })
  void cgroupIsDelegatedOnlyAboveTheSubgroupOfAService(String own, boolean isDelegated)
      throws IOException {
    Path parent = Files.createDirectories(mount.resolve(own)).resolve("..").normalize();
    Files.createFile(parent.resolve("cgroup.subtree_control"));

    assertThat(Cgroup.delegated(mount, "1:cpu:/\n0::/" + own + "\n"))
        .isEqualTo(Optional.of(parent).filter(_ -> isDelegated));
  }

  @Test
  void limitsAndEventsUseTheFilesOfTheKernel() throws IOException {
    Cgroup cgroup = new Cgroup(mount.resolve("run"));

    cgroup.add(4711, 1 << 20);

    assertThat(mount.resolve("run/memory.max")).hasContent("1048576");
    assertThat(mount.resolve("run/pids.max")).hasContent("8192");
    Files.writeString(mount.resolve("run/memory.events"), "oom 1\noom_kill 0\n");
    assertThat(cgroup.hasRunOutOfMemory()).isFalse();
    Files.writeString(mount.resolve("run/memory.events"), "oom 1\noom_kill 2\n");
    assertThat(cgroup.hasRunOutOfMemory()).isTrue();
  }

  @Test
  void realCgroupKillsItsProcessesAndIsRemoved() throws Exception {
    Optional<Path> hierarchy =
        Stream.of("/sys/fs/cgroup", "/sys/fs/cgroup/unified")
            .map(Path::of)
            .filter(path -> Files.isWritable(path.resolve("cgroup.subtree_control")))
            .findFirst();
    assumeTrue(hierarchy.isPresent(), "this user cannot create a cgroup of version 2");
    Path service =
        Files.createDirectory(
            hierarchy.orElseThrow().resolve("grapevine-test-" + UUID.randomUUID()));
    Cgroup cgroup = new Cgroup(service.resolve("run"));
    Process process = new ProcessBuilder("sleep", "999").start();
    try {
      cgroup.add((int) process.pid(), 0);
      assumeTrue(Files.exists(cgroup.directory().resolve("cgroup.kill")), "needs Linux 5.14");

      cgroup.kill();

      assertThat(process.onExit()).succeedsWithin(Duration.ofMinutes(1));
    } finally {
      process.destroyForcibly().waitFor();
      await()
          .until(
              () -> {
                cgroup.remove();
                return service.toFile().delete();
              });
    }
  }
}
