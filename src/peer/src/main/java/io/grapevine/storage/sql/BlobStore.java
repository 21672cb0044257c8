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
 * Content storage for a store's files. A blob is first {@linkplain #put stored} here, and then
 * referenced by rows of {@code file_uses}. It is deleted once no row references it. Reads detect
 * corruption and discard the corrupt blob. Implementations are thread-safe.
 */
public interface BlobStore extends Blob.Source {
  /** The storage location for new blobs. */
  enum Place {
    FOLDER,
    DATABASE,
    BUCKET
  }

  Place place();

  /**
   * Stores any of the given blobs that are missing, and waits until they are durable. All given
   * blobs are then temporarily protected from deletion, so that a subsequent {@link #require}
   * rarely fails.
   */
  void put(JobId job, Stream<Blob> blobs) throws IOException;

  /**
   * Like {@link #put}, but for a file list. File lists are never stored in a bucket, because the
   * writer thread has to read them.
   */
  default void putList(JobId job, Blob list) throws IOException {
    put(job, Stream.of(list));
  }

  /** See {@link JobFiles#outage}. */
  default Optional<JobFiles.Outage> outage() {
    return Optional.empty();
  }

  /** Returns the number of bucket writes that have failed or were rejected. */
  default long failedWrites() {
    return 0;
  }

  /** Fails the write with {@link #missing} if the given blob no longer exists. */
  void require(WriteBatch batch, Blob blob);

  /**
   * Combines {@link #put} and {@link #require} in a single transaction that locks no other job's
   * rows. The blob is never stored in a bucket, because a bucket write cannot be part of a
   * transaction. Idempotent for the same job.
   */
  void insert(WriteBatch batch, JobId job, Blob blob) throws SQLException, IOException;

  /** Returns whether a blob exists, without querying the bucket. */
  boolean contains(Digest digest, long size);

  /**
   * Returns whether a blob is {@linkplain JobFiles#isLost lost}. Unlike {@link #contains}, this
   * also queries the bucket.
   */
  default boolean isLost(Digest digest, long size) {
    return !contains(digest, size);
  }

  /**
   * Marks blobs whose references were removed as candidates for the next {@link #deleteUnused}. The
   * caller must hold {@link StoreLock#BLOBS}.
   */
  void mayBeUnused(WriteBatch batch, List<Digest> digests) throws SQLException;

  /** Deletes unreferenced blobs, including those left behind by a crash. */
  void deleteUnused(BooleanSupplier mayContinue);

  /**
   * Returns the size in bytes of the unused local files that a pin or a backup keeps from being
   * deleted. Does not block.
   */
  default long unusedBytes() {
    return 0;
  }

  /** Returns the backup marker file if it blocked the latest deletion. Does not block. */
  Optional<Path> blockingBackup();

  /** Returns the exception for a write that references a missing blob. */
  static StoreException missing(Digest digest) {
    String message = "the file " + digest + " is missing";
    return new StoreException(message, new DamagedDataException(message));
  }
}
