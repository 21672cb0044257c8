package io.grapevine.service.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.FileUsage;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.monitoring.Finding.Severity;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FilesCheckTest {
  @Test
  void resultsGetAWarningOnlyAboveFourFifthsOfTheirLimit() {
    assertThat(examine(80, 0, Optional.empty())).isEmpty();
    assertFinding(
        examine(81, 0, Optional.empty()),
        Severity.WARNING,
        "81 MB",
        "100 MB",
        "grapevine.storage.max-results-size");
  }

  @Test
  void protectedJobsNearTheirLimitAnnounceTheRefusal() {
    var usage = new FileUsage(0, 90 << 20, 100 << 20, 90 << 20, 0.9, 0, 0, Optional.empty());

    assertFinding(
        new FilesCheck(() -> usage).examine(),
        Severity.WARNING,
        "90 %",
        "cannot submit",
        "kept-at-least");
  }

  @Test
  void lostFilesAreCountedWithoutDisposableOnes() {
    assertFinding(examine(0, 3, Optional.empty()), Severity.NOTE, "deleted 3 files");
  }

  @Test
  void markOfABackupThatHoldsFilesIsNamed() {
    Path mark = Path.of("data", "backup");

    assertFinding(examine(0, 0, Optional.of(mark)), Severity.WARNING, mark.toString());
  }

  private static List<Finding> examine(long resultMegabytes, long lost, Optional<Path> mark) {
    return new FilesCheck(
            () -> new FileUsage(1 << 30, resultMegabytes << 20, 100 << 20, 0, 0, lost, 7, mark))
        .examine();
  }

  private static void assertFinding(List<Finding> found, Severity severity, String... texts) {
    assertThat(found)
        .singleElement()
        .returns(severity, Finding::severity)
        .asString()
        .contains(texts);
  }
}
