package io.grapevine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.Terminal;
import io.grapevine.coordination.machine.AddressFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts and stops a small stand-in for the peer, as a real process in the background. */
@Tag("nightly")
class PeerServiceTest {
  private final Path folder;
  private final PeerService service;

  static final class SmallPeer {
    public static void main(String[] arguments) throws Exception {
      Path data = Path.of("data");
      if (KeptSettings.read(Path.of("")).options().contains("--wrong.setting")) {
        System.out.println("APPLICATION FAILED TO START\n***\n\nDescription:\n\nIt is wrong.\n");
        return;
      }
      new PeerProcess(data).claim();
      HttpServer server =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      server.start();
      String url = "http://127.0.0.1:" + server.getAddress().getPort();
      try (var _ = AddressFile.publish(data.resolve("access.key"), url, null)) {
        new CountDownLatch(1).await();
      }
    }
  }

  PeerServiceTest(@TempDir Path folder) {
    this.folder = folder;
    Terminal terminal = new FakeTerminal(folder).in(folder);
    // It is available, and then refuses.
    Programs refusing =
        words -> new Programs.Result(words.contains("show-environment"), "HOME=" + folder);
    service =
        new PeerService(
            terminal,
            folder,
            io.grapevine.testing.Programs.java(
                "-cp", System.getProperty("java.class.path"), SmallPeer.class.getName()),
            launch ->
                List.of(
                    new Systemd(launch, terminal, refusing),
                    new BackgroundProcess(launch, terminal)));
  }

  @AfterEach
  void stop() throws IOException {
    service.stop();
  }

  @Test
  void peerRunsAsAProcessIfTheManagerRefusesAndKeepsOnlySettingsThatWork() throws IOException {
    assertThat(service.start(List.of("--grapevine.name=box")))
        .contains("until this machine", "\n@reboot cd ");
    assertThat(service.peer().isRunning()).isTrue();
    assertThat(service.manager()).contains("process");
    assertThat(folder.resolve(".config/systemd/user")).isEmptyDirectory();

    assertThatThrownBy(() -> service.start(List.of("--wrong.setting")))
        .hasMessageStartingWith("The peer did not start. It is wrong.");
    assertThat(service.processId()).isEmpty();
    assertThat(service.stop()).isFalse();
    assertThat(KeptSettings.read(folder).options()).containsExactly("--grapevine.name=box");
  }

  @Test
  void idOfAPeerThatHasEndedIsNeverSignalled() throws IOException {
    Files.writeString(Files.createDirectory(folder.resolve("data")).resolve("process"), "1");

    assertThat(service.processId()).isEmpty();
  }
}
