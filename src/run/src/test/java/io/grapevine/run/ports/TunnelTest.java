package io.grapevine.run.ports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.stream.ChannelStreams;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TunnelTest {
  private final CompletableFuture<Boolean> tunnelHasEnded = new CompletableFuture<>();

  @Test
  void bytesThatFollowAHalfCloseOfTheServerArriveAfterTheClientHasLeft() throws Exception {
    CompletableFuture<String> received = new CompletableFuture<>();
    try (Socket client =
        connect(
            server -> {
              server.closeWrite();
              tunnelHasEnded.join();
              try {
                received.complete(new String(server.input().readAllBytes(), UTF_8));
              } catch (IOException lost) {
                received.completeExceptionally(lost);
              }
            })) {
      assertThat(client.getInputStream().read()).isEqualTo(-1);
      client.getOutputStream().write("last words".getBytes(UTF_8));
    }

    assertThat(received.get()).isEqualTo("last words");
  }

  @Test
  void brokenChannelIsAnErrorForTheClientAndNoEnd() throws IOException {
    try (Socket client =
        connect(
            server -> {
              server.output().write(1);
              throw ChannelException.temporary("The machine is lost.");
            })) {
      assertThatThrownBy(client.getInputStream()::readAllBytes).isInstanceOf(SocketException.class);
    }
  }

  private Socket connect(ChannelStreams.Handler handler) throws IOException {
    try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Socket client = new Socket(port.getInetAddress(), port.getLocalPort());
      Socket accepted = port.accept();
      Thread.startVirtualThread(
          new FutureTask<>(
              () -> {
                try (JobChannel channel = ChannelStreams.openLocal("port/1", handler)) {
                  Tunnel.join(accepted, channel);
                }
                return tunnelHasEnded.complete(true);
              }));
      return client;
    }
  }
}
