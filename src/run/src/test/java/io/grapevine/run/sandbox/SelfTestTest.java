package io.grapevine.run.sandbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.system.InstalledPrograms;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Tag("nightly")
@Timeout(300)
class SelfTestTest {
  @Test
  void selfTestPassesOnThisMachine() {
    assertPassed(SelfTest.ofThisMachine());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void selfTestPassesWithTheRunnerOfMacOs() {
    Optional<String> fault = new SandboxProbe(Runner.POSIX, Path.of("/")).fault(SandboxLevel.NONE);
    assumeTrue(fault.filter(it -> it.contains("glibc")).isEmpty(), "the C library is too old");
    assumeTrue(InstalledPrograms.find("ps").isPresent(), "this machine has no ps");

    assertPassed(new SelfTest(Runner.POSIX, SandboxLevel.NONE).run());
  }

  private static void assertPassed(List<Finding> findings) {
    assertThat(findings)
        .isNotEmpty()
        .filteredOn(it -> it.severity() != Finding.Severity.OK)
        .filteredOn(it -> it.severity() != Finding.Severity.NOTE)
        .isEmpty();
  }
}
