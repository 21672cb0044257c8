package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.tree.FilePlaces;
import io.grapevine.files.BlobWriter;
import io.grapevine.files.FileFolder;
import io.grapevine.files.UserText;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.limits.HeapBudget;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.tomcat.util.http.fileupload.MultipartStream;
import org.apache.tomcat.util.http.fileupload.ParameterParser;
import org.apache.tomcat.util.http.fileupload.impl.FileUploadIOException;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ContentDisposition;
import org.springframework.http.MediaType;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;
import org.springframework.web.util.UriUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts an HTTP message body into a payload or result. A multipart form (RFC 7578) becomes JSON
 * plus a list of files, and a body with a file name becomes a single file. Large content is
 * streamed to disk instead of being buffered on the heap. Not thread-safe.
 *
 * <p>A <em>flat form</em> starts with a part named {@code $} that contains the JSON. Each
 * subsequent part is a file, named after its position in the JSON, as in {@code pages/0}. Any other
 * form, such as one from curl or a browser, becomes an object of its {@linkplain Content#FIELDS
 * fields}.
 */
public final class FormReader {
  /**
   * Name of the part that contains a flat form's JSON. If this part has a file name, the entire
   * value is that file.
   */
  static final String ROOT = "$";

  /** A part with this header is empty, and refers to an already stored file by its SHA-256. */
  private static final String REFERENCE = "grapevine-digest";

  private static final int BUFFER_SIZE = 64 << 10;

  /**
   * Estimated heap usage while fields are grouped by name, as a multiple of their serialized size.
   */
  private static final int FIELD_WEIGHT = 8;

  private static final int MAX_TEXT_SIZE = 1 << 20;

  private final FileFolder.Scope scope;
  private final Function<Digest, Blob> references;
  private final MultipartStream parts;

  /** The stored files that parts have referenced by digest. */
  private final Map<Digest, Bytes> referred = new HashMap<>();

  private int count;

  private record Part(
      String name,
      @Nullable String fileName,
      @Nullable String mediaType,
      @Nullable String reference) {}

  private FormReader(
      FileFolder.Scope scope, Function<Digest, Blob> references, MultipartStream parts) {
    this.scope = scope;
    this.references = references;
    this.parts = parts;
  }

  /**
   * Reads a body to its end.
   *
   * @param disposition the {@code Content-Disposition} header
   * @param scope the scope that stores the incoming blobs
   * @param references looks up a stored file by digest, and throws if it is unknown
   * @throws IllegalArgumentException if the form or a header is malformed
   */
  public static Content read(
      String mediaType,
      @Nullable String disposition,
      InputStream body,
      FileFolder.Scope scope,
      Function<Digest, Blob> references)
      throws IOException {
    String fileName = fileNameIn(disposition);
    if (fileName != null) {
      return Content.ofFile(fileName, mediaType, scope.write(out -> out.writeAll(body)));
    }
    if (!isForm(mediaType)) {
      return Content.of(mediaType, scope.write(out -> out.writeAll(body)));
    }
    ParameterParser parameters = new ParameterParser();
    parameters.setLowerCaseNames(true);
    String boundary = parameters.parse(mediaType, ';').get("boundary");
    Assert.isTrue(boundary != null, "the media type of a form needs a boundary");
    MultipartStream parts =
        new MultipartStream(body, requireNonNull(boundary).getBytes(UTF_8), BUFFER_SIZE, null);
    parts.setHeaderEncoding(UTF_8.name());
    parts.setPartHeaderSizeMax(16 << 10);
    try {
      Content value = new FormReader(scope, references, parts).read();
      FilePlaces.check(value);
      return value;
    } catch (MultipartStream.MalformedStreamException | FileUploadIOException malformed) {
      throw new IllegalArgumentException(
          "a part is incomplete, or its headers are too long", malformed);
    }
  }

  /**
   * Returns the file name in a {@code Content-Disposition} header, if there is one.
   *
   * @throws IllegalArgumentException if the header is malformed
   */
  public static @Nullable String fileNameIn(@Nullable String disposition) {
    return disposition == null || disposition.isBlank()
        ? null
        : parseDisposition(disposition).getFilename();
  }

  private static ContentDisposition parseDisposition(String header) {
    try {
      return ContentDisposition.parse(header);
    } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
      // Spring throws IndexOutOfBoundsException for an unclosed quote.
      throw new IllegalArgumentException("a Content-Disposition is malformed", malformed);
    }
  }

  public static boolean isForm(String mediaType) {
    return StringUtils.startsWithIgnoreCase(mediaType, MediaType.MULTIPART_FORM_DATA_VALUE);
  }

  private Content read() throws IOException {
    Part first = parts.skipPreamble() ? readHeaders() : null;
    Assert.isTrue(first != null, "a form needs at least one part");
    BlobWriter lines = scope.writer();
    FileList.Builder files = new FileList.Builder(lines);
    try {
      boolean isFlat = requireNonNull(first).name().equals(ROOT) && first.fileName() == null;
      String flatType =
          ListTypes.isChildren(String.valueOf(first.mediaType()))
              ? ListTypes.CHILDREN
              : Content.JSON;
      Blob body = isFlat ? readFlat(files) : readFields(first, files);
      return Content.of(
          isFlat ? flatType : Content.FIELDS, body, files.build(lines.finish(), this::open));
    } finally {
      lines.discard();
    }
  }

  private Bytes open(Digest digest, long size) {
    return Objects.requireNonNullElseGet(referred.get(digest), () -> scope.open(digest, size));
  }

  private Blob readFlat(FileList.Builder files) throws IOException {
    Blob json = scope.write(this::copyPart);
    count = 0;
    for (Part part; (part = next()) != null; ) {
      String place =
          part.name().equals(ROOT)
              ? ""
              : Stream.of(part.name().split("/", -1))
                  .map(step -> FileEntry.placeOf(UriUtils.decode(step, UTF_8)))
                  .collect(Collectors.joining());
      files.add(readFile(part).at(place));
    }
    return json;
  }

  /**
   * Reads a form of plain fields. Fields with the same name need not be adjacent, so all fields are
   * first spooled in order, and are grouped in memory only after the upload is complete.
   */
  private Blob readFields(Part first, FileList.Builder files) throws IOException {
    Blob inOrder =
        scope.write(
            out -> {
              for (Part part = first; part != null; part = next()) {
                out.write(JsonMapper.shared().writeValueAsBytes(readField(part)));
              }
            });
    try (var _ = HeapBudget.PARSING.reserve(FIELD_WEIGHT * inOrder.size())) {
      Map<String, List<Field>> fields =
          JsonMapper.shared()
              .readerFor(Field.class)
              .<Field>readValues(inOrder.bytes().stream())
              .readAll()
              .stream()
              .collect(Collectors.groupingBy(Field::name, LinkedHashMap::new, Collectors.toList()));
      Map<String, @Nullable Object> json = new LinkedHashMap<>();
      for (List<Field> same : fields.values()) {
        List<@Nullable String> texts = new ArrayList<>();
        for (Field field : same) {
          if (field.digest() != null) {
            String place =
                FileEntry.placeOf(field.name()) + (same.size() == 1 ? "" : "/" + texts.size());
            files.add(
                new FileEntry(
                    place,
                    field.text(),
                    field.mediaType(),
                    new Blob(Bytes.absent(field.size()), field.digest())));
          }
          texts.add(field.digest() == null ? field.text() : null);
        }
        json.put(same.getFirst().name(), same.size() == 1 ? texts.getFirst() : texts);
      }
      return scope.write(out -> out.write(JsonMapper.shared().writeValueAsBytes(json)));
    }
  }

  /**
   * @param text the field's value, or the name of its file
   * @param digest the digest of the file, or null if the field is not a file
   */
  private record Field(
      String name, String text, String mediaType, long size, @Nullable Digest digest) {}

  private Field readField(Part part) throws IOException {
    if (part.fileName() == null && part.reference() == null) {
      Bytes text = scope.write(this::copyPart).bytes();
      Assert.isTrue(
          text.size() <= MAX_TEXT_SIZE,
          "a text field can be at most 1 MiB; send larger content as a file");
      return new Field(part.name(), decode(part, text.array()), "", 0, null);
    }
    FileEntry file = readFile(part);
    return new Field(
        part.name(), file.name(), file.mediaType(), file.blob().size(), file.blob().digest());
  }

  private static String decode(Part field, byte[] value) {
    try {
      return UserText.of(value, field.mediaType());
    } catch (IOException notText) {
      throw new IllegalArgumentException(
          "in the field %s, %s"
              .formatted(WellFormedText.shortened(field.name(), 100), notText.getMessage()),
          notText);
    }
  }

  private FileEntry readFile(Part part) throws IOException {
    Blob blob;
    if (part.reference() == null) {
      blob = scope.writeFile(this::copyPart);
    } else {
      Assert.isTrue(parts.discardBodyData() == 0, "a part that refers to a file must be empty");
      blob = references.apply(new Digest(part.reference()));
      referred.put(blob.digest(), blob.bytes());
    }
    return new FileEntry(
        "",
        requireNonNullElse(part.fileName(), FileEntry.NAMELESS),
        requireNonNullElse(part.mediaType(), Content.BINARY),
        blob);
  }

  private void copyPart(OutputStream out) throws IOException {
    // Do not close this stream: closing it would read the rest of the part, even after a failure.
    parts.newInputStream().transferTo(out);
  }

  private @Nullable Part next() throws IOException {
    return parts.readBoundary() ? readHeaders() : null;
  }

  private Part readHeaders() throws IOException {
    Assert.isTrue(count++ < FileList.MAX_FILES, "a form can have at most 100000 files and fields");
    Map<String, String> headers = new HashMap<>();
    parts
        .readHeaders()
        .lines()
        .map(line -> line.split(":", 2))
        .filter(header -> header.length == 2)
        .forEach(header -> headers.put(header[0].toLowerCase(Locale.ROOT), header[1].strip()));
    ContentDisposition disposition =
        parseDisposition(headers.getOrDefault("content-disposition", "form-data"));
    Assert.isTrue(disposition.getName() != null, "each part of a form needs a name");
    return new Part(
        requireNonNull(disposition.getName()),
        disposition.getFilename(),
        headers.get("content-type"),
        headers.get(REFERENCE));
  }
}
