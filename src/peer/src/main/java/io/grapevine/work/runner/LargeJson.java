package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Parses only those parts of a large JSON text that a schema inspects. A value that the schema does
 * not constrain, except perhaps by type, is replaced by an empty one. So the schema finds the same
 * errors, and an attachment of any size needs no memory. The methods throw {@link
 * tools.jackson.core.JacksonException} if the text is not one JSON value.
 */
final class LargeJson {
  /**
   * Schema keywords that do not inspect a value's content, or inspect only the properties they
   * name.
   */
  private static final Set<String> SHALLOW =
      Set.of(
          "$schema",
          "$id",
          "$defs",
          "$comment",
          "title",
          "description",
          "default",
          "examples",
          "errorMessage",
          "contentEncoding",
          "contentMediaType",
          "type",
          "properties",
          "required",
          "additionalProperties");

  /**
   * The estimated heap size of an object, array or member in a JSON tree. {@link #VALUE_BYTES} is
   * the estimate for scalars.
   */
  private static final int CONTAINER_BYTES = 100;

  private static final int VALUE_BYTES = 40;

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final ObjectReader TREES =
      JsonMapper.shared().reader().without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private LargeJson() {}

  /** Estimates the memory that {@link #read} needs, in bytes. */
  static long weigh(Bytes text, JsonNode schema) {
    Scale scale = new Scale(JsonText.parser(text, UTF_8));
    var _ = parse(scale, schema, _ -> scale.addValue());
    // The parser holds two more copies of a string's characters while it builds the string.
    return scale.weight + 3 * scale.longestToken;
  }

  /** Estimates the memory needed to parse the entire text into a tree, in bytes. */
  static long weigh(Bytes text) {
    return weigh(text, NODES.objectNode().putNull("const"));
  }

  /**
   * Parses the parts that the schema inspects, of a text that has been {@linkplain #weigh weighed}.
   */
  static JsonNode read(Bytes text, JsonNode schema) {
    return parse(JsonText.unboundedParser(text), schema, TREES::readTree);
  }

  private static JsonNode parse(
      JsonParser parser, JsonNode schema, Function<JsonParser, JsonNode> whole) {
    try (parser) {
      JsonNode value =
          parser.nextToken() == null ? NODES.missingNode() : value(parser, schema, whole);
      if (parser.nextToken() != null) {
        throw new StreamReadException(parser, "unexpected content after the end of the value");
      }
      return value;
    }
  }

  private static JsonNode value(
      JsonParser parser, JsonNode schema, Function<JsonParser, JsonNode> whole) {
    JsonNode others = schema.path("additionalProperties");
    if (!SHALLOW.containsAll(schema.propertyNames()) || others.isObject()) {
      return whole.apply(parser);
    }
    if (parser.hasToken(JsonToken.START_ARRAY)) {
      parser.skipChildren();
      return NODES.arrayNode();
    }
    if (!parser.hasToken(JsonToken.START_OBJECT)) {
      return parser.hasToken(JsonToken.VALUE_STRING)
          ? NODES.stringNode("")
          : TREES.readTree(parser);
    }
    ObjectNode members = NODES.objectNode();
    int unknown = 0;
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      String name = parser.currentName();
      parser.nextToken();
      JsonNode member = schema.path("properties").path(name);
      if (!member.isMissingNode()
          || schema.path("required").valueStream().anyMatch(one -> one.asString().equals(name))
          || (!others.asBoolean(true) && unknown++ < JsonSchema.MAX_ERRORS)) {
        members.set(name, value(parser, member, whole));
      } else {
        parser.skipChildren();
      }
    }
    return members;
  }

  /**
   * A parser that adds up the estimated size of chosen values. It counts a token's text when it
   * reaches the next one, because the length of a string is not known before.
   */
  private static final class Scale extends JsonParserDelegate {
    private long weight;
    private long longestToken;

    /** The offset of the current token if it belongs to a chosen value, and otherwise -1. */
    private long start = -1;

    Scale(JsonParser parser) {
      super(parser);
    }

    @Override
    public @Nullable JsonToken nextToken() {
      JsonToken next = super.nextToken();
      long length = start < 0 ? 0 : currentLocation().getCharOffset() - start;
      weight += 2 * length;
      longestToken = Math.max(longestToken, length);
      start = -1;
      return next;
    }

    /** Adds the current value, and skips it. */
    JsonNode addValue() {
      for (int depth = 0; ; nextToken()) {
        JsonToken token = currentToken();
        depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
        weight += token.isScalarValue() ? VALUE_BYTES : token.isStructEnd() ? 0 : CONTAINER_BYTES;
        start = currentLocation().getCharOffset();
        if (depth == 0) {
          return NODES.nullNode();
        }
      }
    }
  }
}
