package io.grapevine.run.supervisor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.stream.ChannelStreams;
import io.grapevine.run.supervisor.ListeningSockets.Listener;
import io.grapevine.run.system.InstalledPrograms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
@Timeout(120)
@Tag("slow")
class RunPortsTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  /** Prints its port, or 0 if the machine lacks the address, and greets each connection. */
  private static final String SERVER =
      """
      import socket, sys
      try:
          family = socket.AF_INET6 if ':' in sys.argv[1] else socket.AF_INET
          server = socket.create_server((sys.argv[1], 0), family=family)
      except OSError:
          sys.exit(print(0))
      print(server.getsockname()[1], flush=True)
      while True:
          with server.accept()[0] as client:
              client.sendall(b'hello')
      """;

  private final Processes run = new Processes(0x123456789abL + ProcessHandle.current().pid(), 0);
  private final List<Process> servers = new ArrayList<>();

  @AfterEach
  void endServers() throws InterruptedException {
    for (Process server : servers) {
      server.destroyForcibly().waitFor();
    }
    run.release();
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "0.0.0.0", "::1", "::", "127.0.1.1"})
  void connectionReachesAServerOfTheRunOnAnyAddress(String address) throws IOException {
    int port = listen(address);
    run.add((int) servers.getLast().pid(), 0);

    try (Socket socket = ports(port).connect(port)) {
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).isEqualTo("hello");
    }
  }

  @Test
  void portOfAnotherProgramOrOfThePeerIsRefused() throws IOException {
    int other = listen("0.0.0.0");
    try (ServerSocket peer = new ServerSocket(0, 1, LOOPBACK)) {
      for (int port : List.of(other, peer.getLocalPort())) {
        assertThat(ports(port).taken()).containsExactly(port);
        assertThatThrownBy(() -> ports(port).connect(port))
            .isInstanceOf(ChannelException.class)
            .hasMessageContaining("belongs to a program outside the run");
      }
    }
  }

  @Test
  void portThatThePayloadDoesNotNameIsRefused() throws IOException {
    int port = listen("127.0.0.1");
    run.add((int) servers.getLast().pid(), 0);
    ChannelStreams.Handler handler =
        channel -> {
          try {
            ports(1).serve(channel);
          } catch (InterruptedException stopped) {
            throw new IOException(stopped);
          }
        };

    assertThatThrownBy(() -> ChannelStreams.openLocal("port/" + port, handler))
        .hasMessageContaining("without this --port");
  }

  @Test
  void connectionIsDroppedIfAnotherSocketHasTakenThePortSinceTheCheck() throws IOException {
    try (ServerSocket newcomer = new ServerSocket(0, 1, LOOPBACK)) {
      Optional<Socket> socket = LinuxPorts.connect(LOOPBACK, newcomer.getLocalPort(), Set.of(1L));

      assertThat(socket).isEmpty();
    }
  }

  @Test
  void receiversOfAnAddressAreItsMostSpecificListeners() {
    Listener exact = new Listener(LOOPBACK, 1);
    Listener shared = new Listener(LOOPBACK, 2);
    Listener any4 = new Listener(InetAddress.ofLiteral("0.0.0.0"), 3);
    Listener any6 = new Listener(InetAddress.ofLiteral("::"), 4);

    assertThat(new ListeningSockets(List.of(any6, any4, exact, shared)).receiversOf(LOOPBACK))
        .containsOnly(1L, 2L);
    assertThat(new ListeningSockets(List.of(any6, any4)).receiversOf(LOOPBACK)).containsOnly(3L);
    assertThat(new ListeningSockets(List.of(any6)).receiversOf(LOOPBACK)).containsOnly(4L);
    assertThat(new ListeningSockets(List.of(any4)).receiversOf(InetAddress.ofLiteral("::1")))
        .isEmpty();
  }

  @Test
  void portWithoutAKnownOwnerIsReachedUnlessItWasInUseBeforeTheRun() throws IOException {
    int port = listen("127.0.0.1");
    RunPorts ports = new LoopbackPorts("job", List.of(port));

    try (Socket socket = ports.connect(port)) {
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).isEqualTo("hello");
    }
    assertThat(ports.taken()).containsExactly(port);
    assertThatThrownBy(() -> ports.connect(port)).hasMessageContaining("outside the run");
  }

  private RunPorts ports(int port) {
    return new LinuxPorts("job", List.of(port), "", () -> run);
  }

  private int listen(String address) throws IOException {
    assumeTrue(InstalledPrograms.find("python3").isPresent(), "this machine has no Python");
    Process server = new ProcessBuilder("python3", "-c", SERVER, address).start();
    servers.add(server);
    String line = server.inputReader(UTF_8).readLine();
    assumeTrue(line != null && !line.equals("0"), "Python cannot listen on " + address + " here");
    return Integer.parseInt(line);
  }
}
