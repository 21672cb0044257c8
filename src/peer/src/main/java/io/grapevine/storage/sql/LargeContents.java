package io.grapevine.storage.sql;

import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.limits.BoundedMap;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;

/**
 * Stores large payloads and results in parts, so that no statement and no transaction has to hold a
 * whole one. Because they live in the database, backups include them and every requester that
 * shares it can read them. A content is written first, and then referenced by a row of another
 * table. It is deleted when no row refers to it any more.
 *
 * <p>All contents are checked when they are read: a small one against its digest, and each part of
 * a large one against a checksum, so that a range request reads only the parts that it needs. The
 * bytes of a damaged content cannot be read; see {@link Bytes#isDamaged}. Safe for use by many
 * threads.
 */
public final class LargeContents {
  private static final Logger LOG = LoggerFactory.getLogger(LargeContents.class);

  /**
   * How many damaged contents are remembered. A forgotten one is detected again when it is read.
   */
  private static final int MAX_DAMAGED = 1_000;

  /** The size of a part. Changing it would make existing contents unreadable. */
  private static final int PART_SIZE = 128 << 10;

  private static final int PARTS_PER_WRITE = 8;
  private static final int PARTS_PER_DELETE = 64;

  /**
   * The limit on concurrent writes of parts. It is low because all other writes queue behind them.
   */
  private static final int WRITES_AT_ONCE = 4;

  /**
   * How long an unreferenced content is protected from deletion after its latest part was written.
   */
  private static final Duration GRACE = Duration.ofMinutes(5);

  private static final Duration WRITE_LIMIT = Duration.ofSeconds(30);
  private static final SecureRandom RANDOM = new SecureRandom();

  private static final String UNUSED =
      " AND NOT EXISTS (SELECT 1 FROM content_users used WHERE content = large_contents.id AND"
          + " content IN ((SELECT payload_large FROM submissions WHERE job = used.job), (SELECT"
          + " result_large FROM jobs WHERE id = used.job))) AND NOT EXISTS (SELECT 1 FROM"
          + " worker_results WHERE large = large_contents.id)";

  private final Database database;
  private final Semaphore writes = new Semaphore(WRITES_AT_ONCE, true);

  /** A database in memory has its large contents in temporary files, by their ids. */
  private final Map<String, TemporaryFile> files = new ConcurrentHashMap<>();

  /** The ids of damaged large contents, and the digests of damaged small ones, in hexadecimal. */
  private final Set<String> damaged =
      Collections.synchronizedSet(Collections.newSetFromMap(new BoundedMap<>(MAX_DAMAGED)));

  private final Spool spool = new Spool(Path.of(System.getProperty("java.io.tmpdir")));

  private record TemporaryFile(Spool.Scope scope, Bytes.Source source) {}

  LargeContents(Database database) {
    this.database = database;
  }

  /**
   * Writes the parts of a large content, on a thread of its own.
   *
   * @param isWanted polled between writes; returning false aborts the copy
   * @return a future of the stored content, to pass to {@link #attach}. It is already complete if
   *     the content is small and on the heap, or is already stored. It fails with {@link
   *     StoreException} if the content cannot be written
   */
  public CompletableFuture<Content> write(Content content, BooleanSupplier isWanted) {
    if (parts(content) != null
        || (content.bytes().source() == null && !content.bytes().isLarge())) {
      return CompletableFuture.completedFuture(content);
    }
    return CompletableFuture.supplyAsync(
        () -> {
          byte[] id = new byte[16];
          RANDOM.nextBytes(id);
          try {
            return content.from(copy(id, content.bytes(), content.digest(), isWanted));
          } catch (IOException failed) {
            // No row will name the parts so far, so they need not be kept for the grace period.
            var _ =
                database
                    .writer()
                    .submit(
                        batch ->
                            batch.add(
                                "UPDATE large_contents SET kept_until = -1 WHERE id = ?",
                                (Object) id));
            throw new StoreException(
                failed instanceof Spool.FullException ? StoreFault.FULL : StoreFault.UNAVAILABLE,
                "a content cannot be stored: " + failed.getMessage(),
                failed);
          }
        },
        Thread::startVirtualThread);
  }

  private Bytes copy(byte[] id, Bytes bytes, Digest digest, BooleanSupplier isWanted)
      throws IOException {
    if (!bytes.isLarge()) {
      // Copy a small slice to the heap, because the store's cache outlives the spool file.
      return Bytes.wrap(bytes.stream().readAllBytes());
    }
    Parts parts = new Parts(this, hex(id), bytes.size(), digest);
    boolean isInFile = !database.isDurable() && bytes.source() != null;
    long count = !isInFile ? Math.ceilDiv(bytes.size(), PART_SIZE) : 0;
    InputStream in = bytes.stream();
    long first = 0;
    do {
      writes.acquireUninterruptibly();
      try {
        if (!isWanted.getAsBoolean()) {
          throw new IOException("it is not needed any more");
        }
        if (!database.room().fitsResult(bytes.size() - first * PART_SIZE)) {
          throw new Spool.FullException(bytes.size(), null);
        }
        List<Object[]> rows = new ArrayList<>();
        for (long place = first; place < Math.min(count, first + PARTS_PER_WRITE); place++) {
          byte[] part = in.readNBytes(PART_SIZE);
          rows.add(new Object[] {id, (int) place, parts.checksum((int) place, part), part});
        }
        boolean isFirst = first == 0;
        await(batch -> insert(batch, id, bytes.size(), isFirst, rows), rows.size() * PART_SIZE);
      } finally {
        writes.release();
      }
      first += PARTS_PER_WRITE;
    } while (first < count);
    if (isInFile) {
      Spool.Scope scope = spool.open();
      Bytes copy = scope.read(in, bytes.size());
      files.put(hex(id), new TemporaryFile(scope, Objects.requireNonNull(copy.source())));
    }
    return Bytes.of(parts, bytes.size());
  }

  private void insert(WriteBatch batch, byte[] id, long size, boolean isFirst, List<Object[]> rows)
      throws SQLException {
    String until = database.dialect().nowMillis() + " + " + GRACE.toMillis();
    if (isFirst) {
      batch.add(
          "INSERT INTO large_contents (id, size, kept_until) VALUES (?, ?, "
              + until
              + ") ON CONFLICT DO NOTHING",
          id,
          size);
    } else {
      keepUntil(batch, id, until);
    }
    for (Object[] row : rows) {
      batch.add(
          "INSERT INTO content_parts (content, place, checksum, part) VALUES (?, ?, ?, ?) ON"
              + " CONFLICT DO NOTHING",
          row);
    }
  }

  /**
   * Sets the time until which a content is protected. The write fails if its deletion has begun.
   */
  private static void keepUntil(WriteBatch batch, byte[] id, String time) throws SQLException {
    batch.addRequired(
        "UPDATE large_contents SET kept_until = " + time + " WHERE id = ? AND kept_until >= 0",
        () -> new StoreException("a content was deleted before it was used"),
        (Object) id);
  }

  /**
   * The values of the columns {@code media_type, digest, content, large} for a row of this write.
   *
   * @param written by {@link #write}
   */
  public List<@Nullable Object> attach(WriteBatch batch, Content written) throws SQLException {
    Parts parts = parts(written);
    byte[] id = parts == null ? null : HexFormat.of().parseHex(parts.id());
    if (id != null) {
      keepUntil(batch, id, "0");
    }
    byte[] own = id == null ? written.bytes().array() : new byte[0];
    return Arrays.asList(written.mediaType(), written.digest().toBytes(), own, id);
  }

  /**
   * Like {@link #write} and {@link #attach} together, but all in one transaction, which only
   * inserts rows. Repeating it for the same job changes nothing.
   */
  public List<@Nullable Object> insert(WriteBatch batch, JobId job, Content content)
      throws SQLException {
    byte[] bytes = content.bytes().array();
    byte[] digest = content.digest().toBytes();
    if (!content.bytes().isLarge()) {
      return Arrays.asList(content.mediaType(), digest, bytes, null);
    }
    byte[] id = Columns.id(job);
    Parts parts = new Parts(this, hex(id), bytes.length, content.digest());
    List<Object[]> rows = new ArrayList<>();
    for (int from = 0; from < bytes.length; from += PART_SIZE) {
      byte[] part = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + PART_SIZE));
      rows.add(new Object[] {id, rows.size(), parts.checksum(rows.size(), part), part});
    }
    insert(batch, id, bytes.length, true, rows);
    return Arrays.asList(content.mediaType(), digest, new byte[0], id);
  }

  /**
   * Reads a content from five columns of a row. Parts are read when they are needed.
   *
   * @param prefix the start of the columns' names. For example, "result" stands for {@code result},
   *     {@code result_type}, {@code result_digest}, {@code result_large} and {@code
   *     result_large_size}, which is the size in {@code large_contents}
   */
  public Content read(ResultSet row, String prefix) throws SQLException {
    String mediaType = row.getString(prefix + "_type");
    byte[] digest = row.getBytes(prefix + "_digest");
    byte[] id = row.getBytes(prefix + "_large");
    long size = row.getLong(prefix + "_large_size");
    try {
      Digest expected = Digest.ofDigest(digest);
      if (id != null && size > 0) {
        return new Content(
            mediaType, Bytes.of(new Parts(this, hex(id), size, expected), size), expected);
      }
      byte[] bytes = row.getBytes(prefix);
      Content found = Content.of(mediaType, bytes);
      return found.digest().equals(expected)
          ? found
          : new Content(mediaType, damagedBytes(hex(digest), bytes.length), expected);
    } catch (IllegalArgumentException malformed) {
      return lost(Digest.of(digest));
    }
  }

  /** Returns a damaged placeholder for a content whose row is missing or malformed. */
  public Content lost(Digest digest) {
    return new Content("application/octet-stream", damagedBytes(digest.hex(), 1), digest);
  }

  private Bytes damagedBytes(String id, long size) {
    // Claim at least one byte, because an empty content is never read and would not report the
    // damage.
    return Bytes.of(new Damaged(found(id)), Math.max(1, size));
  }

  /** Remembers that a content is damaged, and logs it once. Returns the message for its reads. */
  private String found(String id) {
    String message = "the content %s is damaged in the store %s".formatted(id, database.name());
    if (damaged.add(id)) {
      LOG.error("A payload or result cannot be used: {}. Check its disk.", message);
    }
    return message;
  }

  /**
   * Deletes the contents that no row names, a few parts in each transaction.
   *
   * @throws CompletionException or {@link DataAccessException} if the database does not work
   */
  public void deleteUnused(BooleanSupplier mayContinue) {
    String unused = "kept_until < " + database.dialect().nowMillis() + UNUSED;
    record Unused(String id, long size) {}
    List<Unused> found =
        database
            .reads()
            .sql("SELECT id, size FROM large_contents WHERE " + unused)
            .query((row, _) -> new Unused(hex(row.getBytes("id")), row.getLong("size")))
            .list();
    for (Unused content : found) {
      byte[] id = HexFormat.of().parseHex(content.id());
      // Marking the content first settles the race with a concurrent write that refers to it.
      String mark = "UPDATE large_contents SET kept_until = -1 WHERE id = ? AND " + unused;
      String marked = "(SELECT id FROM large_contents WHERE id = ? AND kept_until < 0)";
      for (long done = 0; done * PART_SIZE < content.size(); done += PARTS_PER_DELETE) {
        if (!mayContinue.getAsBoolean()) {
          return;
        }
        int end = (int) done + PARTS_PER_DELETE;
        await(
            batch -> {
              batch.add(mark, (Object) id);
              batch.add(
                  "DELETE FROM content_parts WHERE content = " + marked + " AND place < ?",
                  id,
                  end);
            },
            0);
      }
      await(
          batch -> {
            batch.execute("DELETE FROM content_users WHERE content = " + marked, (Object) id);
            batch.add("DELETE FROM large_contents WHERE id = " + marked, (Object) id);
          },
          0);
      if (files.containsKey(content.id()) && !exists(id, "size > 0")) {
        Optional.ofNullable(files.remove(content.id())).ifPresent(file -> file.scope().close());
      }
    }
  }

  /** Deletes the temporary files of an in-memory database. */
  void close() {
    files.values().forEach(file -> file.scope().close());
  }

  private boolean exists(byte[] id, String condition) {
    return !database
        .reads()
        .sql("SELECT 1 FROM large_contents WHERE id = ? AND " + condition)
        .param(id)
        .query()
        .listOfRows()
        .isEmpty();
  }

  private void await(Write write, int bytes) {
    database
        .writer()
        .submit(write, bytes)
        .orTimeout(WRITE_LIMIT.toSeconds(), TimeUnit.SECONDS)
        .join();
  }

  private @Nullable Parts parts(Content content) {
    return content.bytes().source() instanceof Parts parts && parts.owner().equals(this)
        ? parts
        : null;
  }

  private static String hex(byte[] id) {
    return HexFormat.of().formatHex(id);
  }

  private record Damaged(String message) implements Bytes.Source {
    @Override
    public byte[] read(long position) throws IOException {
      throw new DamagedDataException(message);
    }

    @Override
    public boolean isDamaged() {
      return true;
    }
  }

  private record Part(long checksum, Bytes bytes) {}

  private record Parts(LargeContents owner, String id, long size, Digest digest)
      implements Bytes.Source {

    /**
     * Computes a part's checksum. It includes the content's digest and size and the part's index,
     * so that a misplaced part is detected too.
     */
    long checksum(int place, byte[] part) {
      byte[] numbers = ByteBuffer.allocate(2 * Long.BYTES).putLong(size).putLong(place).array();
      return Columns.checksum(digest.toBytes(), numbers, part);
    }

    @Override
    public boolean isDamaged() {
      return owner.damaged.contains(id);
    }

    @Override
    public byte[] read(long position) throws IOException {
      TemporaryFile file = owner.files.get(id);
      if (file != null) {
        return file.source().read(position);
      }
      Spool.yieldProcessor();
      try {
        byte[] part = checkedPart((int) (position / PART_SIZE));
        int offset = (int) (position % PART_SIZE);
        return offset == 0 ? part : Arrays.copyOfRange(part, offset, part.length);
      } catch (DataAccessException unreachable) {
        throw new IOException("the store cannot be read", unreachable);
      }
    }

    private byte[] checkedPart(int place) throws IOException {
      byte[] key = HexFormat.of().parseHex(id);
      Optional<Part> part =
          owner
              .database
              .reads()
              .sql("SELECT checksum, part FROM content_parts WHERE content = ? AND place = ?")
              .params(key, place)
              .query(
                  (row, _) -> new Part(row.getLong("checksum"), Bytes.wrap(row.getBytes("part"))))
              .optional();
      if (part.isEmpty() && !owner.exists(key, "kept_until >= 0")) {
        throw new IOException("the content was deleted while it was read");
      }
      return part.filter(
              found -> !isDamaged() && found.checksum == checksum(place, found.bytes.array()))
          .orElseThrow(() -> new DamagedDataException(owner.found(id)))
          .bytes
          .array();
    }
  }
}
