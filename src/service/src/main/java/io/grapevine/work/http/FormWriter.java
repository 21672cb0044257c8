package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.data.Bytes;
import io.grapevine.work.WorkFailedException;
import java.util.Iterator;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.web.util.UriUtils;
import tools.jackson.databind.JsonNode;

/** Encodes a payload as a multipart form. This is the inverse of {@link FormReader}. */
final class FormWriter {
  /**
   * Maximum total size of the part headers. Each value of a field repeats the field's name, so a
   * small payload could otherwise expand to gigabytes.
   */
  private static final int MAX_HEADER_BYTES = 32 << 20;

  private final Content value;
  private final String boundary = UUID.randomUUID().toString();

  FormWriter(Content value) {
    this.value = value;
  }

  /** Whether an endpoint gets this payload as a form. */
  static boolean isNeededFor(Content payload) {
    return payload.isComposite() || (payload.files().isEmpty() && hasFields(payload));
  }

  private static boolean hasFields(Content payload) {
    return payload.mediaType().equals(Content.FIELDS);
  }

  String mediaType() {
    return "multipart/form-data;boundary=" + boundary;
  }

  /** Returns the form as a sequence of chunks. Files are not read until their chunk is consumed. */
  Stream<Bytes> pieces(Supplier<JsonNode> tree) {
    return Stream.concat(
        hasFields(value) ? fields(tree.get()) : flat(),
        Stream.of(text("--" + boundary + "--\r\n")));
  }

  private Stream<Bytes> flat() {
    return Stream.concat(
        part(FormReader.ROOT, "\r\nContent-Type: " + Content.JSON, value.bytes()),
        value.files().stream().flatMap(file -> part(nameOf(file.place()), file)));
  }

  private static String nameOf(String place) {
    return Stream.of(place.substring(1).split("/", -1))
        .map(step -> UriUtils.encode(step.replace("~1", "/").replace("~0", "~"), UTF_8))
        .collect(Collectors.joining("/"));
  }

  private Stream<Bytes> fields(JsonNode object) {
    long headerBytes =
        object
            .propertyStream()
            .mapToLong(
                it -> header(escaped(it.getKey()), "").size() * Math.max(1, it.getValue().size()))
            .sum();
    if (headerBytes > MAX_HEADER_BYTES) {
      throw WorkFailedException.badInput(
          "the headers of this form would exceed 32 MiB; send JSON instead");
    }
    Iterator<FileEntry> files = value.files().iterator();
    return object.propertyStream().flatMap(it -> field(it.getKey(), it.getValue(), files));
  }

  private Stream<Bytes> field(String key, JsonNode values, Iterator<FileEntry> files) {
    String name = escaped(key);
    Bytes header = header(name, "");
    return (values.isArray() ? values.valueStream() : Stream.of(values))
        .flatMap(
            one ->
                one.isNull() && files.hasNext()
                    ? part(name, files.next())
                    : Stream.of(header, text(one.asString("") + "\r\n")));
  }

  private static String escaped(String name) {
    return name.replace("\\", "\\\\")
        .replace("\"", "%22")
        .replace("\r", "%0D")
        .replace("\n", "%0A");
  }

  private Stream<Bytes> part(String name, FileEntry file) {
    return part(
        name,
        "; filename=\"%s\"\r\nContent-Type: %s".formatted(file.name(), file.mediaType()),
        file.blob().bytes());
  }

  private Stream<Bytes> part(String name, String restOfHeaders, Bytes content) {
    return Stream.of(header(name, restOfHeaders), content, text("\r\n"));
  }

  private Bytes header(String name, String rest) {
    return text(
        "--%s\r\nContent-Disposition: form-data; name=\"%s\"%s\r\n\r\n"
            .formatted(boundary, name, rest));
  }

  private static Bytes text(String text) {
    return Bytes.wrap(text.getBytes(UTF_8));
  }
}
