package io.grapevine.run.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.run.FakeRuns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that the real commands of the peer must refuse. */
@Isolated("changes the class path of the process")
@Timeout(120)
class InvocationTest {
  private FakeRuns peer;

  @BeforeEach
  void start(@TempDir Path home) throws IOException {
    peer = new FakeRuns(home);
    Files.createFile(peer.folder().resolve("private.txt"));
  }

  @AfterEach
  void stop() throws IOException {
    peer.close();
  }

  @Test
  void honestClientIsServed() throws IOException {
    assertThat(call("run --dry-run").out()).contains("private.txt");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "run true",
        "run --dry-run",
        "shell",
        "retry",
        "fetch",
        "undo 1",
        "clean",
        "--upload"
      })
  void clientThatSeesAnotherDirectoryIsRefused(String line) throws IOException {
    String own = Invocation.inodeOf(peer.folder());

    for (String inode : List.of("1" + own, own + "1", Invocation.inodeOf(peer.data), "")) {
      assertThatIsRefused(call(line, "inode=" + inode), "as happens in a container");
    }
    assertThatIsRefused(
        call(line, "inode=" + own, "bookmark=1 0 0 0", "directory=" + peer.data),
        "as happens in a container");
  }

  @Test
  void clientWithAReadOnlyViewIsRefused() throws IOException {
    List<String> fields = RawClient.fields(peer.folder(), "run", "touch", "new");
    fields.remove("trait=MAY_WRITE");

    assertThatIsRefused(RawClient.call(peer.data, fields), "as happens in a container");
  }

  /** The empty path would be the peer's own directory. */
  @Test
  void clientWhoseDirectoryWasDeletedIsRefused() throws IOException {
    String inode = Invocation.inodeOf(Path.of("").toAbsolutePath());

    assertThatIsRefused(call("run --dry-run", "directory=", "inode=" + inode), "was deleted");
  }

  @Test
  void variableThatOnlyThePeerHasIsNotSet() throws IOException {
    assertThat(System.getenv("PATH")).isNotNull();

    assertThatIsRefused(call("run --env PATH true"), "PATH is not set here");
  }

  @Test
  void clientOfAnotherBuildIsToldToRestartThePeer() throws IOException {
    String classes = System.getProperty("java.class.path");
    System.setProperty(
        "java.class.path", Files.write(peer.data.resolve("peer.jar"), new byte[5]).toString());
    try {
      assertThatIsRefused(
          call("run true", "build=6", "field-of-that-build=1", "trait=NEW"),
          "another build than this command. To restart it with this one, run: grapevine start");
      assertThat(call("jobs", "build=5").exitCode()).isZero();
      assertThat(call("jobs", "build=6", "bookmark=0 0 0 0").exitCode())
          .as("a command that is under way")
          .isZero();
    } finally {
      System.setProperty("java.class.path", classes);
    }
  }

  private void assertThatIsRefused(RawClient.Ended ended, String reason) {
    assertThat(ended.errors()).contains(reason);
    assertThat(ended.exitCode()).isPositive();
    assertThat(ended.out()).isEmpty();
    assertThat(peer.store.all()).isEmpty();
    assertThat(peer.service.requests()).isEmpty();
  }

  private RawClient.Ended call(String line, String... more) throws IOException {
    List<String> fields = RawClient.fields(peer.folder(), line.split(" "));
    fields.addAll(List.of(more));
    return RawClient.call(peer.data, fields);
  }
}
