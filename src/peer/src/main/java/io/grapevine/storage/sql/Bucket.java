package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNullElse;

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
 * The objects of one store in an S3-compatible bucket. {@link SqlBlobs} decides what is here, so
 * this class never lists the bucket, and touches nothing outside the store's prefix. It is the only
 * one that needs the AWS SDK. Safe for use by many threads.
 *
 * <p>A copy of a blob is in objects of 32 MiB, named {@code PREFIX/STORE/COPY.0} and so on. Unlike
 * a multipart upload, they leave nothing invisible behind after a crash. Each part of 128 KiB in
 * them is preceded by its checksum, so a range is checked without reading the rest.
 *
 * <p>After a failed write, further writes fail at once until a probe succeeds. A failed read may be
 * due to its one object, so it only triggers a probe, and the bucket counts as down if that fails.
 * A <em>marker</em> object tells a bucket that has lost one file from one that is wrong or empty,
 * which must not fail every job.
 */
final class Bucket implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Bucket.class);

  /** Changing this would make existing objects unreadable. */
  static final int PARTS_PER_OBJECT = 256;

  /** A request takes tens of milliseconds, so a read fetches up to this many parts. */
  private static final int MAX_PARTS_PER_READ = 32;

  /** On a slow link reads get shorter, so that each takes about this long and no reader starves. */
  private static final Duration READ_TIME = Duration.ofSeconds(1);

  /**
   * With the reads, these stay below the 50 connections of the SDK, whose lack would look like an
   * outage.
   */
  private static final int WRITES_AT_ONCE = 24;

  /** A failed write that no probe explains is reported for this long at most. */
  private static final Duration MAX_UNEXPLAINED = Duration.ofMinutes(3);

  /** The time between two probes of a bucket that works. */
  private static final Duration IDLE_PROBE_INTERVAL = Duration.ofSeconds(10);

  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int READS_AT_ONCE = 8;
  private static final int STORED_PART_SIZE = Integer.BYTES + SqlBlobs.PART_SIZE;
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);
  private static final Duration WRITE_LIMIT = Duration.ofMinutes(5);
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

  private final Semaphore reads = new Semaphore(READS_AT_ONCE, true);

  private final Semaphore writes = new Semaphore(WRITES_AT_ONCE, true);
  private final LongAdder failedWrites = new LongAdder();

  /** A power of two, so that windows are aligned and none crosses the end of an object. */
  private volatile int partsPerRead = 4;

  /**
   * The last failed write of a file. A probe is tiny, and may pass although the bucket is nearly
   * full. So this stays until a write succeeds, or a probe fails too.
   */
  private volatile @Nullable FailedWrite unexplained;

  /** The error of a read that has failed since the last probe. */
  private final AtomicReference<@Nullable String> readError = new AtomicReference<>();

  /** Only the thread of the probes uses this. */
  private long probedAt = System.nanoTime();

  /** What was read ahead. Readers are never closed, so soft references free what one has left. */
  private final Map<Window, List<SqlBlobs.Part>> windows = new ConcurrentReferenceHashMap<>();

  private enum Health {
    UP,
    /** A bucket that is full can still be read and emptied. */
    REFUSES_WRITES,
    DOWN
  }

  /** Only a repeated failure is reported, since a single one may lie between two probes. */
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
   * @param hasFiles a function that tells whether the store has any files in a bucket
   */
  Bucket(String url, String store, BooleanSupplier hasFiles) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      throw new StoreException(
          "grapevine.storage.bucket must look like s3://BUCKET/PREFIX or"
              + " https://HOST/BUCKET/PREFIX, where the prefix is optional. Credentials do not"
              + " belong in it.");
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

  /** Many other servers know neither Amazon's chunked uploads nor its host names for buckets. */
  private static S3Client client(@Nullable String endpoint) {
    S3ClientBuilder client =
        S3Client.builder()
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .overrideConfiguration(it -> it.apiCallTimeout(CALL_LIMIT));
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
   * Checks the bucket, and throws a {@link StoreException} if it is wrong.
   *
   * @param hasWorked whether the store has used this very bucket before, so that silence is an
   *     outage
   */
  void start(boolean hasWorked) {
    try {
      check();
    } catch (SdkException failed) {
      boolean isOutage =
          failed instanceof S3Exception answer
              ? answer.statusCode() >= 500
              : failed.getCause() instanceof IOException;
      if (!hasWorked || !isOutage) {
        throw unusable(failed);
      }
      var _ = noteOutage(Health.DOWN, failed);
    }
    probes.start();
  }

  private StoreException unusable(SdkException failure) {
    return new StoreException(
        "The bucket %s cannot be used. Check grapevine.storage.bucket, AWS_REGION, and that the credentials may list it, and get, put and delete its objects. The cause is: %s"
            .formatted(url, failure.getMessage()),
        failure);
  }

  /**
   * Tries each right that the store needs. Only with the right to list is a missing object a 404.
   */
  private void check() {
    // The read comes first, because SeaweedFS creates a misspelt bucket at the first write.
    var _ = exists("absent");
    if (hasFiles.getAsBoolean()) {
      requireMarker();
    }
    client.putObject(it -> it.bucket(name).key(prefix + MARKER), RequestBody.fromString(MARKER));
    client.deleteObject(it -> it.bucket(name).key(prefix + "absent"));
  }

  private void requireMarker() {
    if (!exists(MARKER)) {
      throw SdkClientException.create(
          "This store has files in a bucket, but this one lacks its object %s%s. Copy all objects with that prefix here. If they are lost, create that object, and their jobs will fail."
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
   * Whether all objects of a copy are there.
   *
   * @throws UncheckedIOException in an outage
   */
  boolean has(Digest copy, long size) {
    try {
      return reading(
          () -> {
            boolean exists =
                IntStream.range(0, Math.ceilDiv(SqlBlobs.partsOf(size), PARTS_PER_OBJECT))
                    .allMatch(object -> exists(copy.hex() + "." + object));
            if (!exists) {
              requireMarker();
            }
            return exists;
          });
    } catch (IOException outage) {
      throw new UncheckedIOException(outage);
    }
  }

  /** Makes a call when it is its turn. */
  private <T> T reading(Supplier<T> call) throws IOException {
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

  /** It also tries a bucket that seems to work, so that an outage shows before a job meets it. */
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
        var _ = noteOutage(Health.DOWN, failed);
      }
    } else if (!works()) {
      try {
        health.set(isMarkerReadable() ? Health.REFUSES_WRITES : Health.DOWN);
        check();
        health.set(Health.UP);
        LOG.info("The bucket {} works again", url);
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
                "The bucket %s %s. Check its server, its room and the credentials. The log of this peer has the cause."
                    .formatted(url, isReadable ? "takes no files" : "cannot be read"),
                isReadable,
                works()));
  }

  private boolean writesKeepFailing() {
    FailedWrite last = unexplained;
    return last != null && last.isRepeated() && last.isRecent();
  }

  /** The lock makes writes that fail together count as one. */
  private synchronized IOException noteFailedWrite(Exception failure) {
    if (works() && !Thread.currentThread().isInterrupted()) {
      unexplained = new FailedWrite(System.nanoTime(), unexplained != null);
    }
    return noteOutage(Health.REFUSES_WRITES, failure);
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
   * Writes the object that begins with a part. A retry reads the blob again, so nothing is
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
      client.putObject(
          it ->
              it.bucket(name)
                  .key(key(copy, first))
                  .overrideConfiguration(call -> call.apiCallTimeout(WRITE_LIMIT)),
          RequestBody.fromContentProvider(object::stream, length, "application/octet-stream"));
      unexplained = null;
    } catch (SdkException | UncheckedIOException failed) {
      IOException own = unreadable.get();
      if (own != null) {
        throw own;
      }
      failedWrites.increment();
      throw noteFailedWrite(failed);
    } finally {
      writes.release();
    }
  }

  /** The stored form of a blob from a position to the end of that part. */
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

  /** Reads a part with its checksum. It is empty if its object is missing or too short. */
  SqlBlobs.Part read(Digest copy, long size, int place) throws IOException {
    // Callers try the first byte before they begin, so a leftover window must not hide an outage.
    requireReadable();
    for (int length = MAX_PARTS_PER_READ; length > 0; length /= 2) {
      Window window = Window.around(copy, place, length);
      List<SqlBlobs.Part> parts = windows.get(window);
      if (parts != null) {
        return partOf(window, parts, place);
      }
    }
    return reading(
        () -> {
          // The window is as long as it can be without beginning before this part.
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

  /** Returns whether the objects of a copy are gone. */
  boolean delete(Digest copy, long size) {

    try {
      for (int first = 0; first < SqlBlobs.partsOf(size); first += PARTS_PER_OBJECT) {
        String key = key(copy, first);
        client.deleteObject(it -> it.bucket(name).key(key));
      }
      return true;
    } catch (SdkException failed) {
      LOG.warn("A file stays in the bucket {} for now: {}", url, failed.getMessage());
      if (!(failed instanceof S3Exception)) {
        var _ = noteOutage(Health.DOWN, failed);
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
      throw unavailable("an earlier call has failed");
    }
  }

  private void requireReadable() throws IOException {
    if (!isReadable()) {
      throw unavailable("a probe has failed");
    }
  }

  /** Notes a failure, unless the caller was only interrupted. */
  private IOException noteOutage(Health left, Exception failure) {
    if (!Thread.currentThread().isInterrupted()
        && health.getAndUpdate(old -> old == Health.DOWN ? old : left) == Health.UP) {
      LOG.warn("Jobs with files wait, because the bucket {} fails: {}", url, failure.getMessage());
    }
    return failedCall(failure);
  }

  private static IOException failedCall(Exception failure) {
    IOException outage = unavailable("a call has failed");
    // As the cause, a reset connection would make Spring think that its own client has left.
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
