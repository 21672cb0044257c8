package io.grapevine.job.data;

import java.io.IOException;
import java.security.MessageDigest;

/** Bytes together with their SHA-256, by which they are stored and sent. */
public record Blob(Bytes bytes, Digest digest) {
  public static final Blob EMPTY = of(new byte[0]);

  /** Finds bytes by their digest. */
  @FunctionalInterface
  public interface Source {
    /** Has no blob, so that every read fails. */
    Source NONE = (_, size) -> Bytes.absent(size);

    /** Never blocks. If the blob is missing, its reads throw a {@link DamagedDataException}. */
    Bytes open(Digest digest, long size);
  }

  /** Digests the bytes, which the caller must not change any more. */
  public static Blob of(byte[] bytes) {
    return new Blob(Bytes.wrap(bytes), Digest.of(bytes));
  }

  /** Digests bytes of any size. */
  public static Blob of(Bytes bytes) throws IOException {
    MessageDigest digest = Digest.sha256();
    bytes.forEachPiece(digest::update);
    return new Blob(bytes, Digest.ofDigest(digest.digest()));
  }

  /** The size in bytes. */
  public long size() {
    return bytes.size();
  }

  /** The same blob, read from another source. */
  public Blob from(Source source) {
    return new Blob(source.open(digest, size()), digest);
  }
}
