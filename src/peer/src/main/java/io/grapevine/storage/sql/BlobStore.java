package io.grapevine.storage.sql;

import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.sql.SQLException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Where a store has the bytes of its files. A blob is {@linkplain #put put} here first, and then
 * named by rows of {@code file_uses}. It is deleted when no row names it. Reads detect damage, and
 * drop the damaged blob. Implementations are thread-safe.
 */
public interface BlobStore extends Blob.Source {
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

  /** False while a bucket is down. Never waits. */
  default boolean isAvailable() {
    return true;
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

  boolean contains(Digest digest, long size);

  /** Deletes the blobs that no row names, including what a crash has left behind. */
  void deleteUnused(BooleanSupplier mayContinue);

  /** The failure of a write whose blob is not there. */
  static StoreException missing(Digest digest) {
    String message = "the file " + digest + " is missing";
    return new StoreException(message, new DamagedDataException(message));
  }
}
