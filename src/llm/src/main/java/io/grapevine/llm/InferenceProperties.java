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
 * Settings of {@code inference}.
 *
 * @param servers addresses at which this worker looks for model servers, such as
 *     http://ollama:11434; by default the usual ports of Ollama, llama.cpp, LM Studio and vLLM on
 *     this machine. Empty means that this worker offers no models
 * @param key API key that the named model servers need
 * @param slots requests that a model answers at once, for servers that do not report it, such as
 *     Ollama and LM Studio; by default the variable OLLAMA_NUM_PARALLEL, or else 1
 * @param aliases further names for models of this machine, each as ALIAS=MODEL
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
  private static final List<String> USUAL = List.of(OLLAMA, LLAMA_CPP, LM_STUDIO, VLLM);

  private static final Pattern KEY = Pattern.compile("[!-~]+");
  private static final Pattern COUNT = Pattern.compile("[1-9][0-9]{0,3}");

  /**
   * The addresses.
   *
   * @throws StartupException if one is not a URL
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
   * The key for all servers; null if there is none. Any program can listen at the usual ports, so
   * it is for named servers only.
   *
   * @throws StartupException if it is malformed, or no server is named
   */
  public @Nullable String keyForServers() {
    if (key == null || key.isBlank()) {
      return null;
    }
    if (servers.equals(USUAL)) {
      throw new StartupException(
          "grapevine.inference.key is set without grapevine.inference.servers; set the address of"
              + " the model server that gets the key");
    }
    if (!KEY.matcher(key.strip()).matches()) {
      throw new StartupException(
          "grapevine.inference.key has a space or another character that no API key has");
    }
    return key.strip();
  }

  /**
   * The slots of a server that does not report them.
   *
   * @param parallel the value of OLLAMA_NUM_PARALLEL. It belongs to another program, so a value
   *     that is no count is ignored
   */
  public int slotsOr(String parallel) {
    if (slots == null) {
      return COUNT.matcher(parallel).matches() ? Integer.parseInt(parallel) : 1;
    }
    return slots;
  }

  /**
   * The aliases, each with the name of its model.
   *
   * @throws StartupException if one is malformed
   */
  public Map<String, String> modelsByAlias() {
    Map<String, String> models = new HashMap<>();
    for (String alias : aliases) {
      String[] names = alias.split("=", 2);
      if (names.length < 2 || !ModelNames.isName(names[0]) || !ModelNames.isName(names[1])) {
        throw new StartupException(
            "grapevine.inference.aliases has '%s'; write ALIAS=MODEL, without spaces"
                .formatted(alias));
      }
      models.put(names[0], names[1]);
    }
    return models;
  }

  /** Without the key. */
  @Override
  public String toString() {
    return "grapevine.inference with the servers " + servers;
  }
}
