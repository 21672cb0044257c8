package io.grapevine.starter.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.selection.Attributes;
import io.grapevine.os.NvidiaGpus;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LocalMachineTest {
  @Test
  void hostNameIsSanitisedIntoAValidPeerName() {
    assertThat(LocalMachine.peerName("b\u00fcro.lan")).isEqualTo("b-ro.lan");
    assertThat(LocalMachine.peerName("x".repeat(80))).hasSize(63);
    assertThat(LocalMachine.peerName(" ")).isEqualTo("unnamed");
  }

  @Test
  void attributesCountTheGpusAndNameEachModelOnce() {
    assertThat(attributesOf("NVIDIA L4", "NVIDIA L4", "Tesla T4"))
        .isEqualTo(Map.of("gpus", "3", "gpu-model", "NVIDIA L4,Tesla T4"));
    assertThat(attributesOf()).isEmpty();
    assertThat(Attributes.of(attributesOf("x".repeat(999))).find("gpus")).contains("1");
  }

  private static Map<String, String> attributesOf(String... models) {
    var devices = Stream.of(models).map(it -> new NvidiaGpus.Device("0", it)).toList();
    return LocalMachine.gpuAttributes(new NvidiaGpus(devices, null));
  }
}
