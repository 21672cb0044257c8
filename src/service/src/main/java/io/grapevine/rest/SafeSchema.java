package io.grapevine.rest;

import io.grapevine.job.data.WellFormedText;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Copies a JSON Schema that another machine has written, so that it is safe to show in Swagger UI
 * and to pass to a generator of clients.
 *
 * <p>Only known keywords with values of the expected form are copied. Those from which Swagger UI
 * would compute a sample of any size, such as {@code pattern} or a large {@code minItems}, are not.
 * Local references are inlined, so a copy can point at nothing else.
 */
final class SafeSchema {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** References can make a small schema huge, so a copy may read only so many characters. */
  private static final int BUDGET = 100_000;

  private static final int MAX_DEPTH = 24;
  private static final Set<String> TYPES =
      Set.of("string", "integer", "number", "boolean", "array", "object");
  private static final Set<String> FORMATS =
      Set.of(
          "date",
          "date-time",
          "duration",
          "uuid",
          "email",
          "byte",
          "int32",
          "int64",
          "float",
          "double");
  private static final Set<String> FILE_FORMATS = Set.of("binary", "path", "file-path");
  private static final List<String> NUMBER_BOUNDS =
      List.of("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum");

  /** The largest value that is copied for each bound of a size. */
  private static final SortedMap<String, Integer> SIZE_BOUNDS =
      new TreeMap<>(
          Map.of(
              "minLength",
              100,
              "maxLength",
              Integer.MAX_VALUE,
              "minItems",
              1,
              "maxItems",
              Integer.MAX_VALUE));

  private static final Pattern NAME = Pattern.compile("(?U)(?!__)\\w[\\w.-]{0,63}");

  /** What Markdown, HTML or the detection of links might give a meaning. */
  private static final Pattern MARKUP =
      Pattern.compile("[\\p{Punct}&&[^,;'\"()?!%.:-]]|[.:](?=\\S)");

  private final JsonNode root;
  private final boolean isResult;
  private final Set<JsonNode> enclosing = Collections.newSetFromMap(new IdentityHashMap<>());
  private int budget = BUDGET;

  private SafeSchema(JsonNode root, boolean isResult) {
    this.root = root;
    this.isResult = isResult;
  }

  /** Returns the copy of a payload's schema, which is empty if that is malformed or too large. */
  static ObjectNode of(String schema) {
    return of(schema, false);
  }

  /**
   * Returns the copy of a result's schema, in which each file is a link. A result that is only a
   * file has no JSON, so its copy is empty.
   */
  static ObjectNode ofResult(String schema) {
    return isFile(of(schema)) ? NODES.objectNode() : of(schema, true);
  }

  private static ObjectNode of(String schema, boolean isResult) {
    try {
      JsonNode root = JsonMapper.shared().readTree(schema);
      return new SafeSchema(root, isResult).copy(root);
    } catch (JacksonException | IllegalArgumentException _) {
      return NODES.objectNode();
    }
  }

  /** The schema of a file, whatever its author has called it. */
  static ObjectNode file() {
    return NODES.objectNode().put("type", "string").put("format", "binary");
  }

  static boolean isFile(JsonNode copy) {
    return text(copy.path("format")).equals("binary");
  }

  /** Returns Markdown that shows this very text. Within an HTML block, nothing becomes a link. */
  static String plainText(String text) {
    String line = WellFormedText.shortened(text, 1_000).replaceAll("[\\p{C}\\p{Z}]+", " ").strip();
    String escaped = MARKUP.matcher(line).replaceAll(it -> "&#" + it.group().codePointAt(0) + ";");
    return escaped.equals(line) ? line : "<p>" + escaped + "</p>";
  }

  /** A recursive schema allows any value where it would repeat itself. */
  private ObjectNode copy(JsonNode source) {
    spend(20);
    if (!source.isObject() || enclosing.size() > MAX_DEPTH || !enclosing.add(source)) {
      return NODES.objectNode();
    }
    ObjectNode copy = structureOf(source);
    if (source.path("description").isString()) {
      String description = plainText(text(source.path("description")));
      spend(description.length());
      copy.put("description", description);
    }
    if (!isFile(copy)) {
      copyValues(source, copy);
    }
    enclosing.remove(source);
    return copy;
  }

  private ObjectNode structureOf(JsonNode source) {
    String reference = text(source.path("$ref"));
    if (reference.startsWith("#")) {
      spend(reference.length());
      return copy(root.at(reference.substring(1)));
    }
    if (FILE_FORMATS.contains(text(source.path("format")))
        || (source.has("contentMediaType") && !source.has("type"))) {
      return isResult
          ? NODES
              .objectNode()
              .put("type", "string")
              .put("description", "A relative link to the file.")
          : file();
    }
    List<String> types =
        oneOrAll(source.path("type")).stream()
            .map(SafeSchema::text)
            .filter(TYPES::contains)
            .toList();
    if (types.size() != 1 && !source.has("properties")) {
      return unionOf(source);
    }
    String type = types.size() == 1 ? types.getFirst() : "object";
    ObjectNode copy = NODES.objectNode().put("type", type);
    if (type.equals("object")) {
      copyMembers(source, copy);
      boolean lacksMembers =
          copy.path("properties").size() < source.path("properties").size()
              || source.path("additionalProperties").booleanValue(false);
      if (isResult && lacksMembers) {
        return NODES.objectNode(); // A generated client would drop the other members.
      }
    } else if (type.equals("array")) {
      copy.set("items", copy(source.path("items")));
    } else if (FORMATS.contains(text(source.path("format")))) {
      copy.set("format", source.get("format"));
    }
    if (isResult && type.equals("integer") && !copy.has("format")) {
      copy.put("format", "int64"); // A generated client would otherwise fail on a large number.
    }
    copyBounds(source, copy);
    return copy;
  }

  private static void copyBounds(JsonNode source, ObjectNode copy) {
    for (String name : NUMBER_BOUNDS) {
      JsonNode bound = source.path(name);
      if (bound.isInt()
          || bound.isLong()
          || (bound.isDouble() && Double.isFinite(bound.doubleValue()))) {
        copy.set(name, bound);
      }
    }
    SIZE_BOUNDS.forEach(
        (name, max) -> {
          JsonNode bound = source.path(name);
          if (bound.isInt() && bound.intValue() >= 0 && bound.intValue() <= max) {
            copy.set(name, bound);
          }
        });
  }

  /** A form cannot send null, so an optional value is shown as the value itself. */
  private ObjectNode unionOf(JsonNode source) {
    List<ObjectNode> choices =
        Stream.of("anyOf", "oneOf", "allOf")
            .flatMap(it -> oneOrAll(source.path(it)).stream())
            .filter(it -> !text(it.path("type")).equals("null"))
            .map(this::copy)
            .distinct()
            .toList();
    if (isResult && choices.size() > 1) {
      return NODES.objectNode(); // A generated client would read it as only one of the choices.
    }
    if (choices.stream().anyMatch(SafeSchema::isFile)) {
      return file();
    }
    if (choices.size() == 1) {
      return choices.getFirst();
    }
    // For a union of scalars, such as a Python Decimal, a generator makes a class without a value.
    boolean areScalars = choices.stream().noneMatch(it -> it.has("properties") || it.has("items"));
    return areScalars || source.has("allOf")
        ? NODES.objectNode()
        : NODES.objectNode().set("anyOf", NODES.arrayNode().addAll(choices));
  }

  private void copyMembers(JsonNode source, ObjectNode copy) {
    for (Map.Entry<String, JsonNode> member : source.path("properties").properties()) {
      spend(member.getKey().length());
      if (NAME.matcher(member.getKey()).matches()) {
        copy.withObjectProperty("properties").set(member.getKey(), copy(member.getValue()));
      }
    }
    oneOrAll(source.path("required")).stream()
        .map(SafeSchema::text)
        .distinct()
        .filter(copy.path("properties")::has)
        // The copy cannot express null, so a nullable member is not listed as required.
        .filter(it -> !isResult || !mayBeNull(source.path("properties").path(it)))
        .forEach(it -> copy.withArrayProperty("required").add(it));
    if (!copy.has("properties") && source.path("additionalProperties").isObject()) {
      copy.set("additionalProperties", copy(source.path("additionalProperties")));
    }
  }

  private boolean mayBeNull(JsonNode source) {
    return oneOrAll(source.path("anyOf")).stream()
        .anyMatch(it -> text(it.path("type")).equals("null"));
  }

  /** Only scalars are copied, since Swagger UI would follow a reference even within a value. */
  private void copyValues(JsonNode source, ObjectNode copy) {
    List<JsonNode> choices =
        oneOrAll(source.path(source.has("const") ? "const" : "enum")).stream()
            .filter(it -> !it.isNull())
            .distinct()
            .toList();
    if (!choices.isEmpty()) {
      spend(choices.toString().length());
      if (!copy.has("type") && choices.stream().allMatch(JsonNode::isString)) {
        copy.put("type", "string");
      }
      if (choices.stream().allMatch(it -> fits(it, copy))) {
        copy.putArray("enum").addAll(choices);
      }
    }
    if (fits(source.path("default"), copy) && isPlain(source.path("default"))) {
      spend(source.path("default").toString().length());
      copy.set("default", source.get("default"));
    }
  }

  /** Generators copy a default into source code, where they garble or overflow any other. */
  private static boolean isPlain(JsonNode value) {
    return !value.isLong() && (!value.isString() || text(value).matches("[\\w ,.:/+-]*"));
  }

  private static boolean fits(JsonNode value, JsonNode schema) {
    return switch (text(schema.path("type"))) {
      case "string" -> value.isString();
      case "integer" -> value.isInt() || value.isLong();
      case "number" -> value.isNumber() && Double.isFinite(value.doubleValue());
      case "boolean" -> value.isBoolean();
      default -> false;
    };
  }

  private List<JsonNode> oneOrAll(JsonNode node) {
    spend(node.size());
    return (node.isArray() ? node.valueStream() : node.asOptional().stream()).toList();
  }

  private void spend(int characters) {
    budget -= characters;
    if (budget < 0) {
      throw new IllegalArgumentException("the schema is too large");
    }
  }

  private static String text(JsonNode node) {
    return node.stringValueOpt().orElse("");
  }
}
