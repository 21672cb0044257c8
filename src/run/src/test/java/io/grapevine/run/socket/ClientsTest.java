package io.grapevine.run.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.cli.CommandLine;
import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.run.PythonClient;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Both clients meet something else than their user's healthy peer. */
@Timeout(120)
class ClientsTest {
  private static final String SECRET = "s3cr3t";

  enum Client {
    PYTHON,
    JAVA
  }

  @TempDir private Path home;
  private final Map<String, String> environment = new HashMap<>();
  private Path data;
  private ServerSocket port;
  private CommandAddress address;

  /** The files say that a peer runs, and listens at the port of this test. */
  @BeforeEach
  void listen() throws IOException {
    data = home.resolve("data");
    PrivateFiles.createDirectories(data.resolve("commands"));
    port = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
    address = CommandAddress.create(data, port.getLocalPort());
    address.write();
    environment.putAll(
        Map.of(
            "HOME",
            home.toString(),
            "PATH",
            System.getenv("PATH"),
            "TOKEN",
            SECRET,
            "GRAPEVINE_ACCESS_KEYFILE",
            data.resolve("access.key").toString()));
  }

  @AfterEach
  void close() throws IOException {
    port.close();
  }

  @ParameterizedTest
  @EnumSource
  void programThatHasTakenThePortGetsNoEnvironment(Client client) throws Exception {
    FutureTask<byte[]> squatter = answerWith(address.key());

    String errors = run(client);

    assertThat(errors)
        .contains(client == Client.PYTHON ? "left to Java" : "Your peer does not answer");
    assertThat(squatter.get()).as("what follows the key").isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("nightly")
  void peerThatDoesNotGreetIsReported(Client client) throws Exception {
    assertThat(run(client)).contains("Your peer does not answer", "grapevine logs --peer");
  }

  @ParameterizedTest
  @EnumSource
  @Tag("nightly")
  void peerThatFallsSilentAfterItsGreetingIsReported(Client client) throws Exception {
    var _ = answerWith(address.proof());

    assertThat(run(client)).contains("Your peer does not answer", "grapevine logs --peer");
  }

  @ParameterizedTest
  @EnumSource
  void peerThatAUrlNamesGetsNoCommand(Client client) throws Exception {
    environment.put(PeerClient.URL, "http://127.0.0.1:" + port.getLocalPort());

    assertThat(run(client))
        .contains(
            client == Client.PYTHON ? "left to Java" : "Unset GRAPEVINE_URL, and start your own");

    port.setSoTimeout(1);
    assertThatExceptionOfType(SocketTimeoutException.class).isThrownBy(port::accept);
  }

  /**
   * Greets the next client with this proof, and returns all that the client sends after its key.
   */
  private FutureTask<byte[]> answerWith(String proof) {
    FutureTask<byte[]> task =
        new FutureTask<>(
            () -> {
              try (Socket socket = port.accept()) {
                DataInputStream in = new DataInputStream(socket.getInputStream());
                var _ = Frame.read(in, Frame.BODY_MAX);
                Frame.of(Frame.Kind.KEY, proof).writeTo(socket.getOutputStream());
                return in.readAllBytes();
              }
            });
    Thread.ofPlatform().daemon().start(task);
    return task;
  }

  /** Runs a command that must fail, and returns its errors. */
  private String run(Client client) throws Exception {
    List<String> words = List.of("run", "--env", "TOKEN", "true");
    try (var _ = AddressFile.publish(data.resolve("access.key"), "http://127.0.0.1:1", null)) {
      if (client == Client.JAVA) {
        FakeTerminal user = new FakeTerminal(home);
        user.environment.putAll(environment);
        assertThat(new CommandLine(user.in(home)).run(words.toArray(String[]::new)))
            .isEqualTo(Session.FAILED);
        return user.errors();
      }
      assumeTrue(io.grapevine.testing.Programs.onPath("python3").isPresent(), "needs Python");
      ProcessBuilder builder =
          new ProcessBuilder(
              PythonClient.orElse(List.of("sh", "-c", "echo left to Java >&2; exit 125")));
      builder.command().addAll(words);
      builder.environment().clear();
      builder.environment().putAll(environment);
      Process process = builder.directory(home.toFile()).start();
      try {
        assertThat(process.waitFor()).isEqualTo(Session.FAILED);
        return process.errorReader().readAllAsString();
      } finally {
        process.destroyForcibly();
      }
    }
  }
}
