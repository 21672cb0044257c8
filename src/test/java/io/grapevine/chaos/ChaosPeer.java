package io.grapevine.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.service.GrapevineService;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The service as it is, with one more work type, and a note of its ports for the test. Arguments:
 * the directory of this peer, then properties.
 */
public final class ChaosPeer {
  /** Where a peer says, once it is up, at which ports it serves libp2p and HTTP. */
  static final String PORTS = "ports";

  /**
   * System property. If it is true, the peer does one job, which loads the classes for it, and
   * exits.
   */
  static final String TRAINING = "chaos.training";

  private ChaosPeer() {}

  /** Runs until the process ends. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Path.of(arguments[0]);
    System.setProperty(LoggedWork.DIRECTORY, arguments[0]);
    int port = freePort();
    List<String> properties = new ArrayList<>(List.of(arguments));
    properties.removeFirst();
    properties.add("--grapevine.network.listen=/ip4/127.0.0.1/tcp/" + port);
    ConfigurableApplicationContext context =
        new SpringApplication(GrapevineService.class, LoggedWork.class)
            .run(properties.toArray(String[]::new));
    String http = context.getEnvironment().getRequiredProperty("local.server.port");
    Path note = Files.writeString(directory.resolve("ports.new"), port + " " + http, UTF_8);
    Files.move(note, directory.resolve(PORTS), StandardCopyOption.ATOMIC_MOVE);
    if (Boolean.getBoolean(TRAINING)) {
      doOneJob(http);
      System.exit(0);
    }
  }

  private static void doOneJob(String port) throws IOException, InterruptedException {
    String job =
        "{\"type\":\"%s\",\"payload\":{\"number\":1,\"millis\":1}}".formatted(LoggedWork.TYPE);
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/jobs"))
            .headers("Content-Type", "application/json", "Prefer", "wait=30")
            .POST(BodyPublishers.ofString(job))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      client.send(request, BodyHandlers.discarding());
    }
  }

  /** Others are told the address of a relay, so this one must be known before the peer is. */
  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }
}
