package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.store.JobFiles;
import io.grapevine.files.BlobFile;
import io.grapevine.files.Orphans;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;

/**
 * The blob storage for PostgreSQL stores, and for any store with a {@link Bucket}. Blobs are split
 * into checksummed parts, so that no statement has to hold an entire blob. The statements are in
 * {@code blobs.sql}.
 *
 * <p>Each row of {@code blobs} is one <em>copy</em> of a blob. Writers never wait for each other,
 * so a digest can have several copies; all but one are deleted later. A reader may fetch each part
 * from any complete copy.
 *
 * <p>A copy's parts are stored either as rows or as objects in the bucket. Its row is inserted
 * before the first object is written and deleted after the last object is deleted, so a crash
 * leaves no untracked objects.
 */
final class SqlBlobs implements BlobStore {
  private static final Logger LOG = LoggerFactory.getLogger(SqlBlobs.class);

  /** The size of a part. Changing it would make existing blobs unreadable. */
  static final int PART_SIZE = 128 << 10;

  /**
   * Minimum size of a blob in the bucket. Smaller blobs are stored in rows, because a job may have
   * hundreds of them and each would need a request.
   */
  private static final int MIN_OBJECT_SIZE = 16 << 10;

  private static final int PARTS_PER_WRITE = 8;
  private static final int PARTS_PER_DELETE = 64;
  private static final int BLOBS_PER_WRITE = 500;

  /**
   * Maximum number of concurrent copies or deletions. Concurrency helps because small files are
   * dominated by round-trip latency.
   */
  private static final int MAX_CONCURRENT_COPIES = 8;

  /**
   * The limit on concurrent writes of parts. It is low because all other writes queue behind them.
   */
  private static final int MAX_CONCURRENT_WRITES = 4;

  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private final Database database;
  private final @Nullable Bucket bucket;

  /**
   * The local files that an SQLite store wrote before its bucket was configured; null on
   * PostgreSQL.
   */
  private final @Nullable FolderBlobs folderBlobs;

  private final WriteBatch.ListWrite<Blob> requireAll = this::requireAll;
  private final Statements sql;
  private final Semaphore writes = new Semaphore(MAX_CONCURRENT_WRITES, true);

  record Part(long checksum, Bytes bytes) {}

  enum CopyState {
    READABLE,
    /** The bucket works, but a read of this copy has failed, perhaps only for now. */
    UNREADABLE,
    MISSING
  }

  /**
   * The result of looking up a part: the id of its copy, and its data unless that is in the bucket.
   */
  private record Found(Digest copy, @Nullable Part inRow) {}

  private record Copy(Digest id, long size, boolean isInBucket) {
    static Copy of(ResultSet row, int number) throws SQLException {
      return new Copy(Columns.digest(row, "id"), row.getLong("size"), row.getInt("in_bucket") == 1);
    }
  }

  SqlBlobs(Database database, @Nullable Bucket bucket) {
    this.database = database;
    this.bucket = bucket;
    this.folderBlobs = database.dialect() == Dialect.SQLITE ? new FolderBlobs(database) : null;
    this.sql = database.statements(SqlBlobs.class, "blobs.sql");
  }

  /** Returns whether the store has files that cannot be read without its bucket. */
  static boolean needsBucket(Database database) {
    String onlyObjects = database.dialect() == Dialect.SQLITE ? "" : " WHERE in_bucket = 1";
    return hasRows(
        database, database.sql("SELECT 1 FROM ${schema}.blobs" + onlyObjects + " LIMIT 1"));
  }

  private static boolean hasRows(Database database, Sql query) {
    return !database.query(query, (_, _) -> true).list().isEmpty();
  }

  @Override
  public Optional<JobFiles.Outage> outage() {
    // A method reference would load Bucket, and with it the optional AWS SDK.
    return bucket == null ? Optional.empty() : bucket.outage();
  }

  @Override
  public long failedWrites() {
    return bucket == null ? 0 : bucket.failedWrites();
  }

  @Override
  public void put(JobId job, Stream<Blob> blobs) throws IOException {
    put(blobs, bucket);
  }

  private void put(Stream<Blob> blobs, @Nullable Bucket target) throws IOException {
    for (var lists = blobs.gather(Gatherers.windowFixed(BLOBS_PER_WRITE)).iterator();
        lists.hasNext(); ) {
      List<Blob> some = lists.next();
      Set<Digest> present =
          await(database.writer().call(batch -> lock(batch, "protect", some, target != null)));
      Set<Digest> seen = new HashSet<>();
      try {
        some.stream()
            .filter(
                blob ->
                    seen.add(blob.digest())
                        && (!present.contains(blob.digest()) || targetOf(blob, target) != null))
            .gather(
                Gatherers.mapConcurrent(
                    MAX_CONCURRENT_COPIES,
                    blob -> {
                      if (present.contains(blob.digest())) {
                        replaceBadCopies(blob, targetOf(blob, target));
                      } else {
                        copy(blob, targetOf(blob, target));
                      }
                      return blob;
                    }))
            .forEach(_ -> {});
      } catch (UncheckedIOException failed) {
        throw requireNonNull(failed.getCause());
      }
    }
  }

  @Override
  public void putList(JobId job, Blob list) throws IOException {
    put(Stream.of(list), null);
  }

  private static @Nullable Bucket targetOf(Blob blob, @Nullable Bucket wanted) {
    return blob.size() < MIN_OBJECT_SIZE ? null : wanted;
  }

  /**
   * Writes a new copy unless the existing ones can be read. A database restored from a backup may
   * reference objects that have since been deleted, and a bucket may have lost a disk. The old
   * copies become suspect only afterwards, so that a failed write changes nothing.
   *
   * @throws UncheckedIOException if the bucket is unavailable
   */
  private void replaceBadCopies(Blob blob, @Nullable Bucket target) {
    List<Copy> copies = copiesOf(blob.digest(), blob.size());
    List<Copy> bad = copies.stream().filter(it -> stateOf(it) != CopyState.READABLE).toList();
    if (copies.isEmpty() || !bad.isEmpty()) {
      copy(blob, target);
      bad.forEach(this::distrust);
    }
  }

  private List<Copy> copiesOf(Digest digest, long size) {
    return database
        .query(sql.get("find_copies").with("digest", digest).with("size", size), Copy::of)
        .list();
  }

  private CopyState stateOf(Copy copy) {
    return copy.isInBucket() && bucket != null
        ? bucket.stateOf(copy.id(), copy.size())
        : CopyState.READABLE;
  }

  private void distrust(Copy copy) {
    Sql distrust = sql.get("distrust_copy").with("id", copy.id()).with("complete", 1);
    await(database.writer().submit(batch -> batch.add(distrust)));
  }

  private void copy(Blob blob, @Nullable Bucket target) {
    byte[] id = idOf(UUID.randomUUID(), blob);
    Write insert =
        batch ->
            batch.add(
                sql.get("insert_copy")
                    .with("id", id)
                    .with("digest", blob.digest())
                    .with("size", blob.size())
                    .with("complete", 0)
                    .with("in_bucket", target != null));
    try {
      if (target == null) {
        copyToRows(id, blob, insert);
      } else {
        target.requireWorking();
        await(database.writer().submit(Write.all(List.of(insert, extend(id, blob, 0)))));
        for (int first = 0; first < partsOf(blob.size()); first += Bucket.PARTS_PER_OBJECT) {
          target.write(Digest.ofDigest(id), blob, first);
          await(database.writer().submit(extend(id, blob, first + Bucket.PARTS_PER_OBJECT)));
        }
      }
    } catch (IOException | RuntimeException failed) {
      // Dropping an incomplete copy is safe, because no other writer can have seen it.
      var _ =
          database
              .writer()
              .submit(batch -> batch.add(sql.get("drop_copy").with("id", id).with("complete", 0)));
      throw failed instanceof IOException checked
          ? new UncheckedIOException(checked)
          : (RuntimeException) failed;
    }
  }

  private void copyToRows(byte[] id, Blob blob, Write insert) throws IOException {
    int count = partsOf(blob.size());
    for (int first = 0; first == 0 || first < count; first += PARTS_PER_WRITE) {
      writes.acquireUninterruptibly();
      try {
        List<Write> rows = new ArrayList<>(first == 0 ? List.of(insert) : List.of());
        for (int place = first; place < Math.min(count, first + PARTS_PER_WRITE); place++) {
          Sql part = row(id, blob, place);
          rows.add(batch -> batch.add(part));
        }
        rows.add(extend(id, blob, first + PARTS_PER_WRITE));
        await(database.writer().submit(Write.all(rows), (long) PARTS_PER_WRITE * PART_SIZE));
      } finally {
        writes.release();
      }
    }
  }

  /**
   * Returns a write that extends a copy's protection from deletion by an hour, and marks the copy
   * as complete if {@code end} reaches its number of parts.
   */
  private Write extend(byte[] id, Blob blob, int end) {
    boolean isComplete = end >= partsOf(blob.size());
    return batch ->
        batch.addRequired(
            sql.get("extend_copy").with("complete", isComplete).with("id", id),
            () -> BlobStore.missing(blob.digest()));
  }

  @Override
  public void insert(WriteBatch batch, JobId job, Blob blob) throws SQLException, IOException {
    byte[] id = idOf(job.value(), blob);
    if (batch.execute(
            sql.get("insert_copy")
                .with("id", id)
                .with("digest", blob.digest())
                .with("size", blob.size())
                .with("complete", 1)
                .with("in_bucket", 0))
        > 0) {
      for (int place = 0; place < partsOf(blob.size()); place++) {
        batch.execute(row(id, blob, place));
      }
    }
  }

  private static byte[] idOf(UUID writer, Blob blob) {
    return Digest.of((writer + " " + blob.digest()).getBytes(UTF_8)).toBytes();
  }

  static int partsOf(long size) {
    return (int) Math.ceilDiv(size, PART_SIZE);
  }

  static byte[] part(Blob blob, int place) throws IOException {
    try {
      return blob.bytes().slice((long) place * PART_SIZE, (place + 1L) * PART_SIZE).array();
    } catch (UncheckedIOException unreadable) {
      throw requireNonNull(unreadable.getCause());
    }
  }

  private Sql row(byte[] id, Blob blob, int place) throws IOException {
    byte[] part = part(blob, place);
    return sql.get("insert_part")
        .with("copy_id", id)
        .with("place", place)
        .with("checksum", checksum(blob.digest(), place, part))
        .with("part", part);
  }

  /**
   * Computes a part's checksum. It covers the digest and the part's index, so that a misplaced part
   * is detected too.
   */
  static long checksum(Digest digest, int place, byte[] part) {
    return Columns.checksum(
        digest.toBytes(), ByteBuffer.allocate(Integer.BYTES).putInt(place).array(), part);
  }

  @Override
  public void require(WriteBatch batch, Blob blob) {
    batch.gather(requireAll, blob);
  }

  private void requireAll(WriteBatch batch, List<Blob> blobs) throws SQLException {
    Set<Digest> present = lock(batch, "require", blobs, true);
    for (Blob blob : blobs) {
      if (!present.contains(blob.digest()) && !isInFolder(blob.digest(), blob.size())) {
        throw BlobStore.missing(blob.digest());
      }
    }
  }

  private boolean isInFolder(Digest digest, long size) {
    return folderBlobs != null && folderBlobs.contains(digest, size);
  }

  /**
   * Runs a statement that locks blobs against deletion, and returns the digests of those that
   * exist.
   */
  private Set<Digest> lock(
      WriteBatch batch, String statement, List<Blob> blobs, boolean alsoInBucket)
      throws SQLException {
    Set<Digest> present = new HashSet<>();
    var _ =
        batch.query(
            sql.get(database.dialect() == Dialect.SQLITE ? statement + "_alone" : statement)
                .with("digests", blobs.stream().map(Blob::digest).toList()),
            (row, _) ->
                (alsoInBucket || row.getInt("in_bucket") == 0)
                    && present.add(Columns.digest(row, "digest")));
    return present;
  }

  @Override
  public boolean contains(Digest digest, long size) {
    return isInFolder(digest, size)
        || hasRows(database, sql.get("find_copies").with("digest", digest).with("size", size));
  }

  @Override
  public boolean isLost(Digest digest, long size) {
    try {
      if (isInFolder(digest, size)) {
        return false;
      }
      List<Copy> copies = copiesOf(digest, size);
      List<Copy> missing = copies.stream().filter(it -> stateOf(it) == CopyState.MISSING).toList();
      missing.forEach(this::distrust);
      return missing.size() == copies.size();
    } catch (UncheckedIOException | CompletionException outage) {
      return false;
    }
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

  /**
   * Reads and verifies a part, trying each copy in turn. A redundant copy may be deleted during a
   * read from the bucket, so the blob counts as corrupt only if all copies fail.
   */
  private byte[] checkedPart(Digest digest, long size, int place) throws IOException {
    List<Digest> tried = new ArrayList<>();
    for (Found found; (found = find(digest, size, place, tried)) != null; tried.add(found.copy())) {
      Part part =
          found.inRow() == null ? requireBucket().read(found.copy(), size, place) : found.inRow();
      if (part.checksum() == checksum(digest, place, part.bytes().array())) {
        return part.bytes().array();
      }
      // Do not wait for the write: this may be running on the writer thread, which reads large file
      // lists.
      Sql drop = sql.get(found.inRow() == null ? "distrust_copy" : "drop_copy");
      Digest id = found.copy();
      var _ = database.writer().submit(batch -> batch.add(drop.with("id", id).with("complete", 1)));
    }
    if (tried.isEmpty() && isInFolder(digest, size)) {
      return part(new Blob(requireNonNull(folderBlobs).open(digest, size), digest), place);
    }
    if (tried.isEmpty()) {
      throw new DamagedDataException("the file " + digest + " is missing");
    }
    LOG.error(
        "The file {} is damaged in the store {}. Check its disk or bucket.",
        digest,
        database.name());
    throw new DamagedDataException("the file " + digest + " is damaged");
  }

  private @Nullable Found find(Digest digest, long size, int place, List<Digest> except) {
    return database
        .query(
            sql.get("read_part")
                .with("digest", digest)
                .with("size", size)
                .with("except", except)
                .with("place", place),
            (row, _) -> new Found(Columns.digest(row, "id"), partIn(row)))
        .optional()
        .orElse(null);
  }

  private Bucket requireBucket() throws IOException {
    if (bucket == null) {
      throw new IOException(
          "the file is in a bucket, and grapevine.storage.bucket is not set on this peer");
    }
    return bucket;
  }

  private static @Nullable Part partIn(ResultSet row) throws SQLException {
    byte[] bytes = requireNonNullElse(row.getBytes("part"), new byte[0]);
    return row.getInt("in_bucket") == 1
        ? null
        : new Part(row.getLong("checksum"), Bytes.wrap(bytes));
  }

  @Override
  public Place place() {
    return bucket == null ? Place.DATABASE : Place.BUCKET;
  }

  @Override
  public Optional<Path> blockingBackup() {
    return Optional.ofNullable(folderBlobs).flatMap(FolderBlobs::blockingBackup);
  }

  @Override
  public void mayBeUnused(WriteBatch batch, List<Digest> digests) throws SQLException {
    batch.execute(sql.get("make_due").with("digests", digests));
    if (folderBlobs != null) {
      folderBlobs.mayBeUnused(batch, digests);
    }
  }

  @Override
  public void deleteUnused(BooleanSupplier mayContinue) {
    List<Digest> due = due();
    List<Copy> unused = unusedAmong(due);
    if (folderBlobs == null) {
      Orphans leftBehind = database.folder().orphans();
      do {
        leftBehind.next().forEach(database.folder()::deleteUnlessPinned);
      } while (leftBehind.hasNext());
    } else if (!folderBlobs.deleteUnlessBackupRuns(mayContinue, !unused.isEmpty())) {
      return;
    }
    delete(unused, mayContinue);
    // Stop if the same blobs are returned again, which happens when they cannot be deleted, as
    // during a bucket outage.
    for (List<Digest> before = List.of();
        due.size() == BLOBS_PER_WRITE && !due.equals(before) && mayContinue.getAsBoolean(); ) {
      before = due;
      due = due();
      delete(unusedAmong(due), mayContinue);
    }
  }

  private List<Digest> due() {
    return database
        .query(
            sql.get("due_blobs")
                .with("now_millis", database.clock().millis())
                .with("limit", BLOBS_PER_WRITE),
            (row, _) -> Columns.digest(row, "digest"))
        .list();
  }

  /**
   * Returns the unused copies of the given blobs, and removes the other copies from the deletion
   * candidates.
   */
  private List<Copy> unusedAmong(List<Digest> due) {
    GroupWriter.Call<List<Copy>> findUnused =
        batch -> {
          if (!StoreLock.BLOBS.tryAcquire(batch)) {
            return List.of();
          }
          batch.execute(sql.get("settle_copies").with("digests", due));
          batch.execute(sql.get("make_unused_due").with("digests", due));
          return batch.query(sql.get("unused_copies").with("digests", due), Copy::of);
        };
    return due.isEmpty() ? List.of() : await(database.writer().call(findUnused));
  }

  private void delete(List<Copy> unused, BooleanSupplier mayContinue) {
    unused.stream()
        .filter(copy -> !copy.isInBucket())
        .forEach(copy -> deleteRows(copy, mayContinue));
    unused.stream()
        .filter(Copy::isInBucket)
        .takeWhile(_ -> mayContinue.getAsBoolean())
        .gather(Gatherers.mapConcurrent(MAX_CONCURRENT_COPIES, this::deleteObjects))
        .forEach(_ -> {});
  }

  private boolean deleteObjects(Copy copy) {
    Digest id = copy.id();
    return bucket != null
        && bucket.isReadable()
        && await(database.writer().call(batch -> drop(batch, copy)))
        && bucket.delete(copy.id(), copy.size())
        && await(
            database
                .writer()
                .call(batch -> batch.execute(sql.get("delete_copy").with("id", id)) > 0));
  }

  private void deleteRows(Copy copy, BooleanSupplier mayContinue) {
    for (int end = PARTS_PER_DELETE; mayContinue.getAsBoolean(); end += PARTS_PER_DELETE) {
      int upTo = end;
      if (!await(database.writer().call(batch -> deleteParts(batch, copy, upTo)))) {
        break;
      }
    }
  }

  /**
   * Marks a copy as deleted if it is still unused, and returns whether it was marked. The mark
   * hides the copy from readers and writers.
   */
  private boolean drop(WriteBatch batch, Copy copy) throws SQLException {
    Digest id = copy.id();
    // A write that references the blob locks the same row. Check for references in a second
    // statement, because the locking statement's snapshot would miss a reference that was committed
    // just before the lock was acquired.
    return StoreLock.BLOBS.tryAcquire(batch)
        && batch.exists(sql.get("lock_copy").with("id", id))
        && batch.execute(sql.get("drop_if_unused").with("id", id)) > 0;
  }

  /**
   * Deletes the parts before index {@code end} if the copy is still unused. Returns whether more
   * parts remain.
   */
  private boolean deleteParts(WriteBatch batch, Copy copy, int end) throws SQLException {
    Digest id = copy.id();
    if (!drop(batch, copy)) {
      return false;
    }
    batch.execute(sql.get("delete_parts").with("copy_id", id).with("end", end));
    return (long) end * PART_SIZE < copy.size()
        || batch.execute(sql.get("delete_copy").with("id", id)) == 0;
  }

  private static <T> T await(CompletableFuture<T> write) {
    return write.orTimeout(WRITE_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }
}
