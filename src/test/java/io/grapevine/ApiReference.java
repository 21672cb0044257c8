package io.grapevine;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.util.StringUtils;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Renders the OpenAPI contract as Markdown: the operations by tag, and then the schemas. */
final class ApiReference {
  private final JsonNode contract;
  private final StringBuilder page = new StringBuilder();

  private ApiReference(JsonNode contract) {
    this.contract = contract;
  }

  static String of(Path contract) throws IOException {
    Object yaml = new Yaml().load(Files.readString(contract));
    return new ApiReference(JsonMapper.shared().valueToTree(yaml)).render();
  }

  private String render() {
    for (JsonNode tag : contract.path("tags")) {
      // The prefix keeps the anchor apart from that of a schema with the same name.
      paragraph("## Calls for " + tag.path("name").asString());
      paragraph(description(tag));
      for (var path : contract.path("paths").properties()) {
        for (var method : path.getValue().properties()) {
          if (method.getValue().at("/tags/0").equals(tag.path("name"))) {
            operation(
                method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey(), method.getValue());
          }
        }
      }
    }
    paragraph("## Schemas");
    contract
        .at("/components/schemas")
        .propertyStream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(schema -> schema(schema.getKey(), schema.getValue()));
    return page.toString();
  }

  private void operation(String call, JsonNode operation) {
    paragraph("### " + operation.path("summary").asString());
    paragraph(
        "`%s` needs the right `%s`.".formatted(call, operation.at("/security/0/key/0").asString()));
    paragraph(description(operation));
    if (operation.has("parameters")) {
      paragraph("| Parameter | In | Type | Meaning |\n|---|---|---|---|");
      for (JsonNode reference : operation.path("parameters")) {
        JsonNode parameter = resolve(reference);
        row(
            name(parameter.path("name").asString(), parameter.path("required").asBoolean(false)),
            parameter.path("in").asString(),
            type(parameter.path("schema")),
            description(parameter));
      }
    }
    paragraph("| Message | Body | Meaning |\n|---|---|---|");
    if (operation.has("requestBody")) {
      message("Request", operation.path("requestBody"));
    }
    for (var response : operation.path("responses").properties()) {
      if (response.getKey().compareTo("400") < 0) {
        message(response.getKey(), resolve(response.getValue()));
      }
    }
  }

  private void message(String name, JsonNode message) {
    String bodies =
        message
            .path("content")
            .propertyStream()
            .map(
                body -> "%s as `%s`".formatted(type(body.getValue().path("schema")), body.getKey()))
            .collect(joining(", or "));
    row(name, bodies, description(message));
  }

  private void schema(String name, JsonNode schema) {
    paragraph("### " + name);
    paragraph(description(schema));
    if (schema.has("properties")) {
      paragraph("| Field | Type | Meaning |\n|---|---|---|");
      fields("", schema);
    } else {
      paragraph("Type: " + type(schema));
    }
  }

  private void fields(String prefix, JsonNode schema) {
    for (var field : schema.path("properties").properties()) {
      String path = prefix + field.getKey();
      boolean isRequired = strings(schema.path("required")).anyMatch(field.getKey()::equals);
      row(name(path, isRequired), type(field.getValue()), description(field.getValue()));
      fields(path + ".", field.getValue());
      fields(path + "[].", field.getValue().path("items"));
      field.getValue().path("anyOf").forEach(choice -> fields(path + ".", choice));
    }
  }

  private static String type(JsonNode schema) {
    if (schema.has("$ref")) {
      String name = StringUtils.unqualify(schema.path("$ref").asString(), '/');
      return "[%s](#%s)".formatted(name, name.toLowerCase(Locale.ROOT));
    }
    if (schema.has("anyOf")) {
      return schema.path("anyOf").valueStream().map(ApiReference::type).collect(joining(" or "));
    }
    JsonNode values = schema.path(schema.has("enum") ? "enum" : "x-extensible-enum");
    if (values.isArray()) {
      return strings(values).map("`%s`"::formatted).collect(joining(", "));
    }
    if (!schema.has("type")) {
      return "any";
    }
    return strings(schema.path("type"))
        .map(
            type ->
                switch (type) {
                  case "array" -> "list of " + type(schema.path("items"));
                  case "string" -> schema.path("format").asString(type);
                  default -> type;
                })
        .collect(joining(" or "));
  }

  private static Stream<String> strings(JsonNode oneOrMany) {
    return (oneOrMany.isString() ? Stream.of(oneOrMany) : oneOrMany.valueStream())
        .map(value -> value.asString("null"));
  }

  private static String name(String name, boolean isRequired) {
    return isRequired ? "**`" + name + "`**" : "`" + name + "`";
  }

  /** The contract has plain text, so this escapes what Markdown would interpret. */
  private static String description(JsonNode node) {
    return node.path("description")
        .asString("")
        .strip()
        .replaceAll("\\s+", " ")
        .replaceAll("[*|]", "\\\\$0")
        .replace("<", "&lt;");
  }

  private JsonNode resolve(JsonNode node) {
    return node.has("$ref") ? contract.at(node.path("$ref").asString().substring(1)) : node;
  }

  private void paragraph(String text) {
    if (!text.isEmpty()) {
      page.append('\n').append(text).append('\n');
    }
  }

  private void row(String... cells) {
    page.append("| ").append(String.join(" | ", cells)).append(" |\n");
  }
}
