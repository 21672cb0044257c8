package io.grapevine.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.grapevine.testing.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(OS.LINUX)
class ProcessSessionTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({
    "--enable-native-access=ALL-UNNAMED, 1",
    "--illegal-native-access=warn, 2",
    "--illegal-native-access=deny, 2"
  })
  @Tag("slow")
  void commandNeedsOneProcessWithNativeAccessAndAlsoWorksWithout(String option, int processes) {
    String classPath = System.getProperty("java.class.path");

    assertThat(
            Programs.run(folder, Programs.java(option, "-cp", classPath, Worker.class.getName())))
        .isEqualTo("processes: %s, exit code: 0, log: late\n", processes);
  }

  @Test
  void closedLogEndsAReadAlthoughAProcessKeepsItOpen() throws Exception {
    ProcessSession processes = ProcessSession.start(new ProcessBuilder("cat"));
    var read = new FutureTask<>(processes.log()::read);
    Thread.ofPlatform().start(read);

    processes.closeLog();

    await().until(read::isDone);
    processes.stop();
  }

  @Test
  void commandThatCannotStartLeavesNoFileDescriptorOpen() throws IOException {
    long before = openFiles();
    for (int i = 0; i < 200; i++) {
      var command = new ProcessBuilder("true").redirectInput(new File("/absent"));
      assertThatIOException().isThrownBy(() -> ProcessSession.start(command));
    }

    // Other tests in this JVM open files too.
    assertThat(openFiles()).isLessThan(before + 200);
  }

  private static long openFiles() throws IOException {
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
      return descriptors.count();
    }
  }

  /** Runs a command whose background process logs after the first process has exited. */
  static final class Worker {
    private Worker() {}

    public static void main(String[] arguments) throws Exception {
      String script = "cat; (until [ -e resume ]; do sleep 0.01; done; echo late >&2) &";
      ProcessSession processes = ProcessSession.start(new ProcessBuilder("sh", "-c", script));
      long children = ProcessHandle.current().children().count();
      int exitCode = processes.waitFor(_ -> new File("resume").mkdir());
      System.out.printf(
          "processes: %s, exit code: %s, log: %s",
          children, exitCode, processes.log().readAllAsString());
    }
  }
}
