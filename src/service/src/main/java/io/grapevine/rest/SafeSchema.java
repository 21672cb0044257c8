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
 * Creates a sanitized copy of an untrusted JSON Schema from another machine, which is safe to show
 * in Swagger UI and to pass to a client generator.
 *
 * <p>Only known keywords with values of the expected form are copied. Keywords that could make
 * Swagger UI generate an arbitrarily large sample, such as {@code pattern} or a large {@code
 * minItems}, are dropped. Local references are inlined, so the copy contains no {@code $ref}.
 */
final class SafeSchema {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /**
   * The maximum number of characters processed per schema, since inlining references can make a
   * small schema huge.
   */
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

  /**
   * The size keywords to copy, each with its maximum value. A keyword with a larger value is
   * dropped.
   */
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

  /** Matches characters that Markdown, HTML or automatic link detection could interpret. */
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

  /**
   * Returns a sanitized copy of a payload schema, or an empty schema if it is malformed or too
   * large.
   */
  static ObjectNode of(String schema) {
    return of(schema, false);
  }

  /**
   * Returns a sanitized copy of a result schema, in which each file is replaced by a link. If the
   * whole result is a single file, it has no JSON form, so the returned schema is empty.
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

  /** Returns the canonical schema of a file, which replaces the other ways of declaring one. */
  static ObjectNode file() {
    return NODES.objectNode().put("type", "string").put("format", "binary");
  }

  static boolean isFile(JsonNode copy) {
    return text(copy.path("format")).equals("binary");
  }

  /**
   * Returns Markdown that renders the text literally. Escaped text is wrapped in an HTML block,
   * which disables automatic links.
   */
  static String plainText(String text) {
    String line = WellFormedText.shortened(text, 1_000).replaceAll("[\\p{C}\\p{Z}]+", " ").strip();
    String escaped = MARKUP.matcher(line).replaceAll(it -> "&#" + it.group().codePointAt(0) + ";");
    return escaped.equals(line) ? line : "<p>" + escaped + "</p>";
  }

  /** Copies a schema node. Recursion is cut off with an empty schema, which allows any value. */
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

  /** Copies a union without its null alternative, because a form cannot send null. */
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
    // Leave a union of scalars, such as a Python Decimal, unconstrained. Generators would produce a
    // class that cannot hold the value.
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
      if (choices.stream().allMatch(it -> matchesType(it, copy))) {
        copy.putArray("enum").addAll(choices);
      }
    }
    // A generator gives such a member a class like LocalDate, but pastes its default as a string.
    boolean isFormatted = source.path("default").isString() && copy.has("format");
    if (matchesType(source.path("default"), copy)
        && isPlain(source.path("default"))
        && !isFormatted) {
      spend(source.path("default").toString().length());
      copy.set("default", source.get("default"));
    }
  }

  /**
   * Whether a default value is safe for generators, which paste it into source code. Special
   * characters would be garbled there, and a long would overflow.
   */
  private static boolean isPlain(JsonNode value) {
    return !value.isLong() && (!value.isString() || text(value).matches("[\\w ,.:/+-]*"));
  }

  private static boolean matchesType(JsonNode value, JsonNode schema) {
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
