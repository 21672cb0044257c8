package io.grapevine.files;

import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.NoSuchFileException;

/** Blocks of at most {@link BlobId#BLOCK_SIZE} bytes, each named by its SHA-256. */
@FunctionalInterface
public interface Blocks {

  /**
   * The bytes of a block. The caller must not change them.
   *
   * @throws NoSuchFileException if the block is not here
   */
  byte[] read(Digest digest) throws IOException;

  /** Returns a view that runs the repair and retries once when a block is damaged or missing. */
  default Blocks repairedBy(IoAction repair) {
    return digest -> {
      try {
        return read(digest);
      } catch (NoSuchFileException lost) {
        repair.run();
        return read(digest);
      }
    };
  }

  /**
   * A destination for blocks. {@code Digest::of} is a sink that hashes them without storing them.
   */
  @FunctionalInterface
  interface Sink {

    /**
     * Accepts a block and returns its digest. The sink may keep the array, so neither side may
     * change it.
     *
     * @throws DiskFullException if there is no room for it
     */
    Digest write(byte[] block) throws IOException;
  }
}
