package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.testing.Ports;
import io.grapevine.testing.Programs;
import io.grapevine.testing.TcpRelay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.springframework.util.FileSystemUtils;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * An empty prefix in a bucket of SeaweedFS, behind a relay that can interrupt the traffic. All
 * tests of a JVM share one server, which checks credentials. Peers find those in the system
 * properties.
 */
public final class TestBucket implements AutoCloseable {
  public static final String SECRET_PROPERTY = "aws.secretAccessKey";
  public static final String SECRET = "secret-for-tests";
  public static final String NAME = "files";

  private final String prefix = UUID.randomUUID() + "/";
  private final TcpRelay relay;
  private boolean isRefusing;

  /** Skips the test if SeaweedFS is not installed. */
  public TestBucket() {
    assumeTrue(Programs.onPath("weed").isPresent(), "SeaweedFS (weed) is not on the PATH.");
    try {
      relay = new TcpRelay(Duration.ZERO);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    relay.connectTo(Server.PORT);
  }

  public String url() {
    return "http://127.0.0.1:%d/%s/%s".formatted(relay.port(), NAME, prefix);
  }

  /** Closes all connections, and each new one at once. */
  public void refuse() {
    isRefusing = true;
    relay.connectTo(0);
  }

  /** Accepts connections, and never answers. */
  public void hang() {
    relay.cut();
  }

  public void recover() {
    if (isRefusing) {
      isRefusing = false;
      relay.connectTo(Server.PORT);
    }
    relay.heal();
  }

  /**
   * The keys of all objects, without the prefix. This and the following methods bypass the relay.
   */
  public List<String> keys() {
    return Server.CLIENT
        .listObjectsV2Paginator(it -> it.bucket(NAME).prefix(prefix))
        .contents()
        .stream()
        .map(it -> it.key().substring(prefix.length()))
        .toList();
  }

  public byte[] get(String key) {
    return Server.CLIENT.getObjectAsBytes(it -> it.bucket(NAME).key(prefix + key)).asByteArray();
  }

  public void put(String key, byte[] bytes) {
    Server.CLIENT.putObject(it -> it.bucket(NAME).key(prefix + key), RequestBody.fromBytes(bytes));
  }

  public void delete(String key) {
    Server.CLIENT.deleteObject(it -> it.bucket(NAME).key(prefix + key));
  }

  @Override
  public void close() throws IOException {
    relay.close();
  }

  /** The server starts when it is first needed, and stops with the JVM. */
  private static final class Server {
    static final int PORT = Ports.reserve();
    static final S3Client CLIENT = start(PORT);
  }

  static void setCredentials() {
    System.setProperty("aws.accessKeyId", "tests");
    System.setProperty(SECRET_PROPERTY, SECRET);
    System.setProperty("aws.disableEc2Metadata", "true");
  }

  private static S3Client start(int port) {
    setCredentials();
    try {
      Path folder = Files.createTempDirectory("weed");
      Path log = folder.resolve("log");
      Process process =
          command(folder, port).redirectErrorStream(true).redirectOutput(log.toFile()).start();
      Runtime.getRuntime()
          .addShutdownHook(
              new Thread(
                  () -> {
                    process.destroyForcibly().onExit().join();
                    FileSystemUtils.deleteRecursively(folder.toFile());
                  }));
      S3Client client =
          S3Client.builder()
              .endpointOverride(URI.create("http://127.0.0.1:" + port))
              .forcePathStyle(true)
              .region(Region.US_EAST_1)
              .build();
      var patiently =
          await()
              .atMost(Duration.ofMinutes(1))
              .ignoreExceptions()
              .failFast(() -> assertThat(process.isAlive()).as(Files.readString(log)).isTrue());
      patiently.untilAsserted(() -> client.createBucket(it -> it.bucket(NAME)));
      patiently.untilAsserted(
          () ->
              client.putObject(it -> it.bucket(NAME).key("ready"), RequestBody.fromString("yes")));
      return client;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private static ProcessBuilder command(Path folder, int port) throws IOException {
    Files.writeString(
        folder.resolve("s3.json"),
        """
        {"identities": [{"name": "tests", "actions": ["Admin"],
          "credentials": [{"accessKey": "tests", "secretKey": "%s"}]}]}
        """
            .formatted(SECRET));
    List<String> command =
        new ArrayList<>(
            List.of(
                "weed",
                "-logtostderr",
                "server",
                "-dir=" + folder,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=32",
                "-volume.minFreeSpace=0",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=s3.json",
                "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0"));
    for (String part : List.of("master", "volume", "filer", "s3")) {
      command.add("-%s.port=%d".formatted(part, part.equals("s3") ? port : Ports.reserve()));
      command.add("-%s.port.grpc=%d".formatted(part, Ports.reserve()));
    }
    return new ProcessBuilder(command).directory(folder.toFile());
  }
}
