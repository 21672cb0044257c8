package io.grapevine.starter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.machine.ForeignFile;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import java.io.IOException;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/**
 * Lets Jackson treat each {@link Path} as a file that travels with its value. Each call brings its
 * {@link Written} or {@link Arrived} as an attribute.
 */
final class PathModule extends SimpleModule {
  /**
   * The paths that a value has. Each is written as a marker, because a generator that buffers does
   * not know its place.
   */
  static final class Written {
    private final Map<String, Path> byMarker = new HashMap<>();

    /** The content for the JSON that was written. */
    Content content(byte[] json) throws IOException {
      if (byMarker.isEmpty()) {
        return Content.of(Content.JSON, json);
      }
      List<FileEntry> files = new ArrayList<>();
      String text = new String(json, UTF_8);
      StringBuilder body = new StringBuilder();
      int copied = 0;
      try (JsonParser parser = JsonText.parser(Bytes.wrap(json), UTF_8)) {
        while (parser.nextToken() != null) {
          Path path =
              parser.hasToken(JsonToken.VALUE_STRING) ? byMarker.get(parser.getString()) : null;
          if (path != null) {
            files.add(entry(parser.streamReadContext().pathAsPointer().toString(), path));
            body.append(text, copied, (int) parser.currentTokenLocation().getCharOffset())
                .append("null");
            copied = (int) parser.currentLocation().getCharOffset();
          }
        }
      }
      body.append(text, copied, text.length());
      return Content.of(Content.JSON, Blob.of(body.toString().getBytes(UTF_8)), FileList.of(files));
    }

    private static FileEntry entry(String place, Path path) throws IOException {
      String name = String.valueOf(path.getFileName());
      String mediaType = URLConnection.guessContentTypeFromName(name);
      return new FileEntry(
          place, name, requireNonNullElse(mediaType, Content.BINARY), ForeignFile.read(path));
    }
  }

  /** The copies of the files that have come with a value. No other text becomes a path. */
  record Arrived(Predicate<String> isCopy) {}

  PathModule() {
    super("grapevine-paths");
    addSerializer(
        Path.class,
        new StdScalarSerializer<>(Path.class) {
          @Override
          public void serialize(Path path, JsonGenerator out, SerializationContext context) {
            String marker = UUID.randomUUID().toString();
            if (context.getAttribute(Written.class) instanceof Written written) {
              written.byMarker.put(marker, path);
            }
            out.writeString(marker);
          }
        });
    addDeserializer(
        Path.class,
        new StdScalarDeserializer<Path>(Path.class) {
          @Override
          public Path deserialize(JsonParser in, DeserializationContext context) {
            String text = in.getValueAsString("");
            return context.getAttribute(Arrived.class) instanceof Arrived(var isCopy)
                    && isCopy.test(text)
                ? Path.of(text)
                : context.reportInputMismatch(
                    this, "A Path takes an uploaded file, and never the name of one");
          }
        });
  }
}
