package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.membership.Rights;
import io.grapevine.network.membership.Membership;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;

/** Runs both sides of docs/examples/remote-worker in this process, without the dashboard. */
@Tag("slow")
@Isolated
@ExtendWith(OutputCaptureExtension.class)
class RemoteWorkerExampleTest {
  private static final Path EXAMPLE = Path.of("docs/examples/remote-worker/src/main");

  @TempDir private Path folder;

  @Test
  void invitedWorkerDoesTheJobThatHasWaitedForIt(CapturedOutput output) throws Exception {
    try (URLClassLoader example = compile();
        var studio = start(example, "studio", "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0")) {
      String line = studio.getBean(Membership.class).invite(Rights.parse(",render")).toLine();
      assertThat(output).contains("Waiting for job");

      try (var _ = start(example, "worker", "--grapevine.network.invitation=" + line)) {
        await()
            .atMost(Duration.ofMinutes(2))
            .until(() -> output.getOut().contains("Received Film"));
      }

      assertThat(output)
          .contains("Rendering Scene[title=sunrise, frameCount=240]")
          .contains("Received Film[fileName=sunrise.mp4, seconds=10]")
          .doesNotContain(line);
    }
  }

  private URLClassLoader compile() throws IOException {
    try (Stream<Path> sources = Files.list(EXAMPLE.resolve("java/com/example/studio"))) {
      String[] arguments =
          Stream.concat(
                  Stream.of("-proc:none", "-d", folder.toString()), sources.map(Path::toString))
              .toArray(String[]::new);
      ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
      assertThat(javac.run(System.out, System.err, arguments)).isZero();
    }
    return new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
  }

  private ConfigurableApplicationContext start(ClassLoader example, String profile, String setting)
      throws ClassNotFoundException {
    return new SpringApplicationBuilder(example.loadClass("com.example.studio.StudioApplication"))
        .resourceLoader(new DefaultResourceLoader(example))
        .profiles(profile)
        .run(
            "--spring.config.location=" + EXAMPLE.resolve("resources").toUri(),
            "--spring.main.web-application-type=none",
            "--grapevine.identity.key-file=" + folder.resolve(profile, "peer.key"),
            setting);
  }
}
