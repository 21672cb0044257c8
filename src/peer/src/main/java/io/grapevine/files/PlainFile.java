package io.grapevine.files;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * An ordinary file that contained a blob's data when this peer last read or wrote it. Unlike a
 * {@link BlobFile}, it is accessible to user code, which may modify it at any time. Its checksums
 * are therefore held in memory, and every later read is verified against them.
 */
final class PlainFile implements Bytes.Source {
  private final Path path;
  private final Digest digest;
  private final long size;

  /** The CRC-32C of each piece of {@link BlobFile#PIECE} bytes. */
  private final int[] crcs;

  private PlainFile(Path path, Digest digest, long size, int[] crcs) {
    this.path = path;
    this.digest = digest;
    this.size = size;
    this.crcs = crcs;
  }

  /**
   * Hashes a regular file in place.
   *
   * @throws IOException if the path is not a readable file, or the file changes while it is being
   *     hashed
   */
  static PlainFile hash(Path path) throws IOException {
    if (!Files.isRegularFile(path)) {
      throw new IOException(
          Files.isDirectory(path)
              ? path + " is a folder. Pass a list of its files, or an archive"
              : path + " is not a file");
    }
    FileTime modified = Files.getLastModifiedTime(path);
    long size = Files.size(path);
    MessageDigest hash = Digest.sha256();
    int[] crcs;
    try (InputStream in = Files.newInputStream(path)) {
      crcs = transfer(in, size, new DigestOutputStream(OutputStream.nullOutputStream(), hash));
      if (in.read() >= 0
          || Files.size(path) != size
          || !modified.equals(Files.getLastModifiedTime(path))) {
        throw new FileChangedException(path);
      }
    }
    return new PlainFile(path, Digest.ofDigest(hash.digest()), size, crcs);
  }

  /**
   * Like {@link #copy(Blob, Path)}, but lets the kernel copy a large blob that is on this disk.
   *
   * @param local where the blob would be on this disk. It may be in a database or a bucket instead
   */
  static PlainFile copy(Blob blob, BlobFile local, Path path) throws IOException {
    Optional<int[]> crcs = blob.bytes().isLarge() ? local.copyTo(path) : Optional.empty();
    if (crcs.isPresent()) {
      return new PlainFile(path, blob.digest(), blob.size(), crcs.get());
    }
    // If the blob is damaged, reading it reports that.
    return copy(blob, path);
  }

  /** Writes a blob into a file that does not exist yet. */
  static PlainFile copy(Blob blob, Path path) throws IOException {
    try (OutputStream out = Files.newOutputStream(path, StandardOpenOption.CREATE_NEW)) {
      return new PlainFile(
          path, blob.digest(), blob.size(), transfer(blob.bytes().stream(), blob.size(), out));
    }
  }

  /** Copies {@code size} bytes, and returns the checksum of each piece. */
  private static int[] transfer(InputStream in, long size, OutputStream out) throws IOException {
    int[] crcs = new int[Math.toIntExact(Math.ceilDiv(size, BlobFile.PIECE))];
    byte[] piece = new byte[(int) Math.min(size, BlobFile.PIECE)];
    for (int i = 0; i < crcs.length; i++) {
      int length = in.readNBytes(piece, 0, piece.length);
      crcs[i] = BlobFile.crc(piece, length);
      out.write(piece, 0, length);
    }
    return crcs;
  }

  /**
   * Returns file attributes that change when the file is replaced or modified. They include the
   * change time (ctime), which a program cannot restore. File times are coarse and can miss a write
   * through a memory mapping, so callers must confirm a match with {@link #isIntact}.
   */
  static Map<String, Object> version(Path path) throws IOException {
    return Files.readAttributes(
        path, isOnUnix(path) ? "unix:fileKey,size,mode,ctime" : "fileKey,size,lastModifiedTime");
  }

  static boolean isOnUnix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("unix");
  }

  Path path() {
    return path;
  }

  Digest digest() {
    return digest;
  }

  long size() {
    return size;
  }

  /** Returns the file as a blob. Reading the blob fails once the file has changed. */
  Blob blob() {
    return new Blob(Bytes.of(this, size), digest);
  }

  /** Returns the checksum trailer that turns this file into a {@link BlobFile} when appended. */
  byte[] trailer() {
    return BlobFile.trailer(IntStream.of(crcs), digest);
  }

  /** Reads the whole file, and returns whether it still matches its checksums. */
  boolean isIntact() {
    try {
      return Files.size(path) == size && Arrays.equals(crcs, BlobFile.crcsOf(path, size));
    } catch (IOException _) {
      return false;
    }
  }

  /** Renames the file to a path that does not exist yet. */
  PlainFile moveTo(Path target) throws IOException {
    return new PlainFile(Files.move(path, target), digest, size, crcs);
  }

  @Override
  public byte[] read(long position) throws IOException {
    int offset = (int) (position % BlobFile.PIECE);
    if (Files.notExists(path) || Files.size(path) != size) {
      throw new FileChangedException(path);
    }
    try (InputStream in = Files.newInputStream(path)) {
      in.skipNBytes(position - offset);
      byte[] piece = in.readNBytes(BlobFile.PIECE);
      if (BlobFile.crc(piece, piece.length) != crcs[(int) (position / BlobFile.PIECE)]) {
        throw new FileChangedException(path);
      }
      return Arrays.copyOfRange(piece, offset, piece.length);
    }
  }
}
