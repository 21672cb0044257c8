package io.grapevine.cli.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.lang.ProcessBuilder.Redirect;
import java.lang.foreign.Linker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class QuitSignalTest {
  @TempDir private Path folder;

  /** Until the watch has begun, the JVM answers a signal with a thread dump and goes on. */
  @Test
  void quitSignalEndsTheProcess() throws Exception {
    assumeTrue(Linker.nativeLinker().defaultLookup().find("sysv_signal").isPresent());
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:+DisplayVMOutputToStderr",
                "-cp",
                System.getProperty("java.class.path"),
                Child.class.getName())
            .directory(folder.toFile())
            .redirectError(Redirect.DISCARD)
            .start();
    try {
      assertThat(child.inputReader().lines().anyMatch("up"::equals)).isTrue();

      await()
          .atMost(Duration.ofMinutes(2))
          .until(
              () -> {
                new ProcessBuilder("sh", "-c", "kill -QUIT " + child.pid()).start().waitFor();
                return child.waitFor(Duration.ofSeconds(1));
              });

      assertThat(child.exitValue()).isEqualTo(131);
    } finally {
      child.destroyForcibly();
    }
  }

  static final class Child {
    private Child() {}

    public static void main(String[] arguments) throws InterruptedException {
      QuitSignal.watch(() -> true);
      System.out.println("up");
      new CountDownLatch(1).await();
    }
  }
}
