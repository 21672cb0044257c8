package io.grapevine.starter.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.selection.Attributes;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NvidiaGpusTest {
  @Test
  void attributesCountTheGpusAndNameEachModelOnce() {
    assertThat(NvidiaGpus.attributes("NVIDIA L4\r\nNVIDIA L4\r\nTesla T4\r\n"))
        .isEqualTo(Map.of("gpus", "3", "gpu-model", "NVIDIA L4,Tesla T4"));
  }

  @Test
  void emptyReportGivesNoAttributes() {
    assertThat(NvidiaGpus.attributes("\n")).isEmpty();
  }

  @Test
  void oddReportGivesValidAttributes() {
    Attributes valid = Attributes.of(NvidiaGpus.attributes("x".repeat(999) + "\n\u0007\n"));

    assertThat(valid.find("gpus")).contains("1");
  }
}
