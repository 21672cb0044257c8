package io.grapevine.service.settings;

import io.grapevine.job.WorkType;
import io.grapevine.starter.settings.Bounds;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Work types that are implemented by HTTP endpoints, in any language.
 *
 * @param endpoints the URL of each work type, such as {@code grapevine.http.endpoints.word-count};
 *     or the nested settings {@code url}, {@code headers}, {@code description}, {@code
 *     payload-schema}, {@code enforce-schema}, {@code example} and {@code concurrency}
 */
@ConfigurationProperties("grapevine.http")
public record HttpProperties(@DefaultValue Map<String, Endpoint> endpoints) {

  /** Validates the endpoint names, which are used as work type names. */
  public HttpProperties {
    Map<String, Endpoint> all = new HashMap<>(endpoints);
    // Environment variables cannot contain hyphens, so overriding a setting of "word-count" with
    // one also creates a spurious entry "wordcount". Drop that entry.
    for (String name : endpoints.keySet()) {
      if (name.contains("-")) {
        all.remove(name.replace("-", ""));
      }
      if (!WorkType.isValid(name)) {
        throw new IllegalArgumentException(
            "grapevine.http.endpoints has the invalid name '%s'; a work type is %s"
                .formatted(name, WorkType.NAME_RULE));
      }
    }
    endpoints = Map.copyOf(all);
  }

  /**
   * One endpoint.
   *
   * @param url URL to which payloads are posted
   * @param headers headers sent with each request, such as API keys; never displayed
   * @param description human-readable description of the work type
   * @param payloadSchema JSON Schema of the payload, as a string; if unset, any JSON is accepted
   * @param enforceSchema false if the endpoint checks payloads itself, so that the schema only
   *     describes them
   * @param example example payload that matches the schema, as a JSON string
   * @param concurrency maximum number of concurrent jobs; if unset, the worker tunes it
   *     automatically
   */
  public record Endpoint(
      @Nullable String url,
      @DefaultValue Map<String, String> headers,
      @Nullable String description,
      @Nullable String payloadSchema,
      @DefaultValue("true") boolean enforceSchema,
      @Nullable String example,
      @Bounds(min = 0) @DefaultValue("0") int concurrency) {

    public Endpoint {
      Map<String, String> named = new HashMap<>();
      // HEADERS_X_API_KEY in an environment variable arrives as x.api.key.
      headers.forEach((name, value) -> named.put(name.replace('.', '-'), value.strip()));
      headers = Map.copyOf(named);
    }

    /**
     * Creates an endpoint from a URL alone. Spring's conversion service finds this factory method
     * by its name.
     */
    public static Endpoint of(String url) {
      return new Endpoint(url, Map.of(), null, null, true, null, 0);
    }

    /** Omits the header values and the URL, which may contain API keys. */
    @Override
    public String toString() {
      return "an HTTP endpoint with the headers " + headers.keySet();
    }
  }
}
