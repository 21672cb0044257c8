package io.grapevine.work.models;

import io.grapevine.work.WorkException;
import java.util.Map;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * A request of a client.
 *
 * @param url path of OpenAI's or Ollama's API
 * @param model its name, as the client knows it
 * @param conversation key of the conversation, or empty
 */
record ModelRequest(String url, ObjectNode body, String model, String conversation) {
  /**
   * Reads a payload that satisfies the schema.
   *
   * @throws WorkException (permanent) if it names no model, or an image or a tool at another
   *     address: the model server would call it, even in a private network
   */
  static ModelRequest of(JsonNode payload) throws WorkException {
    ObjectNode body = (ObjectNode) payload.path("body");
    // Some clients send /api/show an empty "model" and a "name".
    String model =
        Stream.of("model", "name")
            .map(member -> body.path(member).stringValue(""))
            .filter(name -> !name.isEmpty())
            .findFirst()
            .orElseThrow(() -> WorkException.badInput("the request has no 'model'"));
    Stream<JsonNode> parts =
        Stream.of("messages", "input")
            .flatMap(member -> body.path(member).valueStream())
            .flatMap(message -> Stream.of(message.path("content"), message.path("output")));
    if (Stream.concat(parts, Stream.of(body.path("tools"))).anyMatch(ModelRequest::hasRemotePart)) {
      throw WorkException.badInput(
          "workers call no other addresses for a request; send images as data: URLs");
    }
    return new ModelRequest(
        payload.path("url").stringValue(""),
        body,
        model,
        payload.path("conversation").stringValue(""));
  }

  private static boolean hasRemotePart(JsonNode parts) {
    for (JsonNode part : parts) {
      for (Map.Entry<String, JsonNode> member : part.properties()) {
        String url = member.getValue().path("url").stringValue(member.getValue().stringValue(""));
        if (member.getKey().endsWith("_url") && !url.startsWith("data:")) {
          return true;
        }
      }
    }
    return false;
  }

  /** The body for a server that knows the model by this name. */
  byte[] bodyFor(String name) {
    return JsonMapper.shared()
        .writeValueAsBytes(JsonNodeFactory.instance.objectNode().setAll(body).put("model", name));
  }

  /** Whether it is a call of Ollama's own API. */
  boolean isOllama() {
    return url.startsWith("/api/");
  }

  /** Whether it asks for the description of the model, which does not run for that. */
  boolean isShow() {
    return url.equals("/api/show");
  }

  /** Whether the answer is generated token by token. */
  boolean isGeneration() {
    return !url.contains("/embed") && !isShow();
  }

  /** Whether the client wants the answer piece by piece, which is the default of Ollama's API. */
  boolean isStreamed() {
    return isGeneration() && body.path("stream").booleanValue(isOllama());
  }
}
