package io.grapevine.run.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunSocketTest {
  @TempDir private Path folder;

  @BeforeEach
  void requireLinux() {
    assumeTrue(Linux.IS_HERE, "only Linux runs commands");
  }

  @Test
  void connectionReachesASocketWhosePathIsTooLongForAnAddress() throws Exception {
    Path temporary = Files.createDirectory(folder.resolve("x".repeat(150)));
    var connection =
        new FutureTask<>(new RunSocket(temporary, Duration.ofSeconds(60))::awaitConnection);
    Thread.ofPlatform().daemon().start(connection);

    try (ServerSocketChannel command = listen(folder.resolve("s"))) {
      Files.move(folder.resolve("s"), temporary.resolve(RunSocket.FILE_NAME));

      try (SocketChannel _ = connection.get(60, TimeUnit.SECONDS);
          SocketChannel accepted = command.accept()) {
        assertThat(accepted).isNotNull();
      }
    }
  }

  @Test
  void connectionDoesNotFollowASymlinkToASocketOfTheOwner() throws Exception {
    try (ServerSocketChannel docker = listen(folder.resolve("s"))) {
      Files.createSymbolicLink(folder.resolve(RunSocket.FILE_NAME), folder.resolve("s"));

      assertRefusedForNow();
      assertThat(docker.accept()).isNull();
    }
  }

  @Test
  void connectionIsRefusedForNowWhileTheCommandDoesNotListen() {
    assertRefusedForNow();
  }

  private void assertRefusedForNow() {
    assertThatExceptionOfType(ChannelException.class)
        .isThrownBy(new RunSocket(folder, Duration.ZERO)::awaitConnection)
        .matches(ChannelException::isTemporary);
  }

  private static ServerSocketChannel listen(Path file) throws IOException {
    ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    listener.bind(UnixDomainSocketAddress.of(file)).configureBlocking(false);
    return listener;
  }
}
