package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A bucket whose files cannot be read, which no real server can be told to do. */
@Tag("slow")
class BucketTest {
  private static final Blob FILE = Blob.of(new byte[] {1});

  private final AtomicInteger probes = new AtomicInteger();

  /** The large objects that have been written. No other object of a file can be read. */
  private final Map<String, byte[]> objects = new ConcurrentHashMap<>();

  private volatile boolean isMarkerReadable = true;
  private volatile boolean isWritable = true;
  private HttpServer server;
  private Bucket bucket;

  @BeforeEach
  void start() throws IOException {
    TestBucket.setCredentials();
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::answer);
    server.start();
    bucket = new Bucket(url(), "own", () -> false);
    bucket.start(false);
    probes.set(0);
  }

  @AfterEach
  void stop() {
    bucket.close();
    server.stop(0);
  }

  @Test
  void failedReadsDeclareNoOutageWhileTheProbePasses() throws IOException {
    for (int round = 1; round <= 2; round++) {
      assertThatIOException().isThrownBy(() -> bucket.read(FILE.digest(), 1, 0));
      bucket.write(FILE.digest(), FILE, 0);
      int expected = round;
      await().until(() -> probes.get() >= expected);
      assertThat(bucket.outage()).isEmpty();
    }
  }

  @Test
  void failedReadIsAnOutageIfTheProbeFailsToo() {
    isMarkerReadable = false;

    assertThatIOException().isThrownBy(() -> bucket.read(FILE.digest(), 1, 0));

    await().until(() -> bucket.outage().isPresent());
  }

  @Test
  void outageStopsReadsEvenIfAWriteFailsFirst() {
    isWritable = false;
    isMarkerReadable = false;

    assertThatIOException().isThrownBy(() -> bucket.write(FILE.digest(), FILE, 0));

    await().until(() -> !bucket.isReadable());
  }

  @Test
  void unreadableFileIsNotLostAndIsReplacedByItsNextWriter(@TempDir Path folder)
      throws IOException {
    Blob file = Blob.of(new byte[20_000]);
    JobId job = new JobId(new UUID(0, 1));
    try (Database database = Database.open(DatabaseConfig.of("jdbc:sqlite:" + folder + "/db"))) {
      database.useBucket(url(), "own", false);
      BlobStore blobs = database.blobs();
      blobs.put(job, Stream.of(file));
      objects.clear();
      assertThat(blobs.isLost(file.digest(), file.size())).isFalse();

      blobs.put(job, Stream.of(file));

      assertThat(Digest.of(blobs.open(file.digest(), file.size()).array()))
          .isEqualTo(file.digest());
    }
  }

  private String url() {
    return "http://127.0.0.1:%d/files".formatted(server.getAddress().getPort());
  }

  private void answer(HttpExchange call) throws IOException {
    try (call) {
      byte[] body = call.getRequestBody().readAllBytes();
      String path = call.getRequestURI().getPath();
      boolean isRead = call.getRequestMethod().equals("GET");
      if (isRead && objects.containsKey(path)) {
        call.sendResponseHeaders(200, objects.get(path).length);
        call.getResponseBody().write(objects.get(path));
        return;
      }
      if (body.length > 20_000) {
        objects.put(path, body);
      }
      boolean isProbe = isRead && path.endsWith("grapevine-store");
      boolean works =
          isRead ? path.endsWith("absent") || (isProbe && isMarkerReadable) : isWritable;
      call.sendResponseHeaders(works ? 200 : 403, -1);
      probes.addAndGet(isProbe ? 1 : 0);
    }
  }
}
