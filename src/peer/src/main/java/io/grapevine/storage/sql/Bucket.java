package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;
import static org.springframework.util.DigestUtils.md5Digest;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.util.ConcurrentReferenceHashMap;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Accesses one store's objects in an S3-compatible bucket. {@link SqlBlobs} tracks which objects
 * exist, so this class never lists the bucket and touches nothing outside the store's prefix. This
 * is the only class that depends on the AWS SDK. Thread-safe.
 *
 * <p>Each copy of a blob is split into 32 MiB objects, named {@code PREFIX/STORE/COPY.0} and so on.
 * Unlike a multipart upload, this leaves no hidden data behind after a crash. Each 128 KiB part of
 * an object is preceded by its checksum, so a range can be verified without reading the rest.
 *
 * <p>After a failed write, further writes fail fast until a health probe succeeds. A failed read
 * may affect just one object, so it only triggers a probe, and the bucket is considered down if
 * that probe fails. A <em>marker</em> object distinguishes a bucket that has lost a single file
 * from a wrong or empty bucket. Without the marker, a wrong bucket would make every file look lost
 * and fail every job.
 */
final class Bucket implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Bucket.class);

  /** Changing this would make existing objects unreadable. */
  static final int PARTS_PER_OBJECT = 256;

  /**
   * Maximum number of parts per read. Reads fetch ahead, because each request takes tens of
   * milliseconds.
   */
  private static final int MAX_PARTS_PER_READ = 32;

  /**
   * Target duration of a read. On a slow link, reads fetch fewer parts so that no reader starves.
   */
  private static final Duration READ_TIME = Duration.ofSeconds(1);

  /**
   * Maximum number of concurrent writes. Reads and writes together must stay below the SDK's 50
   * connections, because an exhausted connection pool would look like an outage.
   */
  private static final int MAX_CONCURRENT_WRITES = 24;

  /**
   * How long repeated write failures are reported as an outage, even if the health probes succeed.
   */
  private static final Duration MAX_UNEXPLAINED = Duration.ofMinutes(3);

  /** The probe interval while the bucket is healthy. */
  private static final Duration IDLE_PROBE_INTERVAL = Duration.ofSeconds(10);

  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int MAX_CONCURRENT_READS = 8;
  private static final int STORED_PART_SIZE = Integer.BYTES + SqlBlobs.PART_SIZE;
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(5);
  private static final String MARKER = "grapevine-store";
  private static final Pattern URL =
      Pattern.compile(
          "(?:s3:/|(?<endpoint>https?://(?:[\\w.-]+|\\[[\\p{XDigit}:.]+])(?::\\d+)?))"
              + "/(?<name>[\\w.-]+)(?<prefix>(?:/[\\w-][\\w.-]*)*)/?");

  private final String url;
  private final String name;
  private final String prefix;
  private final S3Client client;
  private final BooleanSupplier hasFiles;
  private final PeriodicTask probes =
      PeriodicTask.every(PROBE_INTERVAL, "store-bucket", this::probe);
  private final AtomicReference<Health> health = new AtomicReference<>(Health.UP);

  private final Semaphore reads = new Semaphore(MAX_CONCURRENT_READS, true);

  private final Semaphore writes = new Semaphore(MAX_CONCURRENT_WRITES, true);
  private final LongAdder failedWrites = new LongAdder();

  /**
   * The current read-ahead size. It is a power of two, so that windows are aligned and never cross
   * an object boundary.
   */
  private volatile int partsPerRead = 4;

  /**
   * The most recent failed file write. A probe writes very little, and may succeed even though the
   * bucket is nearly full. This field is therefore cleared only when a file write succeeds or a
   * probe fails too.
   */
  private volatile @Nullable FailedWrite unexplained;

  /** The latest read error since the last probe, if any. */
  private final AtomicReference<@Nullable String> readError = new AtomicReference<>();

  /** The time of the last probe. Accessed only by the probe thread. */
  private long probedAt = System.nanoTime();

  /**
   * The read-ahead cache. Readers are never closed, so soft references are used to free abandoned
   * entries.
   */
  private final Map<Window, List<SqlBlobs.Part>> windows = new ConcurrentReferenceHashMap<>();

  private enum Health {
    UP,
    /** Writes fail, for example because the bucket is full, but reads and deletions still work. */
    REFUSES_WRITES,
    DOWN
  }

  /**
   * A failed write. Only repeated failures are reported, because a single one may come from a brief
   * outage between two probes.
   */
  private record FailedWrite(long atNanos, boolean isRepeated) {
    boolean isRecent() {
      return System.nanoTime() - atNanos < MAX_UNEXPLAINED.toNanos();
    }
  }

  private record Window(Digest copy, int first, int length) {
    static Window around(Digest copy, int place, int length) {
      return new Window(copy, place - place % length, length);
    }
  }

  /**
   * @param hasFiles returns whether the store has any files in a bucket
   */
  Bucket(String url, String store, BooleanSupplier hasFiles) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      throw new StoreException(
          "grapevine.storage.bucket must look like s3://BUCKET/PREFIX or"
              + " https://HOST/BUCKET/PREFIX, where the prefix is optional. Do not put credentials"
              + " in the URL.");
    }
    this.url = url;
    this.name = parts.group("name");
    this.prefix = (parts.group("prefix") + "/" + store + "/").substring(1);
    this.hasFiles = hasFiles;
    try {
      this.client = client(parts.group("endpoint"));
    } catch (SdkException unconfigured) {
      throw unusable(unconfigured);
    }
  }

  /**
   * Creates the S3 client. Many S3-compatible servers support neither chunked uploads nor
   * virtual-hosted-style bucket addressing, and some reject the SDK's own checksums. Writes carry
   * {@code Content-MD5} instead, because a bucket with Object Lock requires a checksum.
   */
  private static S3Client client(@Nullable String endpoint) {
    S3ClientBuilder client =
        S3Client.builder()
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .overrideConfiguration(it -> it.apiCallTimeout(CALL_TIMEOUT));
    if (endpoint != null) {
      var regions =
          new AwsRegionProviderChain(
              new SystemSettingsRegionProvider(),
              new AwsProfileRegionProvider(),
              () -> Region.US_EAST_1);
      client
          .serviceConfiguration(it -> it.chunkedEncodingEnabled(false))
          .endpointOverride(URI.create(endpoint))
          .forcePathStyle(true)
          .region(regions.getRegion());
    }
    return client.build();
  }

  /**
   * Checks the bucket, and throws a {@link StoreException} if it is misconfigured.
   *
   * @param hasWorked whether the store has used this bucket before, in which case an unreachable
   *     bucket is treated as a temporary outage
   */
  void start(boolean hasWorked) {
    try {
      check();
    } catch (SdkException failed) {
      boolean isOutage =
          failed instanceof S3Exception answer
              ? answer.statusCode() >= 500
              : failed instanceof ApiCallTimeoutException
                  || failed.getCause() instanceof IOException;
      if (!hasWorked || !isOutage) {
        throw unusable(failed);
      }
      var _ = recordOutage(Health.DOWN, failed);
    }
    probes.start();
  }

  private StoreException unusable(SdkException failure) {
    return new StoreException(
        "The bucket %s cannot be used. Check grapevine.storage.bucket, AWS_REGION, and that the credentials have permission to list the bucket and to get, put and delete its objects. Cause: %s"
            .formatted(url, failure.getMessage()),
        failure);
  }

  /**
   * Tests each permission that the store needs. S3 returns 404 for a missing object only if the
   * caller has the list permission.
   */
  private void check() {
    // Read before writing. If the bucket name is misspelt, a write would make SeaweedFS create that
    // bucket.
    var _ = exists("absent");
    if (hasFiles.getAsBoolean()) {
      requireMarker();
    }
    byte[] marker = MARKER.getBytes(UTF_8);
    client.putObject(
        it -> it.bucket(name).key(prefix + MARKER).contentMD5(base64(md5Digest(marker))),
        RequestBody.fromBytes(marker));
    // Reading an object that exists can need further permissions, such as kms:Decrypt.
    requireMarker();
    deleteObject(prefix + "absent");
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** Deletes an object if it exists. Google Cloud Storage answers 404 if it does not. */
  private void deleteObject(String key) {
    try {
      client.deleteObject(it -> it.bucket(name).key(key));
    } catch (NoSuchKeyException _) {
      // The object was never written, or an earlier attempt has deleted it.
    }
  }

  private void requireMarker() {
    if (!exists(MARKER)) {
      throw SdkClientException.create(
          "This store has files in a bucket, but the configured bucket lacks the marker object %s%s. Copy all objects with that prefix into this bucket. If they are lost, create the marker object; the jobs that need the lost files will then fail."
              .formatted(prefix, MARKER));
    }
  }

  private boolean exists(String key) {
    try {
      client.getObjectAsBytes(it -> it.bucket(name).key(prefix + key).range("bytes=0-0"));
      return true;
    } catch (NoSuchKeyException _) {
      return false;
    } catch (S3Exception refused) {
      if (refused.statusCode() != RANGE_NOT_SATISFIABLE) {
        throw refused;
      }
      return true; // The object is empty.
    }
  }

  /**
   * Reads the first byte of each object of a copy.
   *
   * @throws UncheckedIOException if the bucket is unavailable
   */
  SqlBlobs.CopyState stateOf(Digest copy, long size) {
    try {
      return withReadPermit(
          () -> {
            SqlBlobs.CopyState state = stateOfObjects(copy, size);
            if (state != SqlBlobs.CopyState.READABLE) {
              requireMarker();
            }
            return state;
          });
    } catch (IOException outage) {
      throw new UncheckedIOException(outage);
    }
  }

  private SqlBlobs.CopyState stateOfObjects(Digest copy, long size) {
    try {
      return IntStream.range(0, Math.ceilDiv(SqlBlobs.partsOf(size), PARTS_PER_OBJECT))
              .allMatch(object -> exists(copy.hex() + "." + object))
          ? SqlBlobs.CopyState.READABLE
          : SqlBlobs.CopyState.MISSING;
    } catch (SdkException failed) {
      LOG.debug("The copy {} in the bucket {} cannot be read", copy, url, failed);
      return SqlBlobs.CopyState.UNREADABLE;
    }
  }

  /** Runs a read within the concurrency limit. */
  private <T> T withReadPermit(Supplier<T> call) throws IOException {
    requireReadable();
    reads.acquireUninterruptibly();
    try {
      requireReadable();
      return call.get();
    } catch (SdkException failed) {
      partsPerRead = 1;
      if (!Thread.currentThread().isInterrupted()) {
        readError.set(failed.getMessage());
      }
      throw failedCall(failed);
    } finally {
      reads.release();
    }
  }

  /**
   * Checks the bucket's health. A healthy bucket is probed too, so that an outage is detected
   * before it affects a job.
   */
  private void probe() {
    String failedRead = readError.getAndSet(null);
    if (failedRead != null) {
      LOG.warn("A file in the bucket {} cannot be read: {}", url, failedRead);
    }
    if (works()
        && (failedRead != null || System.nanoTime() - probedAt > IDLE_PROBE_INTERVAL.toNanos())) {
      probedAt = System.nanoTime();
      try {
        requireMarker();

      } catch (SdkException failed) {
        var _ = recordOutage(Health.DOWN, failed);
      }
    } else if (!works()) {
      try {
        health.set(isMarkerReadable() ? Health.REFUSES_WRITES : Health.DOWN);
        check();
        health.set(Health.UP);
        LOG.info("The bucket {} is available again", url);
      } catch (SdkException | DataAccessException stillDown) {
        unexplained = null;
        LOG.debug("The bucket {} is still down", url, stillDown);
      }
    }
  }

  private boolean isMarkerReadable() {
    try {
      return exists(MARKER);
    } catch (SdkException _) {
      return false;
    }
  }

  Optional<JobFiles.Outage> outage() {
    boolean isReadable = isReadable();
    return works() && !writesKeepFailing()
        ? Optional.empty()
        : Optional.of(
            new JobFiles.Outage(
                "The bucket %s %s. Check its server, its free space and the credentials. See this peer's log for the cause."
                    .formatted(url, isReadable ? "rejects writes" : "cannot be read"),
                isReadable,
                works()));
  }

  private boolean writesKeepFailing() {
    FailedWrite last = unexplained;
    return last != null && last.isRepeated() && last.isRecent();
  }

  /** Records a failed write. Synchronized so that concurrent failures count as one. */
  private synchronized IOException recordFailedWrite(Exception failure) {
    if (works() && !Thread.currentThread().isInterrupted()) {
      unexplained = new FailedWrite(System.nanoTime(), unexplained != null);
    }
    return recordOutage(Health.REFUSES_WRITES, failure);
  }

  long failedWrites() {
    return failedWrites.sum();
  }

  private boolean works() {
    return health.get() == Health.UP;
  }

  boolean isReadable() {
    return health.get() != Health.DOWN;
  }

  /**
   * Writes the object that starts at part {@code first}. A retry rereads the blob, so nothing is
   * buffered.
   */
  void write(Digest copy, Blob blob, int first) throws IOException {
    int end = Math.min(first + PARTS_PER_OBJECT, SqlBlobs.partsOf(blob.size()));
    long start = (long) first * STORED_PART_SIZE;
    long length = Math.min((long) end * STORED_PART_SIZE, storedSize(blob.size())) - start;
    AtomicReference<@Nullable IOException> unreadable = new AtomicReference<>();
    Bytes object =
        Bytes.of(
            position -> {
              try {
                return storedPart(blob, start + position);
              } catch (IOException failed) {
                unreadable.set(failed);
                throw failed;
              }
            },
            length);
    writes.acquireUninterruptibly();
    try {
      requireWorking();
      String checksum = base64(md5Digest(object.stream()));
      client.putObject(
          it ->
              it.bucket(name)
                  .key(key(copy, first))
                  .contentMD5(checksum)
                  .overrideConfiguration(call -> call.apiCallTimeout(WRITE_TIMEOUT)),
          RequestBody.fromContentProvider(object::stream, length, "application/octet-stream"));
      unexplained = null;
    } catch (SdkException | UncheckedIOException failed) {
      IOException own = unreadable.get();
      if (own != null) {
        throw own;
      }
      failedWrites.increment();
      throw recordFailedWrite(failed);
    } finally {
      writes.release();
    }
  }

  /**
   * Returns the stored bytes (checksum and data) from the given position to the end of its part.
   */
  private static byte[] storedPart(Blob blob, long position) throws IOException {
    int place = (int) (position / STORED_PART_SIZE);
    byte[] part = SqlBlobs.part(blob, place);
    ByteBuffer stored =
        ByteBuffer.allocate(Integer.BYTES + part.length)
            .putInt((int) SqlBlobs.checksum(blob.digest(), place, part))
            .put(part);
    return Arrays.copyOfRange(
        stored.array(), (int) (position % STORED_PART_SIZE), stored.capacity());
  }

  private static long storedSize(long size) {
    return size + (long) Integer.BYTES * SqlBlobs.partsOf(size);
  }

  /** Reads a part with its checksum. The part is empty if its object is missing or too short. */
  SqlBlobs.Part read(Digest copy, long size, int place) throws IOException {
    // Callers check availability by reading the first byte, so a cached window must not hide an
    // outage.
    requireReadable();
    for (int length = MAX_PARTS_PER_READ; length > 0; length /= 2) {
      Window window = Window.around(copy, place, length);
      List<SqlBlobs.Part> parts = windows.get(window);
      if (parts != null) {
        return partOf(window, parts, place);
      }
    }
    return withReadPermit(
        () -> {
          // Choose the largest aligned window that starts at this part.
          Window window = Window.around(copy, place, Integer.lowestOneBit(place | partsPerRead));
          long begin = System.nanoTime();
          List<SqlBlobs.Part> parts = fetch(window, size);
          adaptReads(System.nanoTime() - begin);
          windows.put(window, parts);
          return partOf(window, parts, place);
        });
  }

  private void adaptReads(long tookNanos) {
    int parts = partsPerRead;
    if (tookNanos > 2 * READ_TIME.toNanos()) {
      partsPerRead = Math.max(1, parts / 2);
    } else if (tookNanos < READ_TIME.toNanos()) {
      partsPerRead = Math.min(MAX_PARTS_PER_READ, 2 * parts);
    }
  }

  private SqlBlobs.Part partOf(Window window, List<SqlBlobs.Part> parts, int place) {
    int index = place - window.first();
    if (index >= parts.size() - 1) {
      windows.remove(window);
    }
    return index < parts.size() ? parts.get(index) : new SqlBlobs.Part(-1, Blob.EMPTY.bytes());
  }

  private List<SqlBlobs.Part> fetch(Window window, long size) {
    long from = (long) (window.first() % PARTS_PER_OBJECT) * STORED_PART_SIZE;
    long length =
        Math.min(
            (long) window.length() * STORED_PART_SIZE,
            storedSize(size) - (long) window.first() * STORED_PART_SIZE);
    String range = "bytes=" + from + "-" + (from + length - 1);
    try {
      return client.getObject(
          it -> it.bucket(name).key(key(window.copy(), window.first())).range(range),
          (answer, body) -> {
            var in = new DataInputStream(body);
            List<SqlBlobs.Part> parts = new ArrayList<>();
            for (long left = Math.min(length, requireNonNullElse(answer.contentLength(), length));
                left > Integer.BYTES;
                left -= STORED_PART_SIZE) {
              long checksum = Integer.toUnsignedLong(in.readInt());
              byte[] part = new byte[(int) Math.min(SqlBlobs.PART_SIZE, left - Integer.BYTES)];
              in.readFully(part);
              parts.add(new SqlBlobs.Part(checksum, Bytes.wrap(part)));
            }
            return parts;
          });
    } catch (S3Exception refused) {
      if (!(refused instanceof NoSuchKeyException)
          && refused.statusCode() != RANGE_NOT_SATISFIABLE) {
        throw refused;
      }
      requireMarker();
      return List.of();
    }
  }

  /** Deletes the objects of a copy, and returns whether that succeeded. */
  boolean delete(Digest copy, long size) {

    try {
      for (int first = 0; first < SqlBlobs.partsOf(size); first += PARTS_PER_OBJECT) {
        deleteObject(key(copy, first));
      }
      return true;
    } catch (SdkException failed) {
      LOG.warn(
          "A file could not be deleted from the bucket {}; will retry later: {}",
          url,
          failed.getMessage());
      if (!(failed instanceof S3Exception)) {
        var _ = recordOutage(Health.DOWN, failed);
      }
      return false;
    }
  }

  private String key(Digest copy, int place) {
    return prefix + copy.hex() + "." + place / PARTS_PER_OBJECT;
  }

  void requireWorking() throws IOException {
    if (!works()) {
      failedWrites.increment();
      throw unavailable("an earlier request failed");
    }
  }

  private void requireReadable() throws IOException {
    if (!isReadable()) {
      throw unavailable("a health check failed");
    }
  }

  /** Records an outage, unless the call failed because the thread was interrupted. */
  private IOException recordOutage(Health left, Exception failure) {
    if (!Thread.currentThread().isInterrupted()
        && health.getAndUpdate(old -> old == Health.DOWN ? old : left) == Health.UP) {
      LOG.warn(
          "The bucket {} is failing, so jobs with files are on hold: {}",
          url,
          failure.getMessage());
    }
    return failedCall(failure);
  }

  private static IOException failedCall(Exception failure) {
    IOException outage = unavailable("a request failed");
    // Not set as the cause, because Spring would mistake a connection reset for a disconnect of its
    // own HTTP client.
    outage.addSuppressed(failure);
    return outage;
  }

  private static IOException unavailable(String reason) {
    return new IOException("the bucket is unavailable", new StoreAccessException(reason));
  }

  @Override
  public void close() {
    probes.close();
    client.close();
  }
}
