package io.grapevine.files;

import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;

/** Reads a stored blob as one byte sequence. Sequential reads are the fastest. Thread-safe. */
final class StoredBytes implements Bytes.Source {
  private final BlockStore store;
  private final Blobs.Extents extents;
  private final Runnable repair;

  /**
   * The unread rest of the current block. It starts at offset {@link #next}, which is -1 if there
   * is none.
   */
  private InputStream rest = InputStream.nullInputStream();

  private long next = -1;

  StoredBytes(BlockStore store, Blobs.Extents extents, Runnable repair) {
    this.store = store;
    this.extents = extents;
    this.repair = repair;
  }

  @Override
  public synchronized byte[] read(long at) throws IOException {
    Blobs.Extent extent = extents.at(at);
    byte[] piece = new byte[(int) Math.min(extent.end() - at, Bytes.PIECE_MAX)];
    BlobId block = extent.block();
    if (block != null) {
      boolean continues = at == next && at != extent.offset();
      next = -1;
      if (!continues) {
        rest = open(block);
        rest.skipNBytes(at - extent.offset());
      }
      int _ = rest.readNBytes(piece, 0, piece.length);
      next = at + piece.length;
    }
    return piece;
  }

  private InputStream open(BlobId block) throws IOException {
    if (!store.isIntact(block)) {
      repair.run();
      if (!store.isIntact(block)) {
        throw new NoSuchFileException(block.toString(), null, "damaged or missing");
      }
    }
    return store.open(block.digest());
  }
}
