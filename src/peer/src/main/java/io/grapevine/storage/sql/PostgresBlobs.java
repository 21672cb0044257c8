package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.machine.BlobFile;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;

/**
 * The blobs of a PostgreSQL store. They are in parts, so that no statement has to hold a whole one,
 * and each part has a checksum. The statements are in {@code blobs.sql}.
 *
 * <p>A row of {@code blobs} is one <em>copy</em>. Writers never wait for each other, so a digest
 * can have several, of which all but one are deleted later. A reader takes each part from any
 * complete copy.
 */
final class PostgresBlobs implements BlobStore {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresBlobs.class);

  /** The size of a part. Changing it would make existing blobs unreadable. */
  private static final int PART_SIZE = 128 << 10;

  private static final int PARTS_PER_WRITE = 8;
  private static final int PARTS_PER_DELETE = 64;
  private static final int BLOBS_PER_WRITE = 500;

  /**
   * The limit on concurrent writes of parts. It is low because all other writes queue behind them.
   */
  private static final int WRITES_AT_ONCE = 4;

  private static final Duration WRITE_LIMIT = Duration.ofSeconds(30);

  private final Database database;
  private final WriteBatch.ListWrite<Digest> requireAll = this::requireAll;
  private final Statements sql =
      new Statements(PostgresBlobs.class, "blobs.sql", Dialect.POSTGRESQL);
  private final Semaphore writes = new Semaphore(WRITES_AT_ONCE, true);

  private record Part(Digest copy, long checksum, Bytes bytes) {}

  private record Copy(Digest id, long size) {}

  PostgresBlobs(Database database) {
    this.database = database;
  }

  @Override
  public void put(JobId job, Stream<Blob> blobs) throws IOException {
    for (var lists = blobs.gather(Gatherers.windowFixed(BLOBS_PER_WRITE)).iterator();
        lists.hasNext(); ) {
      List<Blob> some = lists.next();
      List<Digest> digests = some.stream().map(Blob::digest).toList();
      Set<Digest> present = await(database.writer().call(batch -> lock(batch, "protect", digests)));
      for (Blob blob : some) {
        if (present.add(blob.digest())) {
          copy(blob);
        }
      }
    }
  }

  private void copy(Blob blob) throws IOException {
    byte[] id = idOf(UUID.randomUUID(), blob);
    InputStream in = blob.bytes().stream();
    long count = Math.ceilDiv(blob.size(), PART_SIZE);
    for (int first = 0; first == 0 || first < count; first += PARTS_PER_WRITE) {
      writes.acquireUninterruptibly();
      try {
        List<Write> rows = new ArrayList<>();
        if (first == 0) {
          rows.add(
              batch ->
                  batch.add(sql.get("insert_copy"), id, blob.digest().toBytes(), blob.size(), 0));
        }
        for (int place = first; place < Math.min(count, first + PARTS_PER_WRITE); place++) {
          Object[] part = nextPart(id, blob, place, in);
          rows.add(batch -> batch.add(sql.get("insert_part"), part));
        }
        int isComplete = first + PARTS_PER_WRITE >= count ? 1 : 0;
        rows.add(
            batch ->
                batch.addRequired(
                    sql.get("extend_copy"),
                    () -> BlobStore.missing(blob.digest()),
                    isComplete,
                    id));
        await(database.writer().submit(Write.all(rows), (long) PARTS_PER_WRITE * PART_SIZE));
      } catch (IOException | RuntimeException failed) {
        // No other writer can have seen a copy that is incomplete.
        var _ = database.writer().submit(batch -> batch.add(sql.get("drop_copy"), id, 0));
        throw failed;
      } finally {
        writes.release();
      }
    }
  }

  @Override
  public void insert(WriteBatch batch, JobId job, Blob blob) throws SQLException, IOException {
    byte[] id = idOf(job.value(), blob);
    if (batch.execute(sql.get("insert_copy"), id, blob.digest().toBytes(), blob.size(), 1) > 0) {
      InputStream in = blob.bytes().stream();
      for (int place = 0; place < Math.ceilDiv(blob.size(), PART_SIZE); place++) {
        batch.execute(sql.get("insert_part"), nextPart(id, blob, place, in));
      }
    }
  }

  private static byte[] idOf(UUID writer, Blob blob) {
    return Digest.of((writer + " " + blob.digest()).getBytes(UTF_8)).toBytes();
  }

  private static Object[] nextPart(byte[] id, Blob blob, int place, InputStream in)
      throws IOException {
    byte[] part = in.readNBytes(PART_SIZE);
    return new Object[] {id, place, checksum(blob.digest(), place, part), part};
  }

  /** It includes the digest and the part's index, so that a misplaced part is detected too. */
  private static long checksum(Digest digest, int place, byte[] part) {
    return Columns.checksum(
        digest.toBytes(), ByteBuffer.allocate(Integer.BYTES).putInt(place).array(), part);
  }

  @Override
  public void require(WriteBatch batch, Blob blob) {
    batch.gather(requireAll, blob.digest());
  }

  private void requireAll(WriteBatch batch, List<Digest> digests) throws SQLException {
    Set<Digest> present = lock(batch, "require", digests);
    for (Digest digest : digests) {
      if (!present.contains(digest)) {
        throw BlobStore.missing(digest);
      }
    }
  }

  /** Runs a statement that locks blobs against deletion, and returns those that are there. */
  private Set<Digest> lock(WriteBatch batch, String statement, List<Digest> digests)
      throws SQLException {
    return new HashSet<>(
        batch.query(
            sql.get(statement),
            (row, _) -> Columns.digest(row, "digest"),
            Dialect.POSTGRESQL.anyDigestOf(digests)));
  }

  @Override
  public boolean contains(Digest digest, long size) {
    return !database
        .reads()
        .sql(sql.get("find_copy"))
        .params(digest.toBytes(), size)
        .query()
        .listOfRows()
        .isEmpty();
  }

  @Override
  public Bytes open(Digest digest, long size) {
    return Bytes.of(
        position -> {
          BlobFile.yieldProcessor();
          try {
            byte[] part = checkedPart(digest, size, (int) (position / PART_SIZE));
            int offset = (int) (position % PART_SIZE);
            return offset == 0 ? part : Arrays.copyOfRange(part, offset, part.length);
          } catch (DataAccessException unreachable) {
            throw new IOException("the store cannot be read", unreachable);
          }
        },
        size);
  }

  private byte[] checkedPart(Digest digest, long size, int place) throws DamagedDataException {
    Part part =
        database
            .reads()
            .sql(sql.get("read_part"))
            .params(digest.toBytes(), size, place)
            .query(
                (row, _) ->
                    new Part(
                        Columns.digest(row, "id"),
                        row.getLong("checksum"),
                        Bytes.wrap(row.getBytes("part"))))
            .optional()
            .orElseThrow(() -> new DamagedDataException("the file " + digest + " is missing"));
    if (part.checksum() != checksum(digest, place, part.bytes().array())) {
      LOG.error("The file {} is damaged in the store {}. Check its disk.", digest, database.name());
      // This does not wait, since the writer itself reads large lists of files.
      var _ =
          database
              .writer()
              .submit(batch -> batch.add(sql.get("drop_copy"), part.copy().toBytes(), 1));
      throw new DamagedDataException("the file " + digest + " is damaged");
    }
    return part.bytes().array();
  }

  @Override
  public void deleteUnused(BooleanSupplier mayContinue) {
    try (Stream<Digest> leftBehind = database.folder().unpinned()) {
      leftBehind.forEach(database.folder()::deleteUnlessPinned);
    }
    List<Copy> unused =
        database.scan(
            sql.get("unused_copies"),
            (row, _) -> new Copy(Columns.digest(row, "id"), row.getLong("size")));
    for (Copy copy : unused) {
      for (int end = PARTS_PER_DELETE; mayContinue.getAsBoolean(); end += PARTS_PER_DELETE) {
        int upTo = end;
        if (!await(database.writer().call(batch -> deleteParts(batch, copy, upTo)))) {
          break;
        }
      }
    }
  }

  /**
   * Deletes the parts before an index if the copy is still unused. Returns whether more are to go.
   */
  private boolean deleteParts(WriteBatch batch, Copy copy, int end) throws SQLException {
    Object id = copy.id().toBytes();
    // A write that names the blob locks its row too. The look at the uses is a second statement,
    // since only that sees what such a write has committed meanwhile.
    if (!StoreLock.BLOBS.tryAcquire(batch, Dialect.POSTGRESQL)
        || !batch.exists(sql.get("lock_copy"), id)
        || batch.execute(sql.get("drop_if_unused"), id) == 0) {
      return false;
    }
    batch.execute(sql.get("delete_parts"), id, end);
    return (long) end * PART_SIZE < copy.size() || batch.execute(sql.get("delete_copy"), id) == 0;
  }

  private static <T> T await(CompletableFuture<T> write) {
    return write.orTimeout(WRITE_LIMIT.toSeconds(), TimeUnit.SECONDS).join();
  }
}
