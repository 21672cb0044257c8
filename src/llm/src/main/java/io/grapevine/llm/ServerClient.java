package io.grapevine.llm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.Responses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpHeaders;
import org.apache.hc.core5.http.io.HttpClientResponseHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/** HTTP client for one model server: lists its models and sends it requests. Thread-safe. */
final class ServerClient {
  /** Maximum number of models offered per server. */
  private static final int MAX_MODELS = 64;

  /**
   * Number of slots assumed for servers that batch concurrent requests, such as vLLM and SGLang.
   */
  static final int BATCH_SLOTS = 32;

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_RESPONSE_SIZE = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(ServerClient.class);

  private final BoundedHttpClient client;
  private final String base;
  private final @Nullable String key;
  private final int defaultSlots;
  private final Map<String, String> aliases;
  private volatile boolean isKeyMissing;

  /**
   * @param url the server's URL; a trailing {@code /v1}, which OpenAI clients expect, is removed
   * @param key the API key that the server needs, or null if it needs none
   * @param defaultSlots the number of concurrent requests to assume if the server does not report
   *     it
   * @param aliases a map from each alias to its model name
   */
  ServerClient(
      BoundedHttpClient client,
      HttpUrl url,
      @Nullable String key,
      int defaultSlots,
      Map<String, String> aliases) {
    this.aliases = aliases;
    this.defaultSlots = defaultSlots;
    this.client = client;
    this.key = key;
    this.base = url.toString().replaceFirst("(/v1)?/*$", "");
  }

  /** Sends a POST request to the path, or a GET request if {@code body} is null. */
  <T> T send(
      String path, @Nullable HttpEntity body, Duration limit, HttpClientResponseHandler<T> reader)
      throws IOException, InterruptedException {
    HttpUrl url = new HttpUrl(URI.create(base + path));
    HttpUriRequestBase request = url.request(body == null ? "GET" : "POST");
    request.setEntity(body);
    if (key != null) {
      request.setHeader(HttpHeaders.AUTHORIZATION, "Bearer " + key);
    }
    List<InetAddress> addresses = List.of(InetAddress.getAllByName(url.host()));
    return client.exchange(url, addresses, request, limit, reader);
  }

  /** Queries the server for its models and slots. Used as a {@link ServerWatch.Probe}. */
  @Nullable ServerState probe(@Nullable ServerState before)
      throws IOException, InterruptedException {
    boolean isOllama =
        before == null ? get("/api/version").path("version").isString() : before.isOllama();
    JsonNode list = isOllama ? get("/api/tags").path("models") : get("/v1/models").path("data");
    if (!list.isArray()) {
      return null;
    }
    SortedMap<String, Model> models = new TreeMap<>();
    for (JsonNode entry : list) {
      String name = entry.path(isOllama ? "name" : "id").stringValue("");
      // Skip Ollama's cloud-hosted models, because prompts must not leave the network.
      if (ModelNames.isName(name) && !entry.has("remote_host") && models.size() < MAX_MODELS) {
        Model model =
            new Model(name, entry.path("digest").stringValue(name), routedSlots(entry, before));
        models.put(name, model);
        // llama.cpp can list aliases for its model.
        for (JsonNode alias : entry.path("aliases")) {
          if (ModelNames.isName(alias.stringValue("")) && models.size() < MAX_MODELS) {
            models.put(alias.stringValue(""), model);
          }
        }
      }
    }
    ServerState own = new ServerState(isOllama, 0, models);
    aliases.forEach((alias, name) -> own.find(name).ifPresent(it -> models.put(alias, it)));
    String owner = list.path(0).path("owned_by").stringValue("");
    return new ServerState(isOllama, slots(owner, before), models);
  }

  /**
   * Returns the slots of a model behind llama.cpp's router, which runs one server for each loaded
   * model. Returns 0 for other models, and if that server does not answer.
   */
  private int routedSlots(JsonNode entry, @Nullable ServerState before)
      throws InterruptedException {
    if (!entry.at("/status/value").stringValue("").equals("loaded")) {
      return 0;
    }
    String name = entry.path("id").stringValue("");
    Model known = before == null ? null : before.models().get(name);
    if (known != null && known.slots() > 0) {
      return known.slots();
    }
    try {
      JsonNode properties = get("/props?autoload=false&model=" + URLEncoder.encode(name, UTF_8));
      return Math.clamp(properties.path("total_slots").asInt(0), 0, BATCH_SLOTS);
    } catch (IOException unloading) {
      return 0;
    }
  }

  private int slots(String owner, @Nullable ServerState before)
      throws IOException, InterruptedException {
    return switch (owner) {
      case "vllm", "sglang" -> BATCH_SLOTS;
      case "llamacpp" ->
          before == null
              ? Math.clamp(get("/props").path("total_slots").asInt(defaultSlots), 1, BATCH_SLOTS)
              : before.slots();
      default -> defaultSlots;
    };
  }

  /**
   * Fetches the JSON at the given path, or returns a missing node if the server does not provide
   * it.
   */
  private JsonNode get(String path) throws IOException, InterruptedException {
    return send(path, null, PROBE_TIMEOUT, this::read);
  }

  private JsonNode read(ClassicHttpResponse response) throws IOException {
    int status = response.getCode();
    // Grapevine and llama.cpp both default to port 8080. Recognize a Grapevine peer by its problem
    // details response (RFC 9457).
    boolean isPeer = Responses.header(response, HttpHeaders.CONTENT_TYPE).contains("problem+json");
    if (status == 401 && !isKeyMissing && !isPeer) {
      isKeyMissing = true;
      LOG.info(
          "{} requires a valid API key. If it is a model server, set grapevine.inference.key",
          base);
    }
    if (status != 200 && status < 500) {
      return MissingNode.getInstance();
    }

    if (status >= 500) {
      throw new IOException("the server answered " + status);
    }
    try {
      return JsonMapper.shared().readTree(Responses.body(response, MAX_RESPONSE_SIZE));
    } catch (JacksonException other) {
      return MissingNode.getInstance();
    }
  }

  /** Returns the base URL, for logging. */
  @Override
  public String toString() {
    return base;
  }
}
