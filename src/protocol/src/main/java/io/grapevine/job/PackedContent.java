package io.grapevine.job;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The serialized form, in a database row or a message, of {@link Content} that is large or has
 * files. It consists of a manifest, optionally followed by some of the blobs. The remaining blobs
 * are looked up by digest. Numbers are big-endian:
 *
 * <pre>
 * list:  size (8 bytes), SHA-256 (32)
 * body:  size (8), SHA-256 (32)
 * files: sum of their sizes (8)
 * any number of blobs: size (4), bytes
 * </pre>
 */
public final class PackedContent {
  private static final int MANIFEST_BYTES = 3 * Long.BYTES + 2 * Digest.SIZE_BYTES;

  private final Map<Digest, Bytes> inline = new LinkedHashMap<>();
  private final Blob list;
  private final Blob body;
  private final long filesSize;

  /**
   * @throws IllegalArgumentException if the bytes are malformed
   */
  public PackedContent(byte[] packed) {
    try {
      ByteBuffer in = ByteBuffer.wrap(packed);
      list = readPart(in, Bytes.MAX_ARRAY);
      body = readPart(in, FileList.MAX_FILE_SIZE);
      filesSize = Objects.checkIndex(in.getLong(), FileList.MAX_FILES * FileList.MAX_FILE_SIZE);
      inline.put(Blob.EMPTY.digest(), Blob.EMPTY.bytes());
      while (in.hasRemaining()) {
        byte[] blob = new byte[Objects.checkIndex(in.getInt(), packed.length)];
        in.get(blob);
        inline.put(Digest.of(blob), Bytes.wrap(blob));
      }
    } catch (BufferUnderflowException | IndexOutOfBoundsException malformed) {
      throw new IllegalArgumentException("the content manifest is malformed", malformed);
    }
  }

  private static Blob readPart(ByteBuffer in, long maxSize) {
    long size = Objects.checkIndex(in.getLong(), maxSize + 1);
    byte[] digest = new byte[Digest.SIZE_BYTES];
    in.get(digest);
    return new Blob(Bytes.absent(size), Digest.ofDigest(digest));
  }

  /** Packs the content for a database row, omitting its {@linkplain Content#blobs blobs}. */
  public static byte[] pack(Content content) {
    return pack(content, partsOf(content).filter(it -> !it.bytes().isLarge()), Integer.MAX_VALUE);
  }

  /**
   * Packs the content, inlining as many of its blobs as fit into {@code maxSize} bytes.
   *
   * @throws java.io.UncheckedIOException if one of its blobs cannot be read
   */
  public static byte[] pack(Content content, int maxSize) {
    return pack(
        content,
        content.files().text().size() < maxSize ? allOf(content) : partsOf(content),
        maxSize);
  }

  /** Returns the file list, the body and all files of the content, regardless of their sizes. */
  public static Stream<Blob> allOf(Content content) {
    return Stream.concat(partsOf(content), content.files().stream().map(FileEntry::blob));
  }

  private static byte[] pack(Content content, Stream<Blob> candidates, int maxSize) {
    ByteBuffer manifest = ByteBuffer.allocate(MANIFEST_BYTES);
    partsOf(content).forEach(part -> manifest.putLong(part.size()).put(part.digest().toBytes()));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(manifest.putLong(content.files().size()).array());
    Set<Digest> packed = new LinkedHashSet<>(Set.of(Blob.EMPTY.digest()));
    candidates.forEach(
        blob -> {
          if (blob.size() + Integer.BYTES + out.size() <= maxSize && packed.add(blob.digest())) {
            out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt((int) blob.size()).array());
            out.writeBytes(blob.bytes().array());
          }
        });
    return out.toByteArray();
  }

  private static Stream<Blob> partsOf(Content content) {
    return Stream.of(content.files().text(), content.body());
  }

  /** Returns the sizes and digests of the file list and the body. */
  public Stream<Blob> parts() {
    return Stream.of(list, body);
  }

  /** Returns the {@link Content#size} declared in the manifest. */
  public long size() {
    return body.size() + filesSize;
  }

  /** Whether the given blob was included inline after the manifest. */
  public boolean has(Digest digest, long size) {
    Bytes bytes = inline.get(digest);
    return bytes != null && bytes.size() == size;
  }

  /**
   * Unpacks the content. A small file list or body is read eagerly, and everything else lazily.
   *
   * @param others the source of the blobs that were not included inline
   */
  public Content unpack(String mediaType, Blob.Source others) {
    Blob.Source all =
        (digest, size) ->
            has(digest, size) ? requireNonNull(inline.get(digest)) : others.open(digest, size);
    return Content.of(mediaType, load(body, all), new FileList(load(list, all), filesSize, all));
  }

  private static Blob load(Blob part, Blob.Source source) {
    Blob found = part.from(source);
    return found.bytes().isLarge()
        ? found
        : new Blob(Bytes.wrap(found.bytes().array()), part.digest());
  }
}
