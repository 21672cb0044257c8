package io.grapevine;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Renders the job options of the OpenAPI contract as the members of a Python TypedDict. */
final class PythonOptions {
  private static final Set<String> NOT_OPTIONS = Set.of("type", "payload", "payloadFrom");

  private final JsonNode contract;

  private PythonOptions(JsonNode contract) {
    this.contract = contract;
  }

  static String of(Path contract) throws IOException {
    Object yaml = new Yaml().load(Files.readString(contract));
    return new PythonOptions(JsonMapper.shared().valueToTree(yaml)).render();
  }

  private String render() {
    return contract
        .requiredAt("/components/schemas/JobSubmission/properties")
        .propertyStream()
        .filter(member -> !NOT_OPTIONS.contains(member.getKey()))
        .map(
            member -> "    %s: %s\n".formatted(snakeCase(member.getKey()), type(member.getValue())))
        .collect(joining());
  }

  private static String snakeCase(String name) {
    return name.replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
  }

  /** Leaves out the alternative null, which the contract always names last. */
  private String type(JsonNode schema) {
    if (schema.has("$ref")) {
      return type(contract.requiredAt(schema.path("$ref").asString().substring(1)));
    }
    if (schema.has("anyOf")) {
      return type(schema.at("/anyOf/0"));
    }
    if (schema.has("enum")) {
      return schema
          .path("enum")
          .valueStream()
          .map(JsonNode::toString)
          .collect(joining(", ", "Literal[", "]"));
    }
    JsonNode type = schema.path("type");
    return switch ((type.isArray() ? type.path(0) : type).asString("")) {
      case "string" -> stringType(schema);
      case "integer" -> "int";
      case "number" -> "float";
      case "boolean" -> "bool";
      case "array" -> "Sequence[%s]".formatted(type(schema.path("items")));
      case "object" -> "Mapping[str, %s]".formatted(memberType(schema));
      default -> "Any";
    };
  }

  /** The client converts times, jobs and durations to strings. */
  private static String stringType(JsonNode schema) {
    boolean isDuration = schema.path("pattern").asString("").contains("(ms|");
    return switch (schema.path("format").asString("")) {
      case "date-time" -> "str | datetime";
      case "uuid" -> "str | Submitted";
      default -> isDuration ? "str | timedelta" : "str";
    };
  }

  private String memberType(JsonNode schema) {
    List<String> types =
        schema.path("properties").valueStream().map(this::type).distinct().toList();
    return types.size() == 1 ? types.getFirst() : type(schema.path("additionalProperties"));
  }
}
