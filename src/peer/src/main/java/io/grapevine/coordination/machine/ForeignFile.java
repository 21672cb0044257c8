package io.grapevine.coordination.machine;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.limits.BoundedMap;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * A file of the application, which is hashed where it is and copied only if the store lacks it. Its
 * owner could change it in between, so each piece is compared with a checksum from the first
 * reading.
 */
public final class ForeignFile implements Bytes.Source {
  /** File times are coarse, so a younger file may change again without getting a new one. */
  private static final Duration SETTLED = Duration.ofSeconds(2);

  /**
   * The latest large files by path, inode, size and time, so that one that many jobs share is
   * hashed once.
   */
  private static final Map<String, Blob> HASHED = Collections.synchronizedMap(new BoundedMap<>(64));

  private final Path path;
  private final int[] crcs;

  private ForeignFile(Path path, int[] crcs) {
    this.path = path;
    this.crcs = crcs;
  }

  /** Hashes a regular file. */
  public static Blob read(Path path) throws IOException {
    if (!Files.isRegularFile(path)) {
      throw new IOException(path + " is not a file");
    }
    String version =
        path.toAbsolutePath() + " " + Files.readAttributes(path, "fileKey,size,lastModifiedTime");
    boolean isSettled =
        Files.getLastModifiedTime(path).toMillis()
            < System.currentTimeMillis() - SETTLED.toMillis();
    Blob known = HASHED.get(version);
    Blob blob = known == null ? hash(path) : known;
    if (isSettled && blob.bytes().isLarge()) {
      HASHED.put(version, blob);
    }
    return blob;
  }

  private static Blob hash(Path path) throws IOException {
    MessageDigest hash = Digest.sha256();
    IntStream.Builder crcs = IntStream.builder();
    long size = 0;
    try (InputStream in = Files.newInputStream(path)) {
      for (byte[] piece = in.readNBytes(BlobFile.PIECE);
          piece.length > 0;
          piece = in.readNBytes(BlobFile.PIECE)) {
        size += piece.length;
        hash.update(piece);
        crcs.add(BlobFile.crc(piece, piece.length));
      }
    }
    return new Blob(
        Bytes.of(new ForeignFile(path, crcs.build().toArray()), size),
        Digest.ofDigest(hash.digest()));
  }

  @Override
  public byte[] read(long position) throws IOException {
    int offset = (int) (position % BlobFile.PIECE);
    try (InputStream in = Files.newInputStream(path)) {
      in.skipNBytes(position - offset);
      byte[] piece = in.readNBytes(BlobFile.PIECE);
      if (BlobFile.crc(piece, piece.length) != crcs[(int) (position / BlobFile.PIECE)]) {
        throw new IOException(path + " has changed since it was given to a job");
      }
      return Arrays.copyOfRange(piece, offset, piece.length);
    }
  }
}
