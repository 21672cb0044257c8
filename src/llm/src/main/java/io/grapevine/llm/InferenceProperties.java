package io.grapevine.llm;

import io.grapevine.starter.settings.Bounds;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.HttpUrl;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of the {@code inference} work type.
 *
 * @param servers URLs at which this worker looks for model servers, such as http://ollama:11434;
 *     defaults to the standard ports of Ollama, llama.cpp, LM Studio and vLLM on this machine. If
 *     empty, this worker offers no models
 * @param key API key for the explicitly configured model servers
 * @param slots number of concurrent requests per model, for servers that do not report it, such as
 *     Ollama and LM Studio; defaults to the environment variable OLLAMA_NUM_PARALLEL, or 1
 * @param aliases additional names for this machine's models, each as ALIAS=MODEL
 */
@ConfigurationProperties("grapevine.inference")
public record InferenceProperties(
    @DefaultValue({OLLAMA, LLAMA_CPP, LM_STUDIO, VLLM}) List<String> servers,
    @Nullable String key,
    @Bounds(min = 1) @Nullable Integer slots,
    @DefaultValue List<String> aliases) {
  private static final String OLLAMA = "http://127.0.0.1:11434";
  private static final String LLAMA_CPP = "http://127.0.0.1:8080";
  private static final String LM_STUDIO = "http://127.0.0.1:1234";
  private static final String VLLM = "http://127.0.0.1:8000";
  private static final List<String> DEFAULT_SERVERS = List.of(OLLAMA, LLAMA_CPP, LM_STUDIO, VLLM);

  private static final Pattern KEY = Pattern.compile("[!-~]+");
  private static final Pattern COUNT = Pattern.compile("[1-9][0-9]{0,3}");

  /**
   * Returns the parsed server URLs.
   *
   * @throws StartupException if an entry is not a valid URL
   */
  public List<HttpUrl> urls() {
    List<HttpUrl> urls = new ArrayList<>();
    for (String server : servers) {
      try {
        urls.add(HttpUrl.parse(server));
      } catch (WorkFailedException malformed) {
        throw new StartupException(
            "grapevine.inference.servers needs http or https URLs such as http://127.0.0.1:11434: "
                + malformed.getMessage());
      }
    }
    return urls;
  }

  /**
   * Returns the API key for all servers, or null if none is set. A key requires explicitly
   * configured servers, because any program could be listening on the default ports.
   *
   * @throws StartupException if the key is malformed, or no server is configured
   */
  public @Nullable String keyForServers() {
    if (key == null || key.isBlank()) {
      return null;
    }
    if (servers.equals(DEFAULT_SERVERS)) {
      throw new StartupException(
          "grapevine.inference.key is set without grapevine.inference.servers; set the address of"
              + " the model server that requires the key");
    }
    if (!KEY.matcher(key.strip()).matches()) {
      throw new StartupException(
          "grapevine.inference.key must contain only printable ASCII characters, without spaces");
    }
    return key.strip();
  }

  /**
   * Returns the number of slots to assume for a server that does not report it.
   *
   * @param parallel the value of OLLAMA_NUM_PARALLEL. The variable belongs to Ollama, so an invalid
   *     value is ignored rather than rejected
   */
  public int slotsOr(String parallel) {
    if (slots == null) {
      return COUNT.matcher(parallel).matches() ? Integer.parseInt(parallel) : 1;
    }
    return slots;
  }

  /**
   * Returns a map from each alias to its model name.
   *
   * @throws StartupException if an alias is malformed
   */
  public Map<String, String> modelsByAlias() {
    Map<String, String> models = new HashMap<>();
    for (String alias : aliases) {
      String[] names = alias.split("=", 2);
      if (names.length < 2 || !ModelNames.isName(names[0]) || !ModelNames.isName(names[1])) {
        throw new StartupException(
            "grapevine.inference.aliases has the invalid entry '%s'; write ALIAS=MODEL, without spaces"
                .formatted(alias));
      }
      models.put(names[0], names[1]);
    }
    return models;
  }

  /** Omits the API key. */
  @Override
  public String toString() {
    return "grapevine.inference with the servers " + servers;
  }
}
