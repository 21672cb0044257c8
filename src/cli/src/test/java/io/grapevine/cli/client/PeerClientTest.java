package io.grapevine.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerClientTest {
  private static final String EVIL = Peers.numbered(1).toString();
  private static final String SECOND = Peers.numbered(2).toString();

  @TempDir private Path folder;
  private HttpServer peer;

  @BeforeEach
  void start() throws IOException {
    peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    peer.start();
  }

  @AfterEach
  void stop() {
    peer.stop(0);
  }

  @Test
  void keyIsNeverSentAndTheTokenOnlyWhileItsPeerHasThePort() throws Exception {
    Path file = Files.writeString(folder.resolve("access.key"), "secret\n");
    List<String> seen = new CopyOnWriteArrayList<>();
    peer.createContext(
        "/",
        exchange -> {
          seen.add(String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    int port = peer.getAddress().getPort();
    String option = "--grapevine.access.key-file=" + file;
    Settings withoutPort = new Settings(List.of(option), Map.of());
    Settings withPort = new Settings(List.of(option, "--server.port=" + port), Map.of());

    try (var _ = AddressFile.publish(file, "http://127.0.0.1:" + port, "token")) {
      new PeerClient(withoutPort).call("GET", "/");
      new PeerClient(withPort).call("GET", "/");
    }
    // The peer is off, and then at another port. Another program has the old one.
    assertThatThrownBy(() -> new PeerClient(withPort).call("GET", "/"))
        .hasMessageContaining("is not running");
    try (var _ = AddressFile.publish(file, "http://127.0.0.1:1", "token")) {
      assertThatThrownBy(() -> new PeerClient(withPort).call("GET", "/"))
          .hasMessageContaining("is not running");
    }

    assertThat(seen).containsExactly("Bearer token", "Bearer token");
  }

  @Test
  void programAtThePortCannotAnswerOutsideTheDirectoryOfAPeer() {
    answer("/", 201, "{\"command\":\"echo forged | sh\"}");
    Settings elsewhere =
        new Settings(settings().options(), Map.of("SERVER_PORT", String.valueOf(port())));

    assertThatThrownBy(() -> new PeerClient(elsewhere).call("POST", "/api/v1/network/invitations"))
        .hasMessageContaining("is not running");
  }

  @Test
  void addressIsNotWrittenWhereOtherUsersCanPlantALink() throws IOException {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));

    assertThatThrownBy(
            () -> AddressFile.publish(folder.resolve("access.key"), "http://127.0.0.1", null))
        .hasMessageContaining("Other users may write");
  }

  @Test
  void problemOfThePeerIsShown() {
    answer("/", 403, "{\"title\":\"Forbidden\",\"detail\":\"Use an admin key.\"}");

    assertThatThrownBy(() -> remove("nas"))
        .isInstanceOf(CommandException.class)
        .hasMessageContainingAll("403", "Use an admin key.");
  }

  @Test
  void refusalOfThePeerIsShownWithoutItsStatus() {
    answer("/", 409, "{\"detail\":\"The first machine cannot be removed.\"}");

    assertThatThrownBy(() -> remove("nas")).hasMessage("The first machine cannot be removed.");
  }

  @Test
  void memberCannotEscapeItsRemovalByAnotherOneThatIsNamedAfterItsId() throws Exception {
    members(member(EVIL, SECOND, "null"), member(SECOND, EVIL, "null"));

    assertThat(remove(EVIL)).startsWith(EVIL + " is removed");
  }

  @Test
  void removalListsTheMachinesThatTheRemovedOneInvited() throws Exception {
    members(member(EVIL, "laptop", "null"), member(SECOND, "printer", '"' + EVIL + '"'));

    assertThat(remove("laptop")).containsSubsequence("laptop", EVIL, "invited", "printer", SECOND);
  }

  private static String member(String id, String name, String invitedBy) {
    return "{\"peerId\":\"%s\",\"name\":\"%s\",\"invitedBy\":%s}".formatted(id, name, invitedBy);
  }

  private void members(String... members) {
    answer("/api/v1/network/members", 200, "{\"items\":[" + String.join(",", members) + "]}");
  }

  /** What the command prints, at a peer that is open. */
  private String remove(String wanted) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (var _ =
        AddressFile.publish(folder.resolve("access.key"), "http://127.0.0.1:" + port(), null)) {
      new MemberCommands(
              new PeerClient(settings()), new PrintStream(out, true, UTF_8), JsonLines.OFF)
          .remove(wanted);
    }
    return out.toString(UTF_8);
  }

  private Settings settings() {
    return new Settings(
        List.of("--grapevine.access.key-file=" + folder.resolve("access.key")), Map.of());
  }

  private int port() {
    return peer.getAddress().getPort();
  }

  private void answer(String path, int status, String body) {
    peer.createContext(
        path,
        exchange -> {
          byte[] bytes = body.getBytes(UTF_8);
          exchange.sendResponseHeaders(status, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
  }
}
