package io.grapevine.cli.client;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads and writes JSON without Jackson's mapper, whose start takes longer than a whole command.
 * {@code JsonNode.toString} starts that mapper, too.
 */
public final class Json {
  private static final JsonFactory FACTORY = new JsonFactory();
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** A value that is JSON already, and is written as it is. */
  public record Text(String json) {
    /** The text of a value, as {@link Json#write} writes it. */
    public static Text of(Object value) {
      return new Text(new String(write(value), StandardCharsets.UTF_8));
    }
  }

  private Json() {}

  /** The value in these bytes; a missing node if there is none, or if they are not JSON. */
  public static JsonNode read(byte[] json) {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), json)) {
      return parser.nextToken() == null ? NODES.missingNode() : read(parser);
    } catch (JacksonException malformed) {
      return NODES.missingNode();
    }
  }

  private static JsonNode read(JsonParser parser) {
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        ObjectNode object = NODES.objectNode();
        for (String name = parser.nextName(); name != null; name = parser.nextName()) {
          parser.nextToken();
          object.set(name, read(parser));
        }
        yield object;
      }
      case START_ARRAY -> {
        ArrayNode array = NODES.arrayNode();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          array.add(read(parser));
        }
        yield array;
      }
      case VALUE_STRING -> NODES.stringNode(parser.getString());
      case VALUE_NUMBER_INT -> NODES.numberNode(parser.getLongValue());
      case VALUE_NUMBER_FLOAT -> NODES.numberNode(parser.getDoubleValue());
      case VALUE_TRUE, VALUE_FALSE -> NODES.booleanNode(parser.getBooleanValue());
      default -> NODES.nullNode();
    };
  }

  /** The strings in an array; none if the node is missing. */
  public static List<String> strings(JsonNode array) {
    return array.valueStream().map(JsonNode::asString).toList();
  }

  /**
   * Writes maps, collections, trees, numbers and booleans as such, and other values as their text.
   */
  public static byte[] write(Object value) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
      write(value, json);
    }
    return bytes.toByteArray();
  }

  private static void write(@Nullable Object value, JsonGenerator json) {
    if (value instanceof JsonNode tree) {
      write(plain(tree), json);
    } else if (value instanceof Text text) {
      json.writeRawValue(text.json());
    } else if (value instanceof Map<?, ?> members) {
      json.writeStartObject();
      for (Map.Entry<?, ?> member : members.entrySet()) {
        write(member.getValue(), json.writeName(String.valueOf(member.getKey())));
      }
      json.writeEndObject();
    } else if (value instanceof Collection<?> items) {
      json.writeStartArray();
      for (Object item : items) {
        write(item, json);
      }
      json.writeEndArray();
    } else if (value == null || value instanceof Number || value instanceof Boolean) {
      json.writeRawValue(String.valueOf(value));
    } else {
      json.writeString(value.toString());
    }
  }

  /** The top level of a tree as a map, a collection or a scalar. A missing node becomes null. */
  private static @Nullable Object plain(JsonNode tree) {
    if (tree.isObject()) {
      Map<String, JsonNode> members = new LinkedHashMap<>();
      tree.forEachEntry(members::put);
      return members;
    } else if (tree.isArray()) {
      return tree.values();
    } else if (tree.isNumber()) {
      return tree.numberValue();
    }
    return tree.isBoolean() ? tree.booleanValue() : tree.stringValueOpt().orElse(null);
  }
}
