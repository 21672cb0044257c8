package io.grapevine.run.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Strangers and broken clients at the socket. */
@Timeout(120)
class CommandServerTest {
  private static final int FLOOD_BYTES = 32 << 20;

  @TempDir private Path top;
  private final List<String> served = new CopyOnWriteArrayList<>();

  private int serve(Session session) throws IOException {
    String word = session.invocation().arguments().getFirst();
    served.add(word);
    session.terminal().out().print(word.equals("flood") ? "x".repeat(FLOOD_BYTES) : word);
    served.add(word + " is written");
    return 7;
  }

  /** A long path has no room for a Unix socket, so the peer listens on loopback. */
  private Path data(boolean isLoopback) {
    return top.resolve(isLoopback ? "d".repeat(110) : "d");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientWithoutTheKeyGetsNothing(boolean isLoopback) throws IOException {
    Path data = data(isLoopback);

    String earlier;
    try (var _ = new CommandServer(data, this::serve)) {
      earlier = CommandAddress.read(data).key();
    }
    try (var _ = new CommandServer(data, this::serve)) {
      CommandAddress address = CommandAddress.read(data);
      String key = address.key();
      Frame request = RawClient.request(RawClient.fields(top, "stranger"));
      List<Frame> greetings = new ArrayList<>(List.of(request, Frame.of(Frame.Kind.ANSWER, key)));
      Stream.of("", earlier, address.proof(), key.substring(1), key + "0", key.repeat(9))
          .forEach(wrong -> greetings.add(Frame.of(Frame.Kind.KEY, wrong)));

      for (Frame greeting : greetings) {
        try (RawClient stranger = new RawClient(data)) {
          stranger.send(greeting, request);
          assertThat(stranger.isDropped()).as(greeting.text()).isTrue();
        }
      }

      assertThat(served).isEmpty();
      assertThat(RawClient.call(data, RawClient.fields(top, "owner")))
          .isEqualTo(new RawClient.Ended(7, "owner", ""));
    }
  }

  @Test
  @Tag("nightly")
  void silentStrangerLosesItsConnection() throws IOException {
    try (var _ = new CommandServer(data(true), this::serve);
        RawClient stranger = new RawClient(data(true))) {
      assertThat(stranger.isDropped()).isTrue();
    }
  }

  @Test
  void socketAndAddressArePrivateToTheUser() throws IOException {
    Path data = data(false);
    try (var _ = new CommandServer(data, this::serve);
        Stream<Path> paths = Files.walk(data.resolve("commands"))) {
      for (Path path : paths.toList()) {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
            .as("%s", path)
            .endsWith("------");
      }
    }
  }

  @Test
  void clientThatStopsReadingHoldsUpNoOtherOneAndLosesNothing() throws IOException {
    Path data = data(false);
    try (var _ = new CommandServer(data, this::serve);
        RawClient stuck = new RawClient(data)) {
      stuck.start(RawClient.fields(top, "flood"));
      await().atMost(Duration.ofMinutes(1)).until(() -> served.contains("flood"));

      assertThat(RawClient.call(data, RawClient.fields(top, "other")).out()).isEqualTo("other");

      assertThat(served)
          .as("the peer does not buffer the output")
          .doesNotContain("flood is written");
      assertThat(stuck.readToExit().out().length()).isEqualTo(FLOOD_BYTES);
    }
  }

  @Test
  void clientThatLeavesWithoutReadingFreesItsCommand() throws IOException {
    Path data = data(false);
    try (var _ = new CommandServer(data, this::serve)) {
      try (RawClient stuck = new RawClient(data)) {
        stuck.start(RawClient.fields(top, "flood"));
        await().atMost(Duration.ofMinutes(1)).until(() -> served.contains("flood"));
      }

      await().atMost(Duration.ofMinutes(1)).until(() -> served.contains("flood is written"));
    }
  }
}
