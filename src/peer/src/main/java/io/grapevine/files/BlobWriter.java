package io.grapevine.files;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes and writes one blob. Data is buffered on the heap, and spills to a temporary {@link
 * BlobFile} once it is large. A write throws {@link DiskFullException} if there is not enough disk
 * space, or if the disk fails. Closing has no effect; call {@link #finish} or {@link #discard}
 * instead. Not thread-safe.
 */
public final class BlobWriter extends OutputStream {
  private static final Logger LOG = LoggerFactory.getLogger(BlobWriter.class);
  private static final int SMALL_BODY = 1 << 10;

  private final FileFolder.Scope scope;
  private final MessageDigest hash = Digest.sha256();
  private final IntStream.Builder crcs = IntStream.builder();
  private byte[] piece = new byte[0];
  private int filled;
  private long size;
  private @Nullable Path draft;

  BlobWriter(FileFolder.Scope scope) {
    this.scope = scope;
  }

  /** The number of bytes written so far. */
  public long size() {
    return size;
  }

  @Override
  public void write(int next) throws IOException {
    write(new byte[] {(byte) next});
  }

  @Override
  public void write(byte[] source, int offset, int length) throws IOException {
    for (int done = 0; done < length; ) {
      if (filled == BlobFile.PIECE) {
        drain();
      }
      int count = Math.min(length - done, BlobFile.PIECE - filled);
      if (piece.length < filled + count) {
        piece = Arrays.copyOf(piece, Math.min(BlobFile.PIECE, 2 * filled + count));
      }
      System.arraycopy(source, offset + done, piece, filled, count);
      filled += count;
      done += count;
      size += count;
    }
  }

  /**
   * Writes the rest of a stream. Unlike {@link InputStream#transferTo}, it needs no large buffer
   * for a small body.
   */
  public void writeAll(InputStream in) throws IOException {
    byte[] start = in.readNBytes(SMALL_BODY);
    write(start);
    if (start.length == SMALL_BODY) {
      in.transferTo(this);
    }
  }

  private void drain() throws IOException {
    BlobFile.yieldProcessor();
    scope.take(filled);
    var _ = append(piece, filled, false);

    hash.update(piece, 0, filled);
    crcs.add(BlobFile.crc(piece, filled));
    filled = 0;
  }

  /**
   * Appends to the temporary file. The file is reopened for each write, so that an interrupted
   * transfer that never resumes does not leak a file handle. A stream is used because a thread
   * interrupt would close a channel.
   */
  private Path append(byte[] bytes, int length, boolean syncs) throws DiskFullException {
    try {
      draft = draft == null ? scope.newDraft() : draft;
      try (FileOutputStream file = new FileOutputStream(draft.toFile(), true)) {
        file.write(bytes, 0, length);
        if (syncs) {
          file.getFD().sync();
        }
      }
      return draft;
    } catch (IOException failed) {
      throw unwritable(failed);
    }
  }

  /** Moves an existing file into the scope, as an alternative to writing its content. */
  void adopt(PlainFile file) throws IOException {
    try {
      draft = Files.move(file.path(), scope.newDraft());
      install(scope, file.digest(), file.trailer());
    } finally {
      discard();
    }
  }

  private void install(FileFolder.Scope owner, Digest digest, byte[] trailer) throws IOException {
    Path complete = append(trailer, trailer.length, owner.needsSync(digest));
    try {
      owner.install(complete, digest);
    } catch (DiskFullException full) {
      throw full;
    } catch (IOException failed) {
      throw unwritable(failed);
    }
  }

  /** Logs the cause, which clients do not see because it names a path. */
  private static DiskFullException unwritable(IOException cause) {
    LOG.warn("Cannot write a file: {}", cause.toString());
    return new DiskFullException(cause);
  }

  /** Returns the blob, which is on the heap unless it is large. */
  public Blob finish() throws IOException {
    return draft == null ? Blob.of(Arrays.copyOf(piece, filled)) : finishIn(scope);
  }

  /** Returns the blob as a file in the given scope, even if it is small. */
  public Blob finishIn(FileFolder.Scope owner) throws IOException {
    try {
      if (filled > 0) {
        drain();
      }
      Digest digest = Digest.ofDigest(hash.digest());
      install(owner, digest, BlobFile.trailer(crcs.build(), digest));
      return new Blob(owner.open(digest, size), digest);
    } finally {
      discard();
    }
  }

  /** Deletes the temporary file, unless the blob has been finished. */
  public void discard() {
    if (draft != null) {
      var _ = draft.toFile().delete();
    }
  }
}
