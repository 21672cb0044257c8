package io.grapevine.llm;

import io.grapevine.work.WorkFailedException;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A client's request to a language model.
 *
 * @param url the request path on the model server
 * @param model the model name that the client used
 */
record ModelRequest(String url, ObjectNode body, String model) {
  /**
   * Parses a payload that matches the schema.
   *
   * @throws WorkFailedException (permanent) if it refers to media or a tool by a remote URL, which
   *     the model server would fetch even from a private network (SSRF)
   */
  static ModelRequest of(JsonNode payload) {
    ObjectNode body = (ObjectNode) payload.path("body");
    if (RemoteUrls.areIn(body)) {
      throw WorkFailedException.badInput(
          "remote URLs are not allowed in a request; send images, audio and video as data: URLs");
    }
    return new ModelRequest(
        payload.path("url").stringValue(""), body, body.path("model").stringValue(""));
  }

  /** Returns the request body for the given server, using that server's name for the model. */
  ObjectNode bodyFor(ServerState server) {
    // Ollama matches JSON keys case-insensitively and uses the last match, so "model" must come
    // last.
    ObjectNode sent = body.objectNode().setAll(body).remove(List.of("model"));
    sent.put("model", server.find(model).orElseThrow().name());
    // Ollama supports only the older field, max_tokens.
    if (server.isOllama() && body.hasNonNull("max_completion_tokens")) {
      sent.set("max_tokens", body.path("max_completion_tokens"));
    }
    return sent;
  }
}
