package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.Loopback;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.test.context.TestPropertySource;

/**
 * Tries every call of the committed contract as a stranger would, and with each right. The peer
 * listens beyond loopback; its client has another address of this machine.
 */
@Tag("slow")
@TestPropertySource(
    properties = {
      "server.address=0.0.0.0",
      "grapevine.access.open=false",
      "grapevine.access.keys.m.key=" + StrangersTourTest.KEY + "metrics",
      "grapevine.access.keys.m.right=metrics",
      "grapevine.access.keys.a.key=" + StrangersTourTest.KEY + "read",
      "grapevine.access.keys.b.key=" + StrangersTourTest.KEY + "submit",
      "grapevine.access.keys.b.right=submit",
      "grapevine.access.keys.c.key=" + StrangersTourTest.KEY + "admin",
      "grapevine.access.keys.c.right=admin"
    })
class StrangersTourTest extends RestTest {
  static final String KEY = "0123456789abcdef-";

  private static final List<String> RIGHTS = List.of("metrics", "read", "submit", "admin");
  private static final Set<String> SUBMITTING =
      Set.of(
          "getCallbackSecret",
          "submitJob",
          "submitJobs",
          "submitRawJob",
          "findMissingFiles",
          "uploadFile",
          "runJob",
          "cancelJob",
          "submitBatch",
          "retryJob",
          "retryJobs",
          "cancelJobs",
          "deleteJob",
          "deleteJobs",
          "runJobNow",
          "releaseJob",
          "releaseJobs",
          "releaseJobsById",
          "runSchedule",
          "putSchedule",
          "deleteSchedule");

  /** A call of the contract, or another one that this peer answers. */
  record Call(String method, String path, String operation) {
    String needed() {
      if (path.startsWith("/actuator")) {
        return "metrics";
      }
      if (SUBMITTING.contains(operation)) {
        return "submit";
      }
      if (operation.matches("findFinishedJobs|findJobResults")) {
        // These queries are POSTs only because their ids do not fit into a URL.
        return "read";
      }
      return (method.equals("GET") && !operation.isEmpty()) || path.startsWith("/api/v1/session/")
          ? "read"
          : "admin";
    }
  }

  static Stream<Call> calls() {
    List<Call> calls = new ArrayList<>();
    Contract.json("/")
        .path("paths")
        .forEachEntry(
            (path, operations) ->
                operations.forEachEntry(
                    (method, operation) ->
                        calls.add(
                            new Call(
                                method.toUpperCase(java.util.Locale.ROOT),
                                path.replaceAll(
                                    "\\{[^}]*}", "00000000-0000-7000-8000-000000000000"),
                                operation.path("operationId").asString()))));
    assertThat(calls).hasSizeGreaterThan(20);
    for (String path :
        List.of(
            "/actuator",
            "/actuator/health",
            "/actuator/info",
            "/actuator/metrics",
            "/actuator/prometheus",
            "/nowhere")) {
      calls.add(new Call("GET", path, ""));
    }
    return calls.stream();
  }

  @ParameterizedTest
  @MethodSource("calls")
  void clientWithoutKeyGetsNothing(Call call) throws IOException {
    String own = "Host: 127.0.0.1";
    String known = own + "\r\nAuthorization: Bearer " + KEY + "admin";

    assertThat(status(call, own)).isEqualTo(401);
    assertThat(status(call, own + "\r\nAuthorization: Bearer wrong")).isEqualTo(401);
    assertThat(status(call, known.replace("127.0.0.1", "evil.example"))).isEqualTo(403);
    assertThat(status(call, known + "\r\nOrigin: http://evil.example")).isEqualTo(403);
    assertThat(status(call, known + "\r\nSec-Fetch-Site: cross-site")).isEqualTo(403);
  }

  @ParameterizedTest
  @MethodSource("calls")
  void eachCallNeedsItsRight(Call call) throws IOException {
    for (String right : RIGHTS) {
      boolean enough = RIGHTS.indexOf(right) >= RIGHTS.indexOf(call.needed());
      assertThat(status(call, "Host: 127.0.0.1\r\nAuthorization: Bearer " + KEY + right))
          .as("%s with the right %s", call, right)
          .isEqualTo(enough ? 0 : 403);
    }
  }

  /** 401, 403, or 0 for every answer of a call that was let in. */
  private int status(Call call, String headers) throws IOException {
    try (Socket socket = new Socket()) {
      socket.bind(new InetSocketAddress(Loopback.assumeAddress("127.0.0.2"), 0));
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port), 10_000);
      socket.setSoTimeout(10_000);
      socket
          .getOutputStream()
          .write(
              "%s %s HTTP/1.1\r\n%s\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}"
                  .formatted(call.method(), call.path(), headers)
                  .getBytes(UTF_8));
      // Some answers are streams without an end.
      String line =
          new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
      int status = Integer.parseInt(line.split(" ", -1)[1]);
      return status == 401 || status == 403 ? status : 0;
    }
  }
}
