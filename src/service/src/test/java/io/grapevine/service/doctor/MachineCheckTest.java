package io.grapevine.service.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.monitoring.Finding.Severity;
import io.grapevine.coordination.store.JobStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MachineCheckTest {
  @Test
  void machineOutsideItsWorkingHoursGetsOnlyANote(@TempDir Path data) {
    List<Finding> found =
        new MachineCheck(
                () -> JobStore.Health.FINE,
                data,
                () -> Optional.of("this machine accepts jobs only during 22:00-07:00"),
                Map::of)
            .examine();

    assertThat(found)
        .filteredOn(finding -> finding.message().contains("22:00-07:00"))
        .singleElement()
        .satisfies(
            finding -> {
              assertThat(finding.severity()).isEqualTo(Severity.NOTE);
              assertThat(finding.advice()).contains("grapevine.worker.hours");
            });
  }
}
