package io.grapevine.llm;

import io.grapevine.job.Content;
import io.grapevine.work.WorkFailedException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A client's request to a language model.
 *
 * @param url the request path on the model server
 * @param model the model name that the client used
 */
record ModelRequest(String url, ObjectNode body, String model) {
  /**
   * The members that hold a URL, besides those that end in {@code _url}. SGLang's embeddings have
   * {@code image} and {@code video}.
   */
  private static final Set<String> URL_MEMBERS = Set.of("url", "image", "video");

  /**
   * Parses a payload that matches the schema.
   *
   * @throws WorkFailedException (permanent) if it refers to an image or tool by a remote URL, which
   *     the model server would fetch even from a private network (SSRF)
   */
  static ModelRequest of(JsonNode payload) {
    ObjectNode body = (ObjectNode) payload.path("body");
    if (body.has("mcp_servers")
        || Stream.of("messages", "input", "system", "tools", "query", "documents")
            .anyMatch(member -> hasRemotePart(body.path(member)))) {
      throw WorkFailedException.badInput(
          "remote URLs are not allowed in a request; send images as data: URLs");
    }
    return new ModelRequest(
        payload.path("url").stringValue(""), body, body.path("model").stringValue(""));
  }

  /** Recursively checks whether a message part, or a list of parts, refers to a remote URL. */
  private static boolean hasRemotePart(JsonNode part) {
    if (part.isArray()) {
      return part.valueStream().anyMatch(ModelRequest::hasRemotePart);
    }
    for (Map.Entry<String, JsonNode> member : part.properties()) {
      String name = member.getKey();
      JsonNode value = member.getValue();
      boolean isRemote =
          (URL_MEMBERS.contains(name) || name.endsWith("_url"))
              ? !value.path("url").stringValue(value.stringValue("")).startsWith("data:")
              : List.of("content", "output", "source").contains(name) && hasRemotePart(value);
      if (isRemote && !value.isNull()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the request body for the given server, using that server's name for the model. */
  HttpEntity bodyFor(ServerState server) {
    // Ollama matches JSON keys case-insensitively and uses the last match, so "model" must come
    // last.
    ObjectNode sent = body.objectNode().setAll(body).remove(List.of("model"));
    sent.put("model", server.find(model).orElseThrow().name());
    // Ollama supports only the older field, max_tokens.
    if (server.isOllama() && body.hasNonNull("max_completion_tokens")) {
      sent.set("max_tokens", body.path("max_completion_tokens"));
    }
    return new ByteArrayEntity(
        JsonMapper.shared().writeValueAsBytes(sent), ContentType.create(Content.JSON));
  }
}
