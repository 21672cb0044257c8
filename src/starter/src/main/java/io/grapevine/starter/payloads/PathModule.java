package io.grapevine.starter.payloads;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.client.WorkException;
import io.grapevine.files.ForeignFile;
import io.grapevine.files.MediaTypes;
import io.grapevine.files.Workspace;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import io.grapevine.work.runner.CurrentJob;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.Reader;
import java.io.Writer;
import java.nio.channels.Channel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.springframework.core.io.InputStreamSource;
import org.springframework.util.Assert;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/**
 * A Jackson module that treats each {@link Path} and {@link File} as a file whose content is
 * transferred with the value. Every write must pass a {@link Written} as a context attribute, and
 * every read an {@link Arrived}.
 */
public final class PathModule extends SimpleModule {
  /**
   * Stream types, which are rejected. Jackson would serialize only their name or nothing at all,
   * and on deserialization would open any file that a client specifies.
   */
  private static final List<Class<?>> STREAMS =
      List.of(
          InputStream.class,
          OutputStream.class,
          Reader.class,
          Writer.class,
          RandomAccessFile.class,
          Channel.class,
          InputStreamSource.class);

  private static final String NO_KEY =
      "A file cannot be the key of a map. Use its name as a String";

  /**
   * Collects the paths in a value during serialization. Each is written as a unique marker, because
   * a buffering generator does not know its position in the document.
   */
  public static final class Written {
    private final Map<String, Path> byMarker = new HashMap<>();

    Optional<Path> original(String marker) {
      return Optional.ofNullable(byMarker.get(marker));
    }

    /**
     * Rejects a result or child that contains a relative path. All jobs share the working
     * directory, so another job may have overwritten that file.
     */
    public void requireAbsolute() {
      for (Path path : byMarker.values()) {
        if (!path.isAbsolute()) {
          throw WorkException.permanent(
              "The path %s is relative, and all jobs share the working directory. Write the file into job.folder()."
                  .formatted(path));
        }
      }
    }

    /**
     * Builds the content from the serialized JSON, replacing each marker with null and attaching
     * its file.
     */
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
      Optional<Workspace> workspace = CurrentJob.get().map(it -> it.context().workspace());
      Blob blob = workspace.isPresent() ? workspace.get().read(path) : ForeignFile.read(path);
      return new FileEntry(place, name, MediaTypes.of(name), blob);
    }
  }

  /**
   * Finds the file for which a string in the JSON stands. No other string is deserialized as a
   * path.
   */
  record Arrived(Function<String, Optional<Path>> files) {}

  /** Reads a text, but refuses a file, which would otherwise become the path of its local copy. */
  private static final class TextOnly extends DelegatingDeserializer {
    TextOnly(ValueDeserializer<?> usual) {
      super(usual);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new TextOnly(usual);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) {
      return in.hasToken(JsonToken.VALUE_STRING) && fileOf(in.getString(), context).isPresent()
          ? context.reportInputMismatch(
              this,
              "A file was sent where a text is expected. Declare it as a Path, or send a text")
          : super.deserialize(in, context);
    }
  }

  PathModule() {
    super("grapevine-paths");
    addFileType(Path.class, path -> path, path -> path);
    addFileType(File.class, File::toPath, Path::toFile);
    STREAMS.forEach(type -> addSerializer(type, refusal(adviceFor(type))));
    setDeserializerModifier(
        new ValueDeserializerModifier() {
          @Override
          public ValueDeserializer<?> modifyDeserializer(
              DeserializationConfig config,
              BeanDescription.Supplier bean,
              ValueDeserializer<?> usual) {
            requireNoStream(bean.getBeanClass());
            return CharSequence.class.isAssignableFrom(bean.getBeanClass())
                ? new TextOnly(usual)
                : usual;
          }
        });
  }

  /**
   * Throws an {@link IllegalArgumentException} with advice if this type is a stream or a resource.
   */
  public static void requireNoStream(Class<?> type) {
    Assert.isTrue(
        STREAMS.stream().noneMatch(it -> it.isAssignableFrom(type)), () -> adviceFor(type));
  }

  private static String adviceFor(Class<?> type) {
    return "A stream or resource (%s) cannot be sent with a job. Save it as a file, and use its Path"
        .formatted(type.getName());
  }

  static ValueSerializer<Object> refusal(String advice) {
    return new ValueSerializer<>() {
      @Override
      public void serialize(Object value, JsonGenerator out, SerializationContext context) {
        context.reportMappingProblem(advice);
      }
    };
  }

  private <T> void addFileType(
      Class<T> type, Function<T, Path> toPath, Function<Path, T> fromPath) {
    addKeySerializer(type, refusal(NO_KEY));
    addKeyDeserializer(
        type,
        new KeyDeserializer() {
          @Override
          public Object deserializeKey(String key, DeserializationContext context) {
            return context.reportInputMismatch(type, NO_KEY);
          }
        });
    addSerializer(
        type,
        new StdScalarSerializer<>(type) {
          @Override
          public void serialize(T file, JsonGenerator out, SerializationContext context) {
            String marker = UUID.randomUUID().toString();
            if (context.getAttribute(Written.class) instanceof Written written) {
              written.byMarker.put(marker, toPath.apply(file));
            }
            out.writeString(marker);
          }
        });
    addDeserializer(
        type,
        new StdScalarDeserializer<T>(type) {
          @Override
          public T deserialize(JsonParser in, DeserializationContext context) {
            Optional<Path> file = fileOf(in.getValueAsString(""), context);
            return file.isPresent()
                ? fromPath.apply(file.get())
                : context.reportInputMismatch(
                    this, "A %s requires an uploaded file, not a file name", type.getSimpleName());
          }
        });
  }

  private static Optional<Path> fileOf(String text, DeserializationContext context) {
    return context.getAttribute(Arrived.class) instanceof Arrived(var files)
        ? files.apply(text)
        : Optional.empty();
  }

  /** Whether values of this class are transferred as files. */
  public static boolean isFile(Class<?> type) {
    return Path.class.isAssignableFrom(type) || type == File.class;
  }
}
