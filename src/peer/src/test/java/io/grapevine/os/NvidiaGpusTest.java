package io.grapevine.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisabledOnOs(OS.WINDOWS)
class NvidiaGpusTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "          | 0 L4/1 L4/2 T4",
        "''        | ''",
        "-1        | ''",
        "2, 0      | 2 T4/0 L4",
        "1,1       | 1 L4",
        "0,7,1     | 0 L4",
        "GPU-c     | GPU-c T4",
        "MIG-1,all | MIG-1 L4"
      })
  void variableOfCudaNarrowsTheGpus(@Nullable String visible, String expected) throws IOException {
    String program = program("printf 'WARNING: old\\nGPU-a1, L4\\nGPU-b2, L4\\r\\nGPU-c3, T4\\n'");

    NvidiaGpus found = NvidiaGpus.find(program, visible, PATIENCE);

    assertThat(
            String.join(
                "/", found.devices().stream().map(it -> it.id() + " " + it.model()).toList()))
        .isEqualTo(expected);
    assertThat(found.problem()).isNull();
  }

  @Test
  void failureOfTheDriverIsAProblem() throws IOException {
    assertThat(NvidiaGpus.find(program("echo version mismatch; exit 18"), null, PATIENCE).problem())
        .contains("nvidia-smi", "version mismatch", "18");
  }

  @Test
  void driverThatHangsIsAProblem() throws IOException {
    assertThat(NvidiaGpus.find(program("exec cat"), null, Duration.ofMillis(1)).problem())
        .contains("did not finish");
  }

  @Test
  void machineWithoutTheProgramHasNoGpusAndNoProblem() {
    assertThat(NvidiaGpus.find(folder.resolve("missing").toString(), "0", PATIENCE))
        .isEqualTo(new NvidiaGpus(List.of(), null));
  }

  private String program(String script) throws IOException {
    Path file = Files.writeString(folder.resolve("nvidia-smi"), "#!/bin/sh\n" + script);
    assertThat(file.toFile().setExecutable(true)).isTrue();
    return file.toString();
  }
}
