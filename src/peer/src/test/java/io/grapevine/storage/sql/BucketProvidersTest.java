package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.job.data.Blob;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.util.DigestUtils;

/** The ways in which providers' buckets differ from SeaweedFS, imitated by a mock server. */
@Tag("slow")
class BucketProvidersTest {
  private static final Blob FILE = Blob.of(new byte[300_000]);

  private final Map<String, byte[]> objects = new ConcurrentHashMap<>();

  /** The error for the deletion of a missing object; empty for success, as on Amazon S3. */
  private volatile String missingError = "";

  private volatile boolean requiresChecksum;
  private volatile boolean canDecrypt = true;
  private HttpServer server;
  private Bucket bucket;

  @BeforeEach
  void start() throws IOException {
    TestBucket.setCredentials();
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::answer);
    server.start();
    String url = "http://127.0.0.1:%d/files".formatted(server.getAddress().getPort());
    bucket = new Bucket(url, "own", () -> false);
  }

  @AfterEach
  void stop() {
    bucket.close();
    server.stop(0);
  }

  /** Google Cloud Storage answers in this way. */
  @Test
  void deletionOfAMissingObjectSucceedsAlthoughTheServerAnswers404() throws IOException {
    missingError = "NoSuchKey";
    bucket.start(false);
    bucket.write(FILE.digest(), FILE, 0);
    long sizeOfTwoObjects = (Bucket.PARTS_PER_OBJECT + 1L) * SqlBlobs.PART_SIZE;

    assertThat(bucket.delete(FILE.digest(), sizeOfTwoObjects)).isTrue();
    assertThat(objects).containsOnlyKeys("/files/own/grapevine-store");
  }

  @Test
  void deletionInAMissingBucketFails() {
    bucket.start(false);
    missingError = "NoSuchBucket";

    assertThat(bucket.delete(FILE.digest(), FILE.size())).isFalse();
  }

  /** Amazon S3 behaves in this way for credentials without {@code kms:Decrypt}. */
  @Test
  void bucketWhoseObjectsCannotBeReadIsRefusedAtTheFirstStart() {
    canDecrypt = false;

    assertThatThrownBy(() -> bucket.start(false))
        .isInstanceOf(StoreException.class)
        .hasMessageContainingAll("cannot be used", "AccessDenied");
  }

  @Test
  void writesCarryTheChecksumThatObjectLockRequires() throws IOException {
    requiresChecksum = true;
    bucket.start(false);

    bucket.write(FILE.digest(), FILE, 0);

    assertThat(objects).hasSize(2);
  }

  private void answer(HttpExchange call) throws IOException {
    try (call) {
      byte[] body = call.getRequestBody().readAllBytes();
      String path = call.getRequestURI().getPath();
      switch (call.getRequestMethod()) {
        case "PUT" -> put(call, path, body);
        case "DELETE" -> {
          if (objects.remove(path) == null && !missingError.isEmpty()) {
            refuse(call, 404, missingError);
          } else {
            call.sendResponseHeaders(204, -1);
          }
        }
        default -> get(call, path);
      }
    }
  }

  private void put(HttpExchange call, String path, byte[] body) throws IOException {
    String md5 = Base64.getEncoder().encodeToString(DigestUtils.md5Digest(body));
    if (requiresChecksum && !md5.equals(call.getRequestHeaders().getFirst("Content-MD5"))) {
      refuse(call, 400, "InvalidRequest");
    } else {
      objects.put(path, body);
      call.sendResponseHeaders(200, -1);
    }
  }

  private void get(HttpExchange call, String path) throws IOException {
    byte[] object = objects.get(path);
    if (object == null) {
      refuse(call, 404, "NoSuchKey");
    } else if (!canDecrypt) {
      refuse(call, 403, "AccessDenied");
    } else {
      call.sendResponseHeaders(200, object.length);
      call.getResponseBody().write(object);
    }
  }

  private static void refuse(HttpExchange call, int status, String code) throws IOException {
    byte[] error =
        "<Error><Code>%s</Code><Message>%<s</Message></Error>".formatted(code).getBytes(UTF_8);
    call.sendResponseHeaders(status, error.length);
    call.getResponseBody().write(error);
  }
}
