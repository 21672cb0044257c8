package io.grapevine.starter.payloads;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.grapevine.client.FanOut;
import io.grapevine.client.JobBuilder;
import io.grapevine.coordination.tree.FilePlaces;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.data.JsonText;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.NullNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * Serializes and deserializes payloads and results with a copy of the application's mapper,
 * including its modules and naming strategy. A job may stay queued across a deployment, so the copy
 * overrides any setting that would lose data or reject JSON written by an earlier version.
 */
public final class Payloads {
  private static final Set<String> BLANK = Set.of("", "0", "0.0", "false");

  private final JsonMapper json;

  /** Writes only the properties that are meant to be read, so that a lost value can be detected. */
  private final JsonMapper readable;

  private final TypeSchemas schemas;
  private final Map<JavaType, List<BeanProperty>> checkedMembers = new ConcurrentHashMap<>();

  public Payloads(JsonMapper application) {
    json =
        withoutView(application)
            .addModule(new PathModule())
            .addModule(new TypeIdModule())
            .addModule(
                new SimpleModule("grapevine-fan-out")
                    .addSerializer(
                        FanOut.class,
                        PathModule.refusal(
                            "A FanOut within another value creates no children. Return it"
                                + " directly"))
                    .addSerializer(
                        JobBuilder.class,
                        PathModule.refusal(
                            "A JobBuilder within a value creates no job. Submit it, or return it"
                                + " in FanOut.of")))
            .disable(
                DeserializationFeature.FAIL_ON_IGNORED_PROPERTIES,
                DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES,
                DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(
                DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE,
                DateTimeFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE,
                DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
            .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
            .enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
            .disable(EnumFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL)
            .changeDefaultPropertyInclusion(_ -> JsonInclude.Value.empty())
            // Batches are encoded with one item per line.
            .disable(SerializationFeature.INDENT_OUTPUT)
            .build();
    readable =
        json.rebuild().addModule(new OmitReadOnlyModule(json.deserializationConfig())).build();
    schemas = new TypeSchemas(json, true);
  }

  private static JsonMapper.Builder withoutView(JsonMapper application) {
    boolean hasView =
        application.serializationConfig().getActiveView() != null
            || application.deserializationConfig().getActiveView() != null;
    // Call defaultView only if needed, because Jackson 3.0 lacks it.
    return hasView ? application.rebuild().defaultView(null) : application.rebuild();
  }

  public TypeSchemas schemas() {
    return schemas;
  }

  public JsonMapper json() {
    return json;
  }

  /**
   * Serializes a payload or a result.
   *
   * @throws IllegalArgumentException if Jackson cannot serialize the value or finds no properties
   *     in it, or if one of its files cannot be read
   */
  public Content write(@Nullable Object value, PathModule.Written paths) {
    try {
      return content(
          write(value, json.writer(SerializationFeature.FAIL_ON_EMPTY_BEANS), paths), paths);
    } catch (JacksonException unwritable) {
      throw new IllegalArgumentException(
          "The value cannot be written as JSON: " + unwritable.getOriginalMessage(), unwritable);
    }
  }

  public Content writeResult(@Nullable Object value) {
    PathModule.Written paths = new PathModule.Written();
    byte[] text = write(value, json.writer(), paths);
    paths.requireAbsolute();
    return content(text, paths);
  }

  private static byte[] write(
      @Nullable Object value, ObjectWriter writer, PathModule.Written paths) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    try (JsonGenerator out =
        writer.withAttribute(PathModule.Written.class, paths).createGenerator(bytes)) {
      write(value, out);
    }
    return bytes.toByteArray();
  }

  private static Content content(byte[] text, PathModule.Written paths) {
    try {
      return paths.content(text);
    } catch (IOException unreadable) {
      throw new IllegalArgumentException(
          "A file in the value cannot be read: " + unreadable.getMessage(), unreadable);
    }
  }

  /**
   * Serializes the elements of JDK collections and maps individually, so that each gets its type id
   * even if it names its own serializer, which {@link TypeIdModule} cannot wrap.
   */
  private static void write(@Nullable Object value, JsonGenerator out) {
    if (value instanceof Collection<?> elements && isJdkClass(value.getClass())) {
      out.writeStartArray();
      elements.forEach(it -> write(it, out));
      out.writeEndArray();
    } else if (value instanceof Map<?, ?> entries
        && isJdkClass(value.getClass())
        && entries.keySet().stream().allMatch(String.class::isInstance)) {
      out.writeStartObject();
      entries.forEach((name, it) -> write(it, out.writeName((String) name)));
      out.writeEndObject();
    } else {
      out.writePOJO(value);
    }
  }

  private static boolean isJdkClass(Class<?> type) {
    return type.getPackageName().startsWith("java.");
  }

  /**
   * Throws an {@link IllegalArgumentException} if an instance of a subclass would be deserialized
   * as its base class.
   */
  public void requireWhole(@Nullable Object value, JavaType declared) {
    requireWhole(value, declared, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  private void requireWhole(@Nullable Object value, JavaType declared, Set<Object> seen) {
    if (value == null) {
      return;
    }
    JavaType element = declared.getContentType();
    if (element != null) {
      elementsOf(value).forEach(it -> requireWhole(it, element, seen));
    } else if (!isJdkClass(declared.getRawClass())
        && declared.getRawClass().isInstance(value)
        && !(value instanceof JsonNode)
        && seen.add(value)) {
      Assert.isTrue(
          declared.hasRawClass(value.getClass()) || keepsItsClass(value, declared),
          () ->
              "A %s would be deserialized as its supertype %s. Put @JsonTypeInfo on that type, or declare the subclass in the handler."
                  .formatted(value.getClass().getName(), declared.toCanonical()));
      JavaType actual =
          json.getTypeFactory().constructSpecializedType(declared, value.getClass(), true);
      for (BeanProperty member : checkedMembers.computeIfAbsent(actual, this::plainMembers)) {
        requireWhole(member.getMember().getValue(value), member.getType(), seen);
      }
    }
  }

  private static Collection<?> elementsOf(Object value) {
    return switch (value) {
      case Collection<?> it -> it;
      case Map<?, ?> it -> it.values();
      case Object[] it -> Arrays.asList(it);
      case Optional<?> it -> it.stream().toList();
      default -> List.of();
    };
  }

  /** Returns the properties that are deserialized, and have no annotation that customizes that. */
  private List<BeanProperty> plainMembers(JavaType type) {
    return new TypeSchemas(readable, true)
        .ownMembers(type).stream()
            .filter(
                it ->
                    !it.isVirtual()
                        && it.getAnnotation(JsonTypeInfo.class) == null
                        && it.getAnnotation(JsonDeserialize.class) == null)
            .toList();
  }

  private boolean keepsItsClass(Object value, JavaType declared) {
    PathModule.Written paths = new PathModule.Written();
    try {
      byte[] text = write(value, json.writer(), paths);
      return value.getClass().isInstance(reader(declared, paths::original).readValue(text));
    } catch (JacksonException _) {
      return false;
    }
  }

  /**
   * Deserializes a payload or a result.
   *
   * @throws IllegalArgumentException if the payload does not match the type, or would lose a value
   */
  public @Nullable Object read(Content payload, JavaType type, FilePlaces.Destination files) {
    try {
      Object value = readValue(payload, type, files);
      Optional<String> lost = findLost(payload, value);
      if (lost.isPresent()) {
        throw new IllegalArgumentException(
            "The payload would lose its value%s when deserialized as %s. Check that both sides use the same mapper, and that a setter or constructor takes the value. If it is not needed, mark the property with @JsonProperty(access = READ_ONLY)."
                .formatted(at(lost.get()), type.toCanonical()));
      }
      return value;
    } catch (JacksonException mismatch) {
      throw new IllegalArgumentException(
          "This instance cannot read the payload%s: %s"
              .formatted(at(pathOf(mismatch)), mismatch.getOriginalMessage()),
          mismatch);
    }
  }

  private static String pathOf(JacksonException mismatch) {
    return mismatch.getPath().stream()
        .map(
            it ->
                it.getPropertyName() == null
                    ? "[" + it.getIndex() + "]"
                    : "." + it.getPropertyName())
        .collect(Collectors.joining());
  }

  /** Formats the path of a field as " at lines[2].quantity", or as "" for the whole payload. */
  private static String at(String path) {
    return path.isEmpty() ? "" : " at " + path.replaceFirst("^\\.", "");
  }

  /**
   * Deserializes a value, saving a copy of each file. A raw body is treated as a file if the target
   * type is a path.
   */
  @SuppressWarnings("TypeParameterUnusedInFormals") // as in Jackson
  public <T> T readValue(Content content, JavaType type, FilePlaces.Destination files) {
    boolean wantsFile = PathModule.isFile(type.getRawClass());
    Content value =
        wantsFile && content.files().isEmpty() && !content.isJson()
            ? Content.ofFile(FileEntry.NAMELESS, content.mediaType(), content.body())
            : wantsFile ? FilePlaces.unwrapLoneFile(content) : content;
    Set<String> paths = new HashSet<>();
    ObjectReader reader = reader(type, it -> Optional.of(it).filter(paths::contains).map(Path::of));
    Function<InputStream, T> read =
        value.mediaType().equals(Content.FIELDS)
            ? in ->
                reader
                    .with(DeserializationFeature.ACCEPT_SINGLE_VALUE_AS_ARRAY)
                    // Form field names are typed by hand, so an unknown one is probably a typo.
                    .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .readValue(coerceFields(json.readTree(in), type, paths).toString())
            : reader::readValue;
    if (value.files().isEmpty() || (value.files().isLone() && !wantsFile)) {
      return read.apply(value.bytes().stream());
    }
    try {
      ByteArrayOutputStream withPaths = new ByteArrayOutputStream();
      paths.addAll(FilePlaces.save(value, files, withPaths));
      return read.apply(new ByteArrayInputStream(withPaths.toByteArray()));
    } catch (IOException failed) {
      throw new UncheckedIOException(
          "The files in the value cannot be saved: " + failed.getMessage(), failed);
    }
  }

  /**
   * Converts form fields to JSON for the target type. A form has only named strings and files, so a
   * list payload is read from the form's only field, and a nested object from a string that
   * contains JSON.
   */
  private JsonNode coerceFields(JsonNode fields, JavaType type, Set<String> paths) {
    JsonNode schema = new TypeSchemas(json, false).of(type);
    if (schema.has("items") && fields.size() == 1) {
      return coerceField(fields.iterator().next(), schema);
    }
    ObjectNode coerced = json.createObjectNode();
    List<String> takingFiles =
        schema
            .path("properties")
            .propertyStream()
            .filter(it -> it.getValue().path("format").asString("").equals("binary"))
            .map(Map.Entry::getKey)
            .toList();
    if (fields.size() == 1
        && paths.size() == 1
        && takingFiles.size() == 1
        && fields.propertyNames().stream().noneMatch(schema.path("properties")::has)) {
      return coerced.set(takingFiles.getFirst(), fields.iterator().next());
    }
    fields.forEachEntry(
        (name, field) ->
            coerced.set(name, coerceField(field, schema.path("properties").path(name))));
    return coerced;
  }

  private JsonNode coerceField(JsonNode field, JsonNode schema) {
    if (field.isArray()) {
      return json.createArrayNode()
          .addAll(field.valueStream().map(it -> coerceField(it, schema)).toList());
    }
    boolean wantsObjects =
        schema.optional("items").orElse(schema).path("type").asString("").equals("object");
    String text = field.stringValueOpt().orElse("");
    return wantsObjects
            && text.matches("(?s)\\s*[\\[{].*")
            && JsonText.isValue(text.getBytes(UTF_8))
        ? json.getNodeFactory().rawValueNode(new RawValue(text))
        : field;
  }

  private ObjectReader reader(JavaType type, Function<String, Optional<Path>> files) {
    return json.readerFor(type)
        .withAttribute(PathModule.Arrived.class, new PathModule.Arrived(files));
  }

  private Optional<String> findLost(Content payload, @Nullable Object value) {
    try {
      return value instanceof Path || value instanceof File
          ? Optional.empty()
          : findLost(json.readTree(payload.bytes().stream()), readable.valueToTree(value));
    } catch (JacksonException _) {
      return Optional.empty(); // A type that cannot be serialized cannot be compared.
    }
  }

  /**
   * Returns the path of a value that deserialization turned into null, or that belongs to an object
   * which stayed blank because none of its properties were recognized. Individual unknown
   * properties are allowed, since a release may have removed them.
   */
  private static Optional<String> findLost(JsonNode sent, JsonNode arrived) {
    if (isBlank(sent) || arrived.isNull()) {
      return isBlank(sent) ? Optional.empty() : Optional.of("");
    }
    if (sent.isArray()) {
      // A set may reorder its elements, so arrays are compared only if the result is entirely
      // blank.
      return isBlank(arrived)
          ? findLost(sent.path(0), arrived.path(0)).map(rest -> "[0]" + rest)
          : Optional.empty();
    }
    boolean isUnrecognized =
        arrived.isObject()
            && !arrived.isEmpty()
            && sent.propertyNames().stream().noneMatch(arrived::has)
            && isBlank(arrived);
    return sent.propertyStream()
        .flatMap(
            it ->
                findLost(
                    it.getValue(),
                    isUnrecognized ? NullNode.getInstance() : arrived.path(it.getKey()))
                    .map(rest -> "." + it.getKey() + rest)
                    .stream())
        .findFirst();
  }

  private static boolean isBlank(JsonNode value) {
    return value.isContainer()
        ? value.valueStream().allMatch(Payloads::isBlank)
        : value.isNull() || BLANK.contains(value.asString("").strip());
  }
}
