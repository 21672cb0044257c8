package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toCollection;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The OpenAPI contract, {@code openapi/grapevine.yaml}, which the build copies into this package as
 * a resource.
 */
public final class Contract {
  private static final String TEXT = read();
  private static final JsonNode TREE = JsonMapper.shared().valueToTree(new Yaml().load(TEXT));

  private Contract() {}

  private static String read() {
    try (InputStream file = requireNonNull(Contract.class.getResourceAsStream("grapevine.yaml"))) {
      return new String(file.readAllBytes(), UTF_8);
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    }
  }

  /**
   * Returns the contract as YAML, including its comments.
   *
   * @param serverPath the path at which the client sees this peer
   */
  static String yaml(String serverPath) {
    return TEXT.replace("- url: /\n", "- url: " + serverPath + "\n");
  }

  /** Like {@link #yaml}, but returns JSON. */
  static JsonNode json(String serverPath) {
    JsonNode copy = TREE.deepCopy();
    copy.withObject("/servers/0").put("url", serverPath);
    return copy;
  }

  /**
   * Returns the sorted names of an operation's query parameters.
   *
   * @param path a template such as {@code /api/v1/jobs/{id}}
   * @return the names, or empty if the contract does not define the operation
   */
  static Optional<Set<String>> queryParameters(String method, String path) {
    return TREE.path("paths")
        .path(path)
        .optional(method.equals("HEAD") ? "get" : method.toLowerCase(Locale.ROOT))
        .map(
            call ->
                call.path("parameters")
                    .valueStream()
                    .map(Contract::resolve)
                    .filter(parameter -> parameter.path("in").asString().equals("query"))
                    .map(parameter -> parameter.path("name").asString())
                    .collect(toCollection(TreeSet::new)));
  }

  /** Follows a {@code $ref}, or returns the node itself if it has none. */
  static JsonNode resolve(JsonNode node) {
    return node.has("$ref") ? TREE.requiredAt(node.path("$ref").asString().substring(1)) : node;
  }
}
