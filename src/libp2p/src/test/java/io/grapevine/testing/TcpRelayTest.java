package io.grapevine.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class TcpRelayTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();

  @Test
  void relayDelaysTrafficAndHoldsItBackWhileItIsCut() throws IOException {
    Duration oneWay = Duration.ofMillis(20);
    try (ServerSocket server = new ServerSocket(0, 1, HERE);
        TcpRelay relay = new TcpRelay(oneWay)) {
      relay.connectTo(server.getLocalPort());
      try (Socket client = new Socket(HERE, relay.port());
          Socket accepted = server.accept()) {
        long began = System.nanoTime();
        client.getOutputStream().write(1);
        assertThat(accepted.getInputStream().read()).isEqualTo(1);
        assertThat(System.nanoTime() - began).isGreaterThanOrEqualTo(oneWay.toNanos());

        relay.cut();
        client.getOutputStream().write(2);
        accepted.setSoTimeout(100);
        assertThatThrownBy(() -> accepted.getInputStream().read())
            .isInstanceOf(SocketTimeoutException.class);
        relay.heal();
        accepted.setSoTimeout(0);
        assertThat(accepted.getInputStream().read()).isEqualTo(2);

        client.shutdownOutput();
        assertThat(accepted.getInputStream().read()).isEqualTo(-1);
      }
    }
  }
}
