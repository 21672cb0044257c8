package io.grapevine.llm.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.work.WorkFailedException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.hc.client5.http.entity.mime.MultipartEntityBuilder;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A request of a client.
 *
 * @param url path of a {@link ModelCall}
 * @param model its name, as the client knows it
 * @param conversation key of the conversation, or empty
 */
record ModelRequest(String url, ObjectNode body, String model, String conversation) {
  private static final Pattern FORMAT = Pattern.compile("\\.\\w{1,8}$");
  private static final Pattern FIELD = Pattern.compile("[\\w\\[\\]-]{1,100}");

  /**
   * Reads a payload that satisfies the schema.
   *
   * @throws WorkFailedException (permanent) if it names no model, or an image or a tool at another
   *     address: the model server would call it, even in a private network
   */
  static ModelRequest of(JsonNode payload) {
    ObjectNode body = (ObjectNode) payload.path("body");
    // Some clients send /api/show an empty "model" and a "name".
    String model =
        Stream.of("model", "name")
            .map(member -> body.path(member).stringValue(""))
            .filter(name -> !name.isEmpty())
            .findFirst()
            .orElseThrow(() -> WorkFailedException.badInput("the request has no 'model'"));
    if (body.has("mcp_servers")
        || Stream.of("messages", "input", "system", "tools", "query", "documents")
            .anyMatch(member -> hasRemotePart(body.path(member)))) {
      throw WorkFailedException.badInput(
          "workers call no other addresses for a request; send images as data: URLs");
    }
    return new ModelRequest(
        payload.path("url").stringValue(""),
        body,
        model,
        payload.path("conversation").stringValue(""));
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

  /**
   * The body for a server.
   *
   * @throws WorkFailedException (permanent) if the file of a form is not in Base64
   */
  HttpEntity bodyFor(Candidate server) {
    // Ollama reads names in any case, and the last one counts.
    ObjectNode sent = body.objectNode().setAll(body).remove(List.of("model"));
    sent.put("model", server.model().name());
    if (call().kind() == ModelCall.Kind.FORM) {
      return form(sent);
    }
    // Ollama knows only the older name.
    if (server.state().isOllama() && body.hasNonNull("max_completion_tokens")) {
      sent.set("max_tokens", body.path("max_completion_tokens"));
    }
    if (lacksUsage()) {
      ObjectNode options = sent.putObject("stream_options");
      body.path("stream_options").forEachEntry(options::set);
      options.put("include_usage", true);
    }
    return new ByteArrayEntity(
        JsonMapper.shared().writeValueAsBytes(sent), ContentType.create(Content.JSON));
  }

  private static HttpEntity form(ObjectNode fields) {
    MultipartEntityBuilder form = MultipartEntityBuilder.create();
    JsonNode file = fields.path("file");
    for (Map.Entry<String, JsonNode> field : fields.properties()) {
      JsonNode value = field.getValue();
      if (!value.isObject() && FIELD.matcher(field.getKey()).matches()) {
        for (JsonNode one : value.isArray() ? value : List.of(value)) {
          form.addTextBody(
              field.getKey(), one.asString(""), ContentType.TEXT_PLAIN.withCharset(UTF_8));
        }
      }
    }
    try {
      // Servers tell the format by the end of the name.
      Matcher format = FORMAT.matcher(file.path("name").stringValue(""));
      String name = format.find() ? "audio" + format.group() : "audio";
      byte[] data = Base64.getDecoder().decode(file.path("data").stringValue(""));
      return form.addBinaryBody("file", data, ContentType.DEFAULT_BINARY, name).build();
    } catch (IllegalArgumentException malformed) {
      throw WorkFailedException.badInput("the data of the file is not in Base64");
    }
  }

  ModelCall call() {
    return ModelCall.at(url).orElseThrow();
  }

  /** Whether the answer is generated token by token. */
  boolean isGeneration() {
    return call().kind() == ModelCall.Kind.GENERATION;
  }

  /** Whether the client wants the answer piece by piece, which is the default of Ollama's API. */
  boolean isStreamed() {
    return isGeneration() && body.path("stream").booleanValue(call().isOllama());
  }

  /** Whether the stream would not say how many tokens it has used. */
  boolean lacksUsage() {
    return (call() == ModelCall.CHAT || call() == ModelCall.COMPLETION)
        && isStreamed()
        && !body.path("stream_options").path("include_usage").booleanValue(false);
  }
}
