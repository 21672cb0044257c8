package io.grapevine.llm;

import io.grapevine.job.Content;
import io.grapevine.work.WorkFailedException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A request of a client.
 *
 * @param url the path at the model server
 * @param model the name of the model, as the client knows it
 */
record ModelRequest(String url, ObjectNode body, String model) {

  /**
   * Reads a payload that satisfies the schema.
   *
   * @throws WorkFailedException (permanent) if it names an image or a tool at another address: the
   *     model server would call it, even in a private network
   */
  static ModelRequest of(JsonNode payload) {
    ObjectNode body = (ObjectNode) payload.path("body");
    if (body.has("mcp_servers")
        || Stream.of("messages", "input", "system", "tools", "query", "documents")
            .anyMatch(member -> hasRemotePart(body.path(member)))) {
      throw WorkFailedException.badInput(
          "workers call no other addresses for a request; send images as data: URLs");
    }
    return new ModelRequest(
        payload.path("url").stringValue(""), body, body.path("model").stringValue(""));
  }

  /** Looks at a part, or a list of them, and at the parts within. */
  private static boolean hasRemotePart(JsonNode part) {
    if (part.isArray()) {
      return part.valueStream().anyMatch(ModelRequest::hasRemotePart);
    }
    for (Map.Entry<String, JsonNode> member : part.properties()) {
      String name = member.getKey();
      JsonNode value = member.getValue();
      boolean isRemote =
          (name.equals("url") || name.endsWith("_url"))
              ? !value.path("url").stringValue(value.stringValue("")).startsWith("data:")
              : List.of("content", "output", "source").contains(name) && hasRemotePart(value);
      if (isRemote) {
        return true;
      }
    }
    return false;
  }

  /** The body for a server that has the model, under the name that it has there. */
  HttpEntity bodyFor(ServerState server) {
    // Ollama reads names in any case, and the last one counts.
    ObjectNode sent = body.objectNode().setAll(body).remove(List.of("model"));
    sent.put("model", server.find(model).orElseThrow().name());
    // Ollama knows only the older name.
    if (server.isOllama() && body.hasNonNull("max_completion_tokens")) {
      sent.set("max_tokens", body.path("max_completion_tokens"));
    }
    return new ByteArrayEntity(
        JsonMapper.shared().writeValueAsBytes(sent), ContentType.create(Content.JSON));
  }
}
