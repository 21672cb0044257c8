package io.grapevine.job;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A payload or a result: a body, and a list of files. If there are files, the body is JSON with a
 * null placeholder for each file. See {@code docs/develop/files.md} for the design.
 *
 * <p>A value that consists of a single file has no body. It uses the file's media type, bytes and
 * digest, so most callers can treat it like a raw body.
 *
 * @param mediaType the media type, as in RFC 9110 section 8.3, at most 255 characters
 * @param digest the digest of the bytes alone; see {@link #fingerprint}
 */
public record Content(String mediaType, Bytes bytes, Digest digest, FileList files) {
  /** Media type of JSON. */
  public static final String JSON = "application/json";

  /** Media type of arbitrary binary data. */
  public static final String BINARY = "application/octet-stream";

  /**
   * Media type of an HTML form's fields, encoded as a JSON object of strings and files. A repeated
   * field is an array.
   */
  public static final String FIELDS = "application/vnd.grapevine.fields+json";

  /**
   * Media type of a table's row or a list's line, encoded as a JSON object of strings or as one
   * string. The peer that has the handler converts the text to the types of its schema.
   */
  public static final String TEXT = "application/vnd.grapevine.text+json";

  /**
   * Media type suffix that marks a payload as the result of another job. Because the marker is part
   * of the media type, it survives a retry.
   */
  public static final String PIPED = ";piped=true";

  private static final int MAX_MEDIA_TYPE_LENGTH = 255;

  /**
   * @throws IllegalArgumentException if the media type is empty or too long
   */
  public Content {
    if (mediaType.isBlank() || mediaType.length() > MAX_MEDIA_TYPE_LENGTH) {
      throw new IllegalArgumentException("a media type must have 1 to 255 characters");
    }
  }

  /** Creates content without files. */
  public Content(String mediaType, Bytes bytes, Digest digest) {
    this(mediaType, bytes, digest, FileList.EMPTY);
  }

  /** Creates content and computes its digest. The caller must not modify the array afterwards. */
  public static Content of(String mediaType, byte[] bytes) {
    return new Content(mediaType, Bytes.wrap(bytes), Digest.of(bytes));
  }

  /** Creates content without files. */
  public static Content of(String mediaType, Blob body) {
    return of(mediaType, body, FileList.EMPTY);
  }

  /**
   * Creates content with files. If the value is a single file, the content uses that file's media
   * type and bytes.
   */
  public static Content of(String mediaType, Blob body, FileList files) {
    if (!files.isLone()) {
      return new Content(mediaType, body.bytes(), body.digest(), files);
    }
    FileEntry file = files.iterator().next();
    String type = ListTypes.plainMediaType(file.mediaType());
    return new Content(
        mediaType.endsWith(PIPED) ? piped(type) : type,
        file.blob().bytes(),
        file.blob().digest(),
        files);
  }

  /** Creates content that consists of a single file. */
  public static Content ofFile(String name, String mediaType, Blob blob) {
    return of(BINARY, Blob.EMPTY, FileList.of(List.of(new FileEntry("", name, mediaType, blob))));
  }

  /**
   * Appends {@link #PIPED} to a media type. Falls back to {@link #BINARY} as the base type if the
   * result would be too long.
   */
  public static String piped(String mediaType) {
    return (mediaType.length() + PIPED.length() > MAX_MEDIA_TYPE_LENGTH ? BINARY : mediaType)
        + PIPED;
  }

  /**
   * Returns a stand-in for this content, with the given bytes and no files. It keeps the original
   * media type and digest.
   */
  public Content from(Bytes copy) {
    return new Content(mediaType, copy, digest);
  }

  /** Returns a copy that reads its {@link #blobs} from the given source. */
  public Content withBlobsIn(Blob.Source source) {
    return hasBlobs()
        ? new PackedContent(PackedContent.pack(this)).unpack(mediaType, source)
        : this;
  }

  /** Returns the body, which is empty if the value is a single file. */
  public Blob body() {
    return files.isLone() ? Blob.EMPTY : new Blob(bytes, digest);
  }

  /** Returns the file name if the value is a single file. */
  public Optional<String> fileName() {
    return files.isLone() ? files.stream().findFirst().map(FileEntry::name) : Optional.empty();
  }

  /**
   * Whether the content has both a body and files, in which case {@link #bytes} covers only the
   * body.
   */
  public boolean isComposite() {
    return !files.isEmpty() && !files.isLone();
  }

  /**
   * Returns the SHA-256 of the body's digest followed by the file list's digest, or just the body's
   * digest if there are no files.
   */
  public Digest fingerprint() {
    if (files.isEmpty()) {
      return digest;
    }
    MessageDigest both = Digest.sha256();
    both.update(body().digest().toBytes());
    return Digest.ofDigest(both.digest(files.text().digest().toBytes()));
  }

  /** Whether any part of the content is stored outside its database row. */
  public boolean hasBlobs() {
    return !files.isEmpty() || bytes.isLarge();
  }

  /**
   * Returns the parts that are stored outside the database row: a large file list, a large body,
   * and every file. The stream may contain duplicates.
   */
  public Stream<Blob> blobs() {
    return Stream.concat(largeParts(), files.stream().map(FileEntry::blob));
  }

  /** Returns the file list and the body, each only if it is too large for a database row. */
  public Stream<Blob> largeParts() {
    return Stream.of(files.text(), body()).filter(part -> part.bytes().isLarge());
  }

  /**
   * Returns the number of bytes of the file list and the body that are stored inline, in the
   * database row and on the heap.
   */
  public long inlineSize() {
    return inlineSize(files.text()) + inlineSize(body());
  }

  private static long inlineSize(Blob part) {
    return part.bytes().isLarge() ? 0 : part.size();
  }

  /** Whether an earlier read found part of the content damaged or missing. Never blocks. */
  public boolean isDamaged() {
    return bytes.isDamaged() || files.isDamaged();
  }

  /** Returns the total size of the body and all files, in bytes. */
  public long size() {
    return files.isLone() ? bytes.size() : bytes.size() + files.size();
  }

  public boolean isJson() {
    return isJson(mediaType);
  }

  /**
   * Whether the media type denotes JSON, allowing for parameters and the {@code +json} suffix (RFC
   * 6839).
   */
  public static boolean isJson(String mediaType) {
    String essence = mediaType.split(";", 2)[0].trim();
    return essence.equals(JSON) || essence.endsWith("+json");
  }
}
