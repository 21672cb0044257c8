package io.grapevine.job;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A payload or a result: a body, and a list of files. The body of a value with files is JSON that
 * has null in their places. {@code docs/develop/files.md} has the design.
 *
 * <p>A value that is one file has no body. Its media type, bytes and digest are those of the file,
 * so most readers need not tell it from a raw body.
 *
 * @param mediaType the media type, as in RFC 9110 section 8.3, at most 255 characters
 * @param digest the digest of the bytes alone; see {@link #fingerprint}
 */
public record Content(String mediaType, Bytes bytes, Digest digest, FileList files) {
  /** Media type of JSON. */
  public static final String JSON = "application/json";

  /** Media type of any bytes. */
  public static final String BINARY = "application/octet-stream";

  /**
   * Media type of an HTML form's fields, as an object of texts and files. A repeated field is an
   * array.
   */
  public static final String FIELDS = "application/vnd.grapevine.fields+json";

  /**
   * Ends the media type of a payload that is the result of another job. So a retry keeps that fact.
   */
  public static final String PIPED = ";piped=true";

  private static final int MAX_MEDIA_TYPE_LENGTH = 255;

  /**
   * @throws IllegalArgumentException if the media type is empty or too long
   */
  public Content {
    if (mediaType.isBlank() || mediaType.length() > MAX_MEDIA_TYPE_LENGTH) {
      throw new IllegalArgumentException("a media type has 1 to 255 characters");
    }
  }

  /** A content without files. */
  public Content(String mediaType, Bytes bytes, Digest digest) {
    this(mediaType, bytes, digest, FileList.EMPTY);
  }

  /** Digests the bytes, which the caller must not change any more. */
  public static Content of(String mediaType, byte[] bytes) {
    return new Content(mediaType, Bytes.wrap(bytes), Digest.of(bytes));
  }

  /** A content without files. */
  public static Content of(String mediaType, Blob body) {
    return of(mediaType, body, FileList.EMPTY);
  }

  /**
   * A content with files. If they are a lone file, it has the media type and the bytes of that
   * file.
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

  /** A value that is one file. */
  public static Content ofFile(String name, String mediaType, Blob blob) {
    return of(BINARY, Blob.EMPTY, FileList.of(List.of(new FileEntry("", name, mediaType, blob))));
  }

  /** Appends {@link #PIPED} to a media type, or to that of any bytes if it is too long. */
  public static String piped(String mediaType) {
    return (mediaType.length() + PIPED.length() > MAX_MEDIA_TYPE_LENGTH ? BINARY : mediaType)
        + PIPED;
  }

  /** Returns a stand-in with other bytes and without files. The digest is not recomputed. */
  public Content from(Bytes copy) {
    return new Content(mediaType, copy, digest);
  }

  /** The same content, whose {@link #blobs} are read from another source. */
  public Content withBlobsIn(Blob.Source source) {
    return hasBlobs()
        ? new PackedContent(PackedContent.pack(this)).unpack(mediaType, source)
        : this;
  }

  /** The body, which is empty for a lone file. */
  public Blob body() {
    return files.isLone() ? Blob.EMPTY : new Blob(bytes, digest);
  }

  /** The name of a value that is one file. */
  public Optional<String> fileName() {
    return files.isLone() ? files.stream().findFirst().map(FileEntry::name) : Optional.empty();
  }

  /** Whether it has files and a body too, so that {@link #bytes} is not all of it. */
  public boolean isComposite() {
    return !files.isEmpty() && !files.isLone();
  }

  /**
   * The SHA-256 of the digests of body and list, or just the body's digest if there are no files.
   */
  public Digest fingerprint() {
    if (files.isEmpty()) {
      return digest;
    }
    MessageDigest both = Digest.sha256();
    both.update(body().digest().toBytes());
    return Digest.ofDigest(both.digest(files.text().digest().toBytes()));
  }

  /** Whether any of it is kept outside its row. */
  public boolean hasBlobs() {
    return !files.isEmpty() || bytes.isLarge();
  }

  /**
   * What is kept outside its row: a large list, a large body, and each file. A blob may come twice.
   */
  public Stream<Blob> blobs() {
    return Stream.concat(largeParts(), files.stream().map(FileEntry::blob));
  }

  /** Those of the list and the body that are too large for a row. */
  public Stream<Blob> largeParts() {
    return Stream.of(files.text(), body()).filter(part -> part.bytes().isLarge());
  }

  /** The bytes of the list and the body, as far as they are kept in a row and on the heap. */
  public long inlineSize() {
    return inlineSize(files.text()) + inlineSize(body());
  }

  private static long inlineSize(Blob part) {
    return part.bytes().isLarge() ? 0 : part.size();
  }

  /** Whether a read has found any of it damaged or missing. Never blocks. */
  public boolean isDamaged() {
    return bytes.isDamaged() || files.isDamaged();
  }

  /** The bytes of the body and of all files. */
  public long size() {
    return files.isLone() ? bytes.size() : bytes.size() + files.size();
  }

  public boolean isJson() {
    return isJson(mediaType);
  }

  /** Whether a media type means JSON, also with parameters or a structured suffix (RFC 6839). */
  public static boolean isJson(String mediaType) {
    String essence = mediaType.split(";", 2)[0].trim();
    return essence.equals(JSON) || essence.endsWith("+json");
  }
}
