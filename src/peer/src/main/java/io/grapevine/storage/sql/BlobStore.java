package io.grapevine.storage.sql;

import io.grapevine.coordination.store.JobFiles;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Where a store has the bytes of its files. A blob is {@linkplain #put put} here first, and then
 * named by rows of {@code file_uses}. It is deleted when no row names it. Reads detect damage, and
 * drop the damaged blob. Implementations are thread-safe.
 */
public interface BlobStore extends Blob.Source {
  /** Where new blobs are kept. */
  enum Place {
    FOLDER,
    DATABASE,
    BUCKET
  }

  Place place();

  /**
   * Stores those of the blobs that are missing, and waits until they are durable. All are then
   * spared for a while, so that {@link #require} hardly ever fails.
   */
  void put(JobId job, Stream<Blob> blobs) throws IOException;

  /**
   * Like {@link #put} for a list of files. The store's writer reads those, and so they never go to
   * a bucket.
   */
  default void putList(JobId job, Blob list) throws IOException {
    put(job, Stream.of(list));
  }

  /** See {@link JobFiles#outage}. */
  default Optional<JobFiles.Outage> outage() {
    return Optional.empty();
  }

  /** How many writes to a bucket have failed or were refused. */
  default long failedWrites() {
    return 0;
  }

  /**
   * Makes the write that names a blob fail with {@link #missing}, unless the blob is still there.
   */
  void require(WriteBatch batch, Blob blob);

  /**
   * Like {@link #put} and {@link #require} together, but within one transaction that locks no row
   * of another job, and so never in a bucket. Repeating it for the same job changes nothing.
   */
  void insert(WriteBatch batch, JobId job, Blob blob) throws SQLException, IOException;

  /** Whether a blob is there, as far as that is known without asking a bucket. */
  boolean contains(Digest digest, long size);

  /** See {@link JobFiles#isLost}. This also asks the bucket. */
  default boolean isLost(Digest digest, long size) {
    return !contains(digest, size);
  }

  /**
   * Lets the next {@link #deleteUnused} look at blobs that have lost uses. The caller holds {@link
   * StoreLock#BLOBS}.
   */
  void mayBeUnused(WriteBatch batch, List<Digest> digests) throws SQLException;

  /** Deletes the blobs that no row names, including what a crash has left behind. */
  void deleteUnused(BooleanSupplier mayContinue);

  /**
   * The bytes in this peer's folder whose deletion has to wait for a pin or a backup. Never waits.
   */
  default long unusedBytes() {
    return 0;
  }

  /** The mark of a backup, if the latest deletion had to wait for it. Never waits. */
  Optional<Path> blockingBackup();

  /** The failure of a write whose blob is not there. */
  static StoreException missing(Digest digest) {
    String message = "the file " + digest + " is missing";
    return new StoreException(message, new DamagedDataException(message));
  }
}
