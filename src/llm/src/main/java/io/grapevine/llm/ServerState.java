package io.grapevine.llm;

import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A snapshot of a model server's models and capacity.
 *
 * @param isOllama whether the server is Ollama, whose native API has more details about its models
 * @param slots the number of requests that the server processes concurrently
 * @param models the models, keyed by the names that the server uses, and by their aliases
 */
record ServerState(boolean isOllama, int slots, SortedMap<String, Model> models) {
  ServerState {
    SortedMap<String, Model> caseInsensitive = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    caseInsensitive.putAll(models);
    models = Collections.unmodifiableSortedMap(caseInsensitive);
  }

  /** Finds a model by its exact name, falling back to alternative spellings. */
  Optional<Model> find(String wanted) {
    String plain = ModelNames.plain(wanted);
    return Stream.of(wanted, plain, plain + ":latest")
        .flatMap(name -> Stream.ofNullable(models.get(name)))
        .findFirst()
        .or(() -> findByKey(ModelNames.key(wanted)));
  }

  private Optional<Model> findByKey(String key) {
    return models.entrySet().stream()
        .filter(named -> ModelNames.keysOf(named.getKey()).anyMatch(key::equals))
        .min(Comparator.comparing(named -> !ModelNames.key(named.getKey()).equals(key)))
        .map(Map.Entry::getValue);
  }
}
