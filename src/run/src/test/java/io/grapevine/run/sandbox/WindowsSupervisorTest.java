package io.grapevine.run.sandbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.run.supervisor.JobObject;
import io.grapevine.run.supervisor.Runner;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Starts real processes, on Windows or under Wine. */
@EnabledOnOs(OS.WINDOWS)
@Tag("slow")
@Timeout(300)
class WindowsSupervisorTest {
  @Test
  void supervisorPassesTheSelfTest() {
    assertThat(new SelfTest(Runner.WINDOWS, SandboxLevel.NONE).run())
        .allMatch(finding -> finding.severity() == Finding.Severity.OK);
  }

  @Test
  void argumentOfABatchFileDoesNotBecomeACommand() throws IOException {
    try (TrialCommand trial = new TrialCommand(Runner.WINDOWS, SandboxLevel.NONE)) {
      Files.writeString(trial.project().resolve("go.cmd"), "@echo [%1]\r\n");

      trial.start(List.of("./go", "a&echo b"), false, Optional.empty());

      assertThat(trial.awaitEnd()).hasValue(0);
      assertThat(trial.supervisor.stdout()).hasContent("[\"a&echo b\"]");
    }
  }

  @Test
  void missingProgramIsAFailureOfTheCommand() throws IOException {
    try (TrialCommand trial = new TrialCommand(Runner.WINDOWS, SandboxLevel.NONE)) {
      trial.start(List.of("./missing"), false, Optional.empty());

      assertThat(trial.awaitEnd()).hasValue(127);
      assertThat(trial.supervisor.firstError()).isEqualTo("grapevine: ./missing: not found");
    }
  }

  @Test
  void memoryOfTheCommandIsMeasured() throws IOException {
    try (TrialCommand trial = new TrialCommand(Runner.WINDOWS, SandboxLevel.NONE)) {
      trial.start(List.of("ping", "-n", "600", "127.0.0.1"), false, Optional.empty());

      assertThat(TrialCommand.await(() -> trial.supervisor.usesMoreThan(4096))).isTrue();
      assertThat(trial.supervisor.usesMoreThan(1L << 30)).isFalse();
    }
  }

  @Test
  void jobWithALimitForMemoryCanBeCreated() throws IOException {
    try (JobObject job = new JobObject(100 << 20)) {
      assertThat(job.hasMetMemoryLimit()).isFalse();
    }
  }
}
