package io.grapevine.job.data;

import java.io.IOException;
import java.security.MessageDigest;

/**
 * A byte sequence together with its SHA-256 digest, which identifies it in storage and in
 * transfers.
 */
public record Blob(Bytes bytes, Digest digest) {
  public static final Blob EMPTY = of(new byte[0]);

  /** Looks up bytes by their digest. */
  @FunctionalInterface
  public interface Source {
    /** An empty source, from which every read fails. */
    Source NONE = (_, size) -> Bytes.absent(size);

    /**
     * Opens a blob without blocking. If the blob is missing, reading it throws a {@link
     * DamagedDataException}.
     */
    Bytes open(Digest digest, long size);
  }

  /** Creates a blob and computes its digest. The caller must not modify the array afterwards. */
  public static Blob of(byte[] bytes) {
    return new Blob(Bytes.wrap(bytes), Digest.of(bytes));
  }

  /** Creates a blob from bytes of any size, reading them to compute the digest. */
  public static Blob of(Bytes bytes) throws IOException {
    MessageDigest digest = Digest.sha256();
    bytes.forEachPiece(digest::update);
    return new Blob(bytes, Digest.ofDigest(digest.digest()));
  }

  /** The size in bytes. */
  public long size() {
    return bytes.size();
  }

  /** Returns a copy that reads its bytes from the given source. */
  public Blob from(Source source) {
    return new Blob(source.open(digest, size()), digest);
  }
}
