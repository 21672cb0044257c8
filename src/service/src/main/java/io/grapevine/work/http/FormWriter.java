package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.data.Bytes;
import java.util.Iterator;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.web.util.UriUtils;
import tools.jackson.databind.JsonNode;

/** Writes a payload as the form that a {@link FormReader} would turn into it. */
final class FormWriter {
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

  /** The bytes of the form, in order. No file is read for this. */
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
    Iterator<FileEntry> files = value.files().iterator();
    return object
        .propertyStream()
        .flatMap(
            field -> {
              String name =
                  field
                      .getKey()
                      .replace("\\", "\\\\")
                      .replace("\"", "%22")
                      .replace("\r", "%0D")
                      .replace("\n", "%0A");
              JsonNode values = field.getValue();
              return (values.isArray() ? values.valueStream() : Stream.of(values))
                  .flatMap(
                      one ->
                          one.isNull() && files.hasNext()
                              ? part(name, files.next())
                              : part(name, "", text(one.asString(""))));
            });
  }

  private Stream<Bytes> part(String name, FileEntry file) {
    return part(
        name,
        "; filename=\"%s\"\r\nContent-Type: %s".formatted(file.name(), file.mediaType()),
        file.blob().bytes());
  }

  private Stream<Bytes> part(String name, String restOfHeaders, Bytes content) {
    return Stream.of(
        text(
            "--%s\r\nContent-Disposition: form-data; name=\"%s\"%s\r\n\r\n"
                .formatted(boundary, name, restOfHeaders)),
        content,
        text("\r\n"));
  }

  private static Bytes text(String text) {
    return Bytes.wrap(text.getBytes(UTF_8));
  }
}
