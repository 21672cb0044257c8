package io.grapevine.storage.sql;

import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the blobs of an SQLite store in the peer's folder. Existence checks and deletions both run
 * on the store's single writer thread, so a row never references a deleted blob.
 */
final class FolderBlobs implements BlobStore {
  /**
   * The name of the marker file that indicates a running backup. No blobs are deleted while it
   * exists.
   */
  static final String BACKUP_MARK = "backup";

  /**
   * The age after which a backup marker is ignored, on the assumption that the backup was killed.
   */
  private static final Duration MAX_BACKUP_TIME = Duration.ofDays(1);

  private static final Logger LOG = LoggerFactory.getLogger(FolderBlobs.class);

  /** Selects the local files that are unreferenced, or that have been copied to the bucket. */
  private static final String UNUSED =
      """
      SELECT value FROM json_each(:digests)
      WHERE NOT EXISTS (SELECT 1 FROM ${schema}.file_uses WHERE digest = unhex(value))
        OR EXISTS (SELECT 1 FROM ${schema}.blobs WHERE digest = unhex(value) AND complete = 1 AND kept_until >= 0)
      """;

  private final Database database;
  private final FileFolder folder;
  private final FileFolder.Scope reader;

  /** The sizes of the unused blobs that are awaiting deletion. */
  private final Map<Digest, Long> unused = new LinkedHashMap<>();

  private volatile long unusedBytes;
  private volatile boolean isBlockedByBackup;

  FolderBlobs(Database database) {
    this.database = database;
    this.folder = database.folder();
    this.reader = folder.open(DiskSpace::forFiles);
  }

  @Override
  public Bytes open(Digest digest, long size) {
    return reader.open(digest, size);
  }

  @Override
  public boolean contains(Digest digest, long size) {
    return reader.exists(digest, size);
  }

  @Override
  public void put(JobId job, Stream<Blob> blobs) throws IOException {
    folder.forUploadOf(job).addDurably(blobs);
  }

  @Override
  public void require(WriteBatch batch, Blob blob) {
    if (!contains(blob.digest(), blob.size())) {
      throw BlobStore.missing(blob.digest());
    }
  }

  @Override
  public void insert(WriteBatch batch, JobId job, Blob blob) throws IOException {
    // This runs on the writer thread, so it cannot wait for an eviction to free disk space.
    folder.of(job).addDurably(Stream.of(blob));
  }

  @Override
  public Place place() {
    return Place.FOLDER;
  }

  @Override
  public void mayBeUnused(WriteBatch batch, List<Digest> digests) {
    digests.forEach(folder.orphans()::suspect);
  }

  @Override
  public void deleteUnused(BooleanSupplier mayContinue) {
    var _ = deleteUnlessBackupRuns(mayContinue, false);
  }

  /**
   * Deletes unused blobs. Returns false, without deleting any, if a backup is running.
   *
   * @param isMoreUnused whether the caller also has blobs to delete
   */
  synchronized boolean deleteUnlessBackupRuns(BooleanSupplier mayContinue, boolean isMoreUnused) {
    boolean isBackupRunning = isBackupRunning();
    do {
      List<Digest> suspects = folder.orphans().next();
      if (!suspects.isEmpty()) {
        for (Digest digest :
            database
                .query(database.sql(UNUSED).with("digests", suspects), FolderBlobs::digest)
                .list()) {
          unused.put(digest, folder.root().resolve(digest.hex()).toFile().length());
        }
      }
      if (!isBackupRunning) {
        unused
            .keySet()
            .removeIf(
                it -> !folder.isPinned(it) && mayContinue.getAsBoolean() && deleteIfUnused(it));
      }
    } while (folder.orphans().hasNext() && mayContinue.getAsBoolean());
    unusedBytes = unused.values().stream().mapToLong(Long::longValue).sum();
    boolean isBlocked = isBackupRunning && (isMoreUnused || unusedBytes > 0);
    if (isBlocked && !isBlockedByBackup) {
      LOG.warn(
          "Unused files are not deleted while the backup marker {} exists. If no backup is running,"
              + " delete that file.",
          folder.root().resolve(BACKUP_MARK));
    }
    isBlockedByBackup = isBlocked;
    return !isBackupRunning;
  }

  @Override
  public long unusedBytes() {
    return unusedBytes;
  }

  @Override
  public Optional<Path> blockingBackup() {
    return Optional.of(folder.root().resolve(BACKUP_MARK)).filter(_ -> isBlockedByBackup);
  }

  private static Digest digest(ResultSet row, int number) throws SQLException {
    return new Digest(row.getString("value"));
  }

  /**
   * Deletes a blob if it is still unused. Returns false if a backup has started in the meantime.
   */
  private boolean deleteIfUnused(Digest digest) {
    Write deletion =
        batch -> {
          Sql query = database.sql(UNUSED).with("digests", List.of(digest));
          if (!batch.query(query, FolderBlobs::digest).isEmpty() && !isBackupRunning()) {
            folder.deleteUnlessPinned(digest);
          }
        };
    // Freeing a large file's blocks is slow. Holding the file open defers that work until it is
    // closed here, off the writer thread.
    try (var _ = FileChannel.open(folder.root().resolve(digest.hex()))) {
      database.writer().submit(batch -> batch.afterRows(deletion)).join();
    } catch (IOException _) {
      // The file is already deleted, or the next full directory scan will find it again.
    }
    return !isBackupRunning();
  }

  private boolean isBackupRunning() {
    long startedAt = folder.root().resolve(BACKUP_MARK).toFile().lastModified();
    return System.currentTimeMillis() - startedAt < MAX_BACKUP_TIME.toMillis();
  }
}
