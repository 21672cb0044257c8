package io.grapevine.starter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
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
import java.util.function.Predicate;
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
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * Writes and reads the JSON of payloads and results, with a copy of the application's mapper. That
 * has its modules and its naming. A job may wait through a deployment, so the copy differs wherever
 * a setting would lose data, or refuse what an earlier version has written.
 */
final class Payloads {
  private static final Set<String> BLANK = Set.of("", "0", "0.0", "false");

  private final JsonMapper json;
  private final TypeSchemas schemas;
  private final Map<Class<?>, List<BeanProperty>> checkedMembers = new ConcurrentHashMap<>();

  Payloads(JsonMapper application) {
    json =
        application
            .rebuild()
            .addModule(new PathModule())
            .disable(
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
            // The items of a batch have one line each.
            .disable(SerializationFeature.INDENT_OUTPUT)
            .build();
    schemas = new TypeSchemas(json, true);
  }

  TypeSchemas schemas() {
    return schemas;
  }

  JsonMapper json() {
    return json;
  }

  /**
   * @throws IllegalArgumentException if Jackson cannot write the value or finds nothing in it, or
   *     if one of its files cannot be read
   */
  Content write(@Nullable Object value, PathModule.Written paths) {
    try {
      return content(
          write(value, json.writer(SerializationFeature.FAIL_ON_EMPTY_BEANS), paths), paths);
    } catch (JacksonException unwritable) {
      throw new IllegalArgumentException(
          "The value cannot be written as JSON: " + unwritable.getOriginalMessage(), unwritable);
    }
  }

  Content writeResult(@Nullable Object value) {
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
          "A file of the value cannot be read: " + unreadable.getMessage(), unreadable);
    }
  }

  /**
   * Writes each element as a value of its own. Jackson leaves out type ids in a collection whose
   * element type is erased.
   */
  private static void write(@Nullable Object value, JsonGenerator out) {
    if (value instanceof Collection<?> elements && isOfJdk(value.getClass())) {
      out.writeStartArray();
      elements.forEach(it -> write(it, out));
      out.writeEndArray();
    } else if (value instanceof Map<?, ?> entries
        && isOfJdk(value.getClass())
        && entries.keySet().stream().allMatch(String.class::isInstance)) {
      out.writeStartObject();
      entries.forEach((name, it) -> write(it, out.writeName((String) name)));
      out.writeEndObject();
    } else {
      out.writePOJO(value);
    }
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getPackageName().startsWith("java.");
  }

  /**
   * @throws IllegalArgumentException if an object of a subclass would be read as its base class
   */
  void requireWhole(@Nullable Object value, JavaType declared) {
    requireWhole(value, declared, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  private void requireWhole(@Nullable Object value, JavaType declared, Set<Object> seen) {
    if (value == null) {
      return;
    }
    JavaType element = declared.getContentType();
    if (element != null) {
      elementsOf(value).forEach(it -> requireWhole(it, element, seen));
    } else if (!isOfJdk(declared.getRawClass())
        && declared.getRawClass().isInstance(value)
        && !(value instanceof JsonNode)
        && seen.add(value)) {
      Assert.isTrue(
          declared.hasRawClass(value.getClass()) || arrivesAsItself(value, declared),
          () ->
              "A %s would arrive as a mere %s. Put @JsonTypeInfo on that type, or give the handler the subclass."
                  .formatted(value.getClass().getName(), declared.toCanonical()));
      for (BeanProperty member :
          checkedMembers.computeIfAbsent(value.getClass(), this::plainMembers)) {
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

  /** The members that do not say themselves how they are read. */
  private List<BeanProperty> plainMembers(Class<?> type) {
    return schemas.members(json.constructType(type)).stream()
        .filter(
            it ->
                !it.isVirtual()
                    && it.getAnnotation(JsonTypeInfo.class) == null
                    && it.getAnnotation(JsonDeserialize.class) == null)
        .toList();
  }

  private boolean arrivesAsItself(Object value, JavaType declared) {
    try {
      return value
          .getClass()
          .isInstance(reader(declared, _ -> true).readValue(json.writeValueAsBytes(value)));
    } catch (JacksonException _) {
      return false;
    }
  }

  /**
   * @throws IllegalArgumentException if the payload does not fit, or nothing of it arrives
   */
  @Nullable Object read(Content payload, JavaType type, FilePlaces.Destination files) {
    try {
      Object value = readValue(payload, type, files);
      Assert.isTrue(
          !isEmptied(payload, value),
          () ->
              "The payload would arrive empty, wholly or in part, as %s. Check its constructor, and that both sides use the same mapper."
                  .formatted(type.toCanonical()));
      return value;
    } catch (JacksonException unfit) {
      throw new IllegalArgumentException(
          "This instance cannot read the payload%s: %s"
              .formatted(fieldOf(unfit), unfit.getOriginalMessage()),
          unfit);
    }
  }

  /**
   * Returns the path of the field, such as " at lines[2].quantity", or "" for the whole payload.
   */
  private static String fieldOf(JacksonException unfit) {
    String field =
        unfit.getPath().stream()
            .map(
                it ->
                    it.getPropertyName() == null
                        ? "[" + it.getIndex() + "]"
                        : "." + it.getPropertyName())
            .collect(Collectors.joining());
    return field.isEmpty() ? "" : " at " + field.replaceFirst("^\\.", "");
  }

  /** Reads a value, with a copy of each file. A raw body counts as a file if a path is wanted. */
  @SuppressWarnings("TypeParameterUnusedInFormals") // as in Jackson
  <T> T readValue(Content content, JavaType type, FilePlaces.Destination files) {
    boolean wantsFile = PathModule.isFile(type.getRawClass());
    Content value =
        wantsFile && content.files().isEmpty() && !content.isJson()
            ? Content.ofFile(FileEntry.NAMELESS, content.mediaType(), content.body())
            : wantsFile ? FilePlaces.unwrapLoneFile(content) : content;
    Set<String> paths = new HashSet<>();
    ObjectReader reader = reader(type, paths::contains);
    Function<InputStream, T> read =
        value.mediaType().equals(Content.FIELDS)
            ? in ->
                reader
                    .with(DeserializationFeature.ACCEPT_SINGLE_VALUE_AS_ARRAY)
                    // People type the names of fields, so an unknown one is a mistake.
                    .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .readValue(fitFields(json.readTree(in), type, paths).toString())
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
          "The files of a value cannot be saved: " + failed.getMessage(), failed);
    }
  }

  /**
   * A form has only named texts and files. So a list is its only field, and an object within the
   * payload is a text with JSON.
   */
  private JsonNode fitFields(JsonNode fields, JavaType type, Set<String> paths) {
    JsonNode schema = new TypeSchemas(json, false).of(type);
    if (schema.has("items") && fields.size() == 1) {
      return fitField(fields.iterator().next(), schema);
    }
    ObjectNode fitted = json.createObjectNode();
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
      return fitted.set(takingFiles.getFirst(), fields.iterator().next());
    }
    fields.forEachEntry(
        (name, field) -> fitted.set(name, fitField(field, schema.path("properties").path(name))));
    return fitted;
  }

  private JsonNode fitField(JsonNode field, JsonNode schema) {
    if (field.isArray()) {
      return json.createArrayNode()
          .addAll(field.valueStream().map(it -> fitField(it, schema)).toList());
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

  private ObjectReader reader(JavaType type, Predicate<String> isCopy) {
    return json.readerFor(type)
        .withAttribute(PathModule.Arrived.class, new PathModule.Arrived(isCopy));
  }

  private boolean isEmptied(Content payload, @Nullable Object value) {
    try {
      return !(value instanceof Path || value instanceof File)
          && isEmptied(json.readTree(payload.bytes().stream()), json.valueToTree(value));
    } catch (JacksonException _) {
      return false; // A type that cannot be written cannot be compared.
    }
  }

  /**
   * Whether a value has become null, or an object is blank because none of its members was known.
   * Single unknown members are fine, since a release may have removed them.
   */
  private static boolean isEmptied(JsonNode sent, JsonNode arrived) {
    if (isBlank(sent) || arrived.isNull()) {
      return !isBlank(sent);
    }
    if (sent.isObject()
        && arrived.isObject()
        && !arrived.isEmpty()
        && sent.propertyNames().stream().noneMatch(arrived::has)) {
      return isBlank(arrived);
    }
    // A set may change its order, so only lists that have become blank as a whole are compared.
    return sent.isArray()
        ? isBlank(arrived) && isEmptied(sent.path(0), arrived.path(0))
        : sent.propertyStream().anyMatch(it -> isEmptied(it.getValue(), arrived.path(it.getKey())));
  }

  private static boolean isBlank(JsonNode value) {
    return value.isContainer()
        ? value.valueStream().allMatch(Payloads::isBlank)
        : value.isNull() || BLANK.contains(value.asString("").strip());
  }
}
