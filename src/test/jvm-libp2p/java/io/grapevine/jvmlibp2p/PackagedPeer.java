package io.grapevine.jvmlibp2p;

import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.testing.PackagedJar;
import io.grapevine.testing.Programs;
import io.grapevine.testing.TcpRelay;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/** A process of the packaged service. A relay gives it an address that outlasts its restarts. */
final class PackagedPeer implements AutoCloseable {
  private static final Pattern HTTP = Pattern.compile("Open (http://\\S+)/ ");

  private final Path folder;
  private final String id;
  private final TcpRelay relay = new TcpRelay(Duration.ZERO);
  private List<String> settings = List.of();
  private List<String> workers = List.of();
  private @Nullable Process process;
  private RestClient api = RestClient.create();

  PackagedPeer(Path folder) throws IOException {
    this.folder = Files.createDirectories(folder);
    this.id = KeyFile.loadOrCreate(folder.resolve("peer.key")).peerId().toString();
  }

  String id() {
    return id;
  }

  String address() {
    return "/ip4/127.0.0.1/tcp/%d/p2p/%s".formatted(relay.port(), id);
  }

  /** Restricts all further jobs to these workers. */
  void sendJobsTo(PackagedPeer... peers) {
    workers = Stream.of(peers).map(peer -> "\"" + peer.id + "\"").toList();
  }

  /** Sets the arguments for this start and all later ones. */
  void start(String... arguments) throws IOException {
    settings = List.of(arguments);
    restart();
  }

  void restart() throws IOException {
    List<String> command = Programs.java("-Xmx256m", "-jar", PackagedJar.path().toString());
    command.addAll(
        List.of(
            "--server.port=0",
            "--grapevine.name=" + folder.getFileName(),
            "--grapevine.access.open=true",
            "--grapevine.identity.key-file=peer.key",
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false",
            "--grapevine.network.open=true"));
    command.addAll(settings);
    process =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
  }

  /** Waits until the process serves or has ended. */
  void awaitReady() throws IOException {
    Awaitility.await(folder.toString())
        .atMost(Duration.ofMinutes(3))
        .until(() -> !isRunning() || HTTP.matcher(log()).find());
    Matcher http = HTTP.matcher(log());
    if (!http.find()) {
      throw new IllegalStateException(log());
    }
    api = RestClient.create(URI.create(http.group(1) + "/api/v1"));
    String address = get("/network").at("/addresses/0").asString();
    relay.connectTo(Integer.parseInt(address.split("/", -1)[4]));
  }

  private boolean isRunning() {
    return process != null && process.isAlive();
  }

  private String log() throws IOException {
    return Files.readString(folder.resolve("log"));
  }

  JsonNode get(String path) {
    return api.get().uri(path).retrieve().requiredBody(JsonNode.class);
  }

  /** Submits an {@code echo} job, and returns its path. */
  String submit(String payload) {
    JsonNode job =
        api.post()
            .uri("/jobs")
            .contentType(MediaType.APPLICATION_JSON)
            .body(
                "{\"type\":\"echo\",\"timeout\":\"PT5M\",\"workers\":%s,\"payload\":%s}"
                    .formatted(workers, payload))
            .retrieve()
            .requiredBody(JsonNode.class);
    return "/jobs/" + job.path("id").asString();
  }

  void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  @Override
  public void close() throws IOException {
    kill();
    relay.close();
  }
}
