package io.grapevine.llm.worker;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Translates requests of Ollama's API into OpenAI's. Options without a counterpart are dropped.
 *
 * @see <a href="https://github.com/ollama/ollama/blob/main/docs/api.md">Ollama's API</a>
 */
final class OllamaRequest {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** Options that both APIs have; llama.cpp and vLLM know top_k and min_p, too. */
  private static final Set<String> OPTIONS =
      Set.of(
          "temperature top_p top_k min_p seed stop frequency_penalty presence_penalty".split(" "));

  /** The beginnings of images in Base64, for their media types. */
  private static final Map<String, String> IMAGES =
      Map.of("iVBO", "image/png", "R0lG", "image/gif", "UklG", "image/webp");

  private final JsonNode body;
  private final ObjectNode translated = NODES.objectNode();

  /** Tool calls of the conversation whose result has not come yet. */
  private final Deque<String> openCalls = new ArrayDeque<>();

  private int calls;

  private OllamaRequest(JsonNode body) {
    this.body = body;
  }

  /** The same request for a server that only knows OpenAI's API. */
  static ModelRequest toOpenAi(ModelRequest request) {
    OllamaRequest translation = new OllamaRequest(request.body());
    String url =
        switch (request.url()) {
          case "/api/chat" -> translation.chat();
          case "/api/generate" -> translation.generate();
          default -> translation.embed();
        };
    return new ModelRequest(url, translation.translated, request.model(), request.conversation());
  }

  private String chat() {
    options();
    ArrayNode messages = translated.putArray("messages");
    body.path("messages").forEach(message -> messages.add(message(message)));
    if (!body.path("tools").isEmpty()) {
      translated.set("tools", body.path("tools"));
    }
    return "/v1/chat/completions";
  }

  private String generate() {
    options();
    String suffix = body.path("suffix").stringValue("");
    if (body.path("raw").booleanValue(false) || !suffix.isEmpty()) {
      translated.put("prompt", body.path("prompt").stringValue(""));
      if (!suffix.isEmpty()) {
        translated.put("suffix", suffix);
      }
      return "/v1/completions";
    }
    ArrayNode messages = translated.putArray("messages");
    String system = body.path("system").stringValue("");
    if (!system.isEmpty()) {
      messages.addObject().put("role", "system").put("content", system);
    }
    ObjectNode prompt = messages.addObject().put("role", "user");
    prompt.set("content", content(body.path("prompt"), body.path("images")));
    return "/v1/chat/completions";
  }

  private String embed() {
    translated.set("input", body.has("input") ? body.path("input") : body.path("prompt"));
    if (body.path("dimensions").isNumber()) {
      translated.set("dimensions", body.path("dimensions"));
    }
    return "/v1/embeddings";
  }

  private void options() {
    JsonNode options = body.path("options");
    options.propertyNames().stream()
        .filter(OPTIONS::contains)
        .forEach(name -> translated.set(name, options.path(name)));
    // A negative number of tokens means no limit.
    if (options.path("num_predict").asInt(0) > 0) {
      translated.set("max_tokens", options.path("num_predict"));
    }
    JsonNode format = body.path("format");
    if (format.isObject() || format.stringValue("").equals("json")) {
      ObjectNode schema =
          translated
              .putObject("response_format")
              .put("type", "json_schema")
              .putObject("json_schema")
              .put("name", "answer")
              .put("strict", true);
      // Not every server has the type "json_object".
      schema.set(
          "schema",
          format.isObject()
              ? format
              : NODES.objectNode().put("type", "object").put("additionalProperties", true));
    }
    if (body.path("think").isBoolean()) {
      translated.putObject("chat_template_kwargs").set("enable_thinking", body.path("think"));
    }
    boolean isStreamed = body.path("stream").booleanValue(true);
    translated.put("stream", isStreamed);
    if (isStreamed) {
      translated.putObject("stream_options").put("include_usage", true);
    }
  }

  private ObjectNode message(JsonNode message) {
    ObjectNode out = NODES.objectNode();
    String role = message.path("role").stringValue("user");
    out.put("role", role).set("content", content(message.path("content"), message.path("images")));
    for (JsonNode call : message.path("tool_calls")) {
      String id = call.path("id").stringValue("call_" + calls++);
      openCalls.add(id);
      JsonNode function = call.path("function");
      out.withArray("tool_calls")
          .addObject()
          .put("id", id)
          .put("type", "function")
          .putObject("function")
          .put("name", function.path("name").stringValue(""))
          .put("arguments", function.path("arguments").toString());
    }
    if (role.equals("tool")) {
      String next = openCalls.isEmpty() ? "call_0" : openCalls.remove();
      out.put("tool_call_id", message.path("tool_call_id").stringValue(next));
    }
    return out;
  }

  private static JsonNode content(JsonNode text, JsonNode images) {
    if (images.isEmpty()) {
      return NODES.stringNode(text.stringValue(""));
    }
    ArrayNode parts = NODES.arrayNode();
    parts.addObject().put("type", "text").put("text", text.stringValue(""));
    for (JsonNode image : images) {
      String data = image.stringValue("");
      String type =
          IMAGES.getOrDefault(data.substring(0, Math.min(data.length(), 4)), "image/jpeg");
      parts
          .addObject()
          .put("type", "image_url")
          .putObject("image_url")
          .put("url", "data:" + type + ";base64," + data);
    }
    return parts;
  }
}
