package io.grapevine.work.runner;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * What a JSON Schema expects at one place, with its references and unions resolved. What each cell
 * of a table asks is worked out only once. Thread-safe.
 */
final class ExpectedValue {
  private static final Set<String> FILE_FORMATS =
      Set.of("binary", "path", "file-path", "directory-path");

  /** The whole schema, which references point into. */
  private final JsonNode document;

  /** The schemas of which a value must match one. */
  private final List<JsonNode> options;

  private final Set<String> types;
  private final boolean takesText;
  private final boolean takesOnlyFiles;
  private final boolean takesOnlyDates;
  private final Optional<JsonNode> object;

  /** It has only the names in the schema, so users' columns cannot make it grow. */
  private final Map<String, ExpectedValue> fields = new ConcurrentHashMap<>();

  private ExpectedValue(JsonNode document, List<JsonNode> options) {
    this.document = document;
    this.options = options;
    types = options.stream().flatMap(ExpectedValue::typesOf).collect(Collectors.toSet());
    takesText =
        takes("string")
            || options.isEmpty()
            || options.stream().anyMatch(it -> typesOf(it).findAny().isEmpty());
    takesOnlyFiles =
        options.stream().anyMatch(ExpectedValue::isFile)
            && options.stream().allMatch(it -> isFile(it) || typesOf(it).anyMatch("null"::equals));
    takesOnlyDates =
        takes("string")
            && ofType("string")
                .allMatch(it -> it.path("format").stringValue("").matches("date(-time)?"));
    object = ofType("object").findAny().filter(_ -> ofType("object").count() == 1 && !takesText);
  }

  private Stream<JsonNode> ofType(String type) {
    return options.stream().filter(it -> typesOf(it).anyMatch(type::equals));
  }

  static ExpectedValue of(JsonNode document) {
    return at(document, Stream.of(document));
  }

  private static ExpectedValue at(JsonNode document, Stream<JsonNode> schemas) {
    List<JsonNode> options = new ArrayList<>();
    Set<String> followed = new HashSet<>();
    schemas.forEach(schema -> addOptions(document, schema, followed, options));
    return new ExpectedValue(document, options);
  }

  private static void addOptions(
      JsonNode document, JsonNode schema, Set<String> followed, List<JsonNode> options) {
    String reference = schema.path("$ref").stringValue("");
    List<JsonNode> members =
        Stream.of("anyOf", "oneOf", "allOf").flatMap(it -> schema.path(it).valueStream()).toList();
    if (reference.matches("#(/.*)?")) {
      if (followed.add(reference)) {
        addOptions(document, document.at(reference.substring(1)), followed, options);
      }
    } else if (members.isEmpty() || schema.has("type")) {
      options.add(schema);
    } else {
      members.forEach(member -> addOptions(document, member, followed, options));
    }
  }

  /** Whether the schema names this JSON type, such as {@code integer}. */
  boolean takes(String type) {
    return types.contains(type);
  }

  /** Whether a string is valid, because the schema asks for one or names no type. */
  boolean takesText() {
    return takesText;
  }

  /** Whether the schema asks for a string that does not stand for a file, and for nothing else. */
  boolean takesOnlyText() {
    return takes("string")
        && options.stream()
            .allMatch(
                it ->
                    typesOf(it).anyMatch(Set.of("string", "null")::contains)
                        && !isFile(it)
                        && !it.path("format").stringValue("").equals("byte")
                        && !it.has("contentMediaType")
                        && !it.has("contentEncoding"));
  }

  /** Whether the handler reads the payload as bytes and not as JSON, as a command does. */
  boolean takesOnlyBytes() {
    return !options.isEmpty()
        && options.stream()
            .allMatch(it -> it.has("contentMediaType") && !it.has("type") && !isFile(it));
  }

  boolean takesOnlyFiles() {
    return takesOnlyFiles;
  }

  private static boolean isFile(JsonNode schema) {
    return FILE_FORMATS.contains(schema.path("format").stringValue(""));
  }

  /** Whether every string must be a date, with or without a time. */
  boolean takesOnlyDates() {
    return takesOnlyDates;
  }

  /** A schema without a type has that of its constants, or of a default such as 3 or true. */
  private static Stream<String> typesOf(JsonNode schema) {
    JsonNode type = schema.path("type");
    if (!type.isMissingNode()) {
      return (type.isArray() ? type.valueStream() : Stream.of(type)).map(it -> it.stringValue(""));
    }
    return Stream.concat(
            schema.path("enum").valueStream(),
            Stream.of(schema.path("const"), schema.path("default")))
        .filter(it -> it.isNumber() || it.isBoolean() || it.isString())
        .map(it -> it.isNumber() ? "number" : it.isBoolean() ? "boolean" : "string");
  }

  /**
   * Returns what is expected of a field. A task with a single parameter has that parameter's
   * schema, and also takes it by name, so a schema that is not of an object applies to any field.
   */
  ExpectedValue field(String name) {
    if (!takes("object") && options.stream().noneMatch(it -> it.has("properties"))) {
      return this;
    }
    return options.stream().anyMatch(it -> it.path("properties").has(name))
        ? fields.computeIfAbsent(name, this::findField)
        : findField(name);
  }

  private ExpectedValue findField(String name) {
    return at(
        document,
        options.stream()
            .map(it -> it.path("properties").optional(name).orElse(it.path("additionalProperties")))
            .filter(JsonNode::isObject));
  }

  /** The schema of the object, if the value must be an object of exactly one kind. */
  Optional<JsonNode> object() {
    return object;
  }

  /** The only required field of the object, or else its only field. */
  Optional<String> soleField() {
    return object()
        .map(
            it ->
                it.path("required").isEmpty()
                    ? List.copyOf(it.path("properties").propertyNames())
                    : it.path("required").valueStream().map(name -> name.stringValue("")).toList())
        .filter(names -> names.size() == 1)
        .map(List::getFirst);
  }
}
