package io.grapevine.job;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.JsonText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;

/**
 * The files of a payload or result. The list is encoded as text, with one line of JSON per file:
 *
 * <pre>
 * ["/video","a.mkv","video/x-matroska",2000000000,"9f86d081…"]
 * </pre>
 *
 * <p>The text is parsed lazily during iteration, so a long list stays off the heap like any large
 * blob. Iterating throws an {@link UncheckedIOException} if the text cannot be read. Thread-safe.
 */
public final class FileList implements Iterable<FileEntry> {
  public static final FileList EMPTY = new FileList(Blob.EMPTY, 0, Blob.Source.NONE);

  public static final int MAX_FILES = 100_000;

  /**
   * The maximum size of a file in bytes, chosen so that the total size of a full list cannot
   * overflow a long.
   */
  static final long MAX_FILE_SIZE = 1L << 45;

  private static final int MAX_LINE_BYTES = 8 << 10;

  private final Blob text;
  private final long size;
  private final Blob.Source source;
  private volatile boolean hasDamagedFile;

  /**
   * @param size the total size of the listed files, in bytes
   */
  public FileList(Blob text, long size, Blob.Source source) {
    this.text = text;
    this.size = size;
    this.source = source;
  }

  /** Creates a list on the heap, subject to the same limits as {@link Builder#add}. */
  public static FileList of(List<FileEntry> files) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    Builder list = new Builder(text);
    Map<Digest, Bytes> blobs = new LinkedHashMap<>();
    for (FileEntry file : files) {
      text.writeBytes(list.count(file));
      blobs.put(file.blob().digest(), file.blob().bytes());
    }
    return files.isEmpty()
        ? EMPTY
        : list.build(Blob.of(text.toByteArray()), (digest, _) -> requireNonNull(blobs.get(digest)));
  }

  /** Writes the text of a list to a stream. Not thread-safe. */
  public static final class Builder {
    private final OutputStream text;
    private int files;
    private long textSize;
    private long size;

    public Builder(OutputStream text) {
      this.text = text;
    }

    /**
     * Appends a file.
     *
     * @throws IllegalArgumentException if the list would become too long, or the file size is out
     *     of range
     */
    public void add(FileEntry file) throws IOException {
      text.write(count(file));
    }

    private byte[] count(FileEntry file) {
      Blob blob = file.blob();
      byte[] line =
          "[%s,%s,%s,%s,\"%s\"]\n"
              .formatted(
                  JsonText.quoted(file.place()),
                  JsonText.quoted(file.name()),
                  JsonText.quoted(file.mediaType()),
                  blob.size(),
                  blob.digest())
              .getBytes(UTF_8);
      textSize += line.length;
      size += blob.size();
      if (++files > MAX_FILES || textSize > Bytes.MAX_ARRAY) {
        throw new IllegalArgumentException(
            "a payload or result can have at most %s files, and its file list must not exceed 32 MiB"
                .formatted(MAX_FILES));
      }
      if (blob.size() < 0 || blob.size() > MAX_FILE_SIZE) {
        throw new IllegalArgumentException("a file must not exceed 32 TiB");
      }
      return line;
    }

    /** Builds the list from the text that was written to the stream. */
    public FileList build(Blob written, Blob.Source source) {
      return files == 0 ? EMPTY : new FileList(written, size, source);
    }
  }

  /**
   * Validates a list that was received from another peer.
   *
   * @throws IllegalArgumentException if the list is malformed, or its declared size is wrong
   */
  public void verify() {
    Builder counted = new Builder(OutputStream.nullOutputStream());
    boolean hasLoneFile = false;
    for (FileEntry file : this) {
      var _ = counted.count(file);
      hasLoneFile |= file.place().isEmpty();
    }
    if (counted.size != size || (hasLoneFile && (counted.files > 1 || !isLone()))) {
      throw new IllegalArgumentException("the file list is inconsistent");
    }
  }

  public Blob text() {
    return text;
  }

  /**
   * Returns the total size of all files in bytes. A file that is listed twice counts twice, since
   * the handler receives two copies.
   */
  public long size() {
    return size;
  }

  public boolean isEmpty() {
    return text.size() == 0;
  }

  /**
   * Whether the value consists of a single file, in which case the list's text starts with {@code
   * [""}.
   */
  public boolean isLone() {
    return text.bytes().heapSize() > 2 && text.bytes().slice(0, 3).text().equals("[\"\"");
  }

  /** Whether a read has found the list or one of its files damaged or missing. */
  boolean isDamaged() {
    return hasDamagedFile || text.bytes().isDamaged();
  }

  @Override
  public Iterator<FileEntry> iterator() {
    return stream().iterator();
  }

  public Stream<FileEntry> stream() {
    return streamFrom(0);
  }

  /** Streams the files, starting with the line at the given byte offset in the list's text. */
  public Stream<FileEntry> streamFrom(long position) {
    InputStream in = text.bytes().slice(position, text.size()).stream();
    return Stream.generate(() -> readLine(in)).takeWhile(line -> line.length > 0).map(this::parse);
  }

  private static byte[] readLine(InputStream in) {
    try {
      ByteArrayOutputStream line = new ByteArrayOutputStream();
      for (int next = 0; next != '\n' && (next = in.read()) >= 0; line.write(next)) {
        if (line.size() == MAX_LINE_BYTES) {
          throw new IllegalArgumentException("a line in the list of files is too long");
        }
      }
      return line.toByteArray();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private FileEntry parse(byte[] line) {
    try (JsonParser json = JsonText.parser(Bytes.wrap(line), UTF_8)) {
      json.nextToken();
      String place = nextString(json);
      String name = nextString(json);
      String mediaType = nextString(json);
      long fileSize = json.nextLongValue(-1);
      Digest digest = new Digest(nextString(json));
      return new FileEntry(
          place, name, mediaType, new Blob(watched(source.open(digest, fileSize)), digest));
    } catch (JacksonException malformed) {
      throw new IllegalArgumentException("a line in the list of files is malformed", malformed);
    }
  }

  private static String nextString(JsonParser json) {
    if (json.nextToken() != JsonToken.VALUE_STRING) {
      throw new StreamReadException(json, "expected a string");
    }
    return json.getString();
  }

  private Bytes watched(Bytes file) {
    return Bytes.of(
        position -> {
          try {
            return file.pieceAt(position);
          } catch (DamagedDataException damage) {
            hasDamagedFile = true;
            throw damage;
          }
        },
        file.size());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof FileList list && text.digest().equals(list.text.digest());
  }

  @Override
  public int hashCode() {
    return text.digest().hashCode();
  }

  @Override
  public String toString() {
    return "files of " + size + " bytes";
  }
}
