package io.grapevine.storage.sql;

import io.grapevine.coordination.machine.DiskRoom;
import io.grapevine.coordination.machine.FileFolder;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The blobs of an SQLite store, which are those in the peer's folder. The store's only writer both
 * checks that a blob is there and deletes it, so a row never names one that is gone.
 */
final class FolderBlobs implements BlobStore {
  /** While a file of this name is in the folder, a backup runs, and nothing is deleted. */
  static final String BACKUP_MARK = "backup";

  /** An older mark was left by a backup that was killed. */
  private static final Duration MAX_BACKUP_TIME = Duration.ofDays(1);

  private static final int DIGESTS_PER_QUERY = 500;

  /** A file that has been copied to the bucket is not needed here either. */
  private static final String UNUSED =
      "SELECT value FROM json_each(?) WHERE NOT EXISTS (SELECT 1 FROM file_uses WHERE digest ="
          + " unhex(value)) OR EXISTS (SELECT 1 FROM blobs WHERE digest = unhex(value) AND complete"
          + " = 1 AND kept_until >= 0)";

  private final Database database;
  private final FileFolder folder;
  private final FileFolder.Scope reader;

  FolderBlobs(Database database) {
    this.database = database;
    this.folder = database.folder();
    this.reader = folder.open(DiskRoom::forFiles);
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
    folder.of(job).addDurably(blobs);
  }

  @Override
  public void require(WriteBatch batch, Blob blob) {
    if (!contains(blob.digest(), blob.size())) {
      throw BlobStore.missing(blob.digest());
    }
  }

  @Override
  public void insert(WriteBatch batch, JobId job, Blob blob) throws IOException {
    put(job, Stream.of(blob));
  }

  @Override
  public void deleteUnused(BooleanSupplier mayContinue) {
    try (Stream<Digest> all = folder.unpinned()) {
      all.gather(Gatherers.windowFixed(DIGESTS_PER_QUERY))
          .takeWhile(_ -> mayContinue.getAsBoolean() && !isBackupRunning())
          .flatMap(
              some ->
                  database
                      .query(UNUSED, FolderBlobs::digest, Dialect.SQLITE.anyDigestOf(some))
                      .list()
                      .stream())
          .forEach(this::deleteIfUnused);
    }
  }

  private static Digest digest(ResultSet row, int number) throws SQLException {
    return new Digest(row.getString("value"));
  }

  private void deleteIfUnused(Digest digest) {
    Write deletion =
        batch -> {
          String one = Dialect.SQLITE.anyDigestOf(List.of(digest));
          if (!batch.query(UNUSED, FolderBlobs::digest, one).isEmpty() && !isBackupRunning()) {
            folder.deleteUnlessPinned(digest);
          }
        };
    // Freeing gigabytes takes a while. That happens when the file is closed, and so not on the
    // writer.
    try (var _ = FileChannel.open(folder.root().resolve(digest.hex()))) {
      database.writer().submit(batch -> batch.afterRows(deletion)).join();
    } catch (IOException _) {
      // It is gone already, or the next pass tries again.
    }
  }

  boolean isBackupRunning() {
    long begunAt = folder.root().resolve(BACKUP_MARK).toFile().lastModified();
    return System.currentTimeMillis() - begunAt < MAX_BACKUP_TIME.toMillis();
  }
}
