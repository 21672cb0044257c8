package io.grapevine.llm;

import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A request that makes Ollama check whether a prompt fits its context window.
 *
 * <p>Ollama's OpenAI endpoints silently drop what does not fit, and only its native ones accept
 * {@code "truncate": false}. So the prompt is first sent there, for an answer of one token. The
 * real request then finds a chat's prompt in Ollama's cache, whereas embeddings are computed twice.
 *
 * @param path the path of the native endpoint
 */
record OllamaTrial(String path, ObjectNode body) {
  /** Returns empty if the request allows shortening, or Ollama does not have its endpoint. */
  static Optional<OllamaTrial> of(ModelRequest request, String model) {
    ObjectNode asked = request.body();
    ObjectNode body =
        asked.objectNode().put("model", model).put("truncate", false).put("stream", false);
    body.putObject("options").put("num_predict", 1);
    return Optional.ofNullable(
        switch (request.url()) {
          case "/v1/chat/completions" -> {
            ArrayNode messages = body.putArray("messages");
            asked.path("messages").forEach(message -> addMessage(message, messages));
            yield new OllamaTrial("/api/chat", body.set("tools", asked.get("tools")));
          }
          case "/v1/completions" ->
              new OllamaTrial(
                  "/api/generate",
                  body.set("prompt", asked.get("prompt")).set("suffix", asked.get("suffix")));
          case "/v1/embeddings" ->
              new OllamaTrial(
                  "/api/embed", body.put("dimensions", 1).set("input", asked.get("input")));
          case "/v1/responses" ->
              asked.path("truncation").stringValue("").equals("auto")
                  ? null
                  : new OllamaTrial("/api/chat", withChat(body, asked));
          default -> null;
        });
  }

  /** Adds the messages and tools of a request for the Responses API. */
  private static ObjectNode withChat(ObjectNode body, ObjectNode asked) {
    ArrayNode messages = body.putArray("messages");
    if (asked.hasNonNull("instructions")) {
      addMessage(message("system", asked.path("instructions")), messages);
    }
    if (asked.path("input").isString()) {
      addMessage(message("user", asked.path("input")), messages);
    }
    for (JsonNode item : asked.path("input")) {
      if (item.has("role")) {
        addMessage(item, messages);
      } else if (item.has("output")) {
        addMessage(message("tool", item.path("output")), messages);
      } else if (item.has("arguments")) {
        ObjectNode call = body.objectNode().put("role", "assistant");
        call.putArray("tool_calls").addObject().set("function", item);
        addMessage(call, messages);
      }
    }
    for (JsonNode tool : asked.path("tools")) {
      if (tool.path("type").stringValue("").equals("function")) {
        body.withArrayProperty("tools").addObject().put("type", "function").set("function", tool);
      }
    }
    return body;
  }

  private static ObjectNode message(String role, JsonNode content) {
    return JsonMapper.shared().createObjectNode().put("role", role).set("content", content);
  }

  /** Makes one native message of each content part, as Ollama does. */
  private static void addMessage(JsonNode message, ArrayNode messages) {
    JsonNode content = message.path("content");
    ObjectNode last = messages.objectNode();
    for (JsonNode part :
        content.isArray() && !content.isEmpty() ? content : messages.arrayNode().add(content)) {
      last = messages.addObject().put("role", message.path("role").stringValue(""));
      last.put("content", part.stringValue(part.path("text").stringValue("")));
      JsonNode image = part.path("image_url");
      String media =
          image.stringValue(
              image.path("url").stringValue(part.at("/input_audio/data").stringValue("")));
      if (!media.isEmpty()) {
        last.putArray("images").add(media.substring(media.indexOf(',') + 1));
      }
    }
    last.put("thinking", message.path("reasoning").stringValue(""));
    for (JsonNode call : message.path("tool_calls")) {
      last.withArrayProperty("tool_calls")
          .addObject()
          .putObject("function")
          .put("name", call.at("/function/name").stringValue(""))
          .set("arguments", arguments(call.at("/function/arguments").stringValue("")));
    }
  }

  private static JsonNode arguments(String json) {
    try {
      JsonNode parsed = JsonMapper.shared().readTree(json);
      return parsed.isObject() ? parsed : JsonMapper.shared().createObjectNode();
    } catch (JacksonException malformed) {
      return JsonMapper.shared().createObjectNode(); // Ollama reports this for the real request.
    }
  }
}
