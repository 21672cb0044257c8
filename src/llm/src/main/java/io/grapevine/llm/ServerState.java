package io.grapevine.llm;

import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What a model server offers at the moment.
 *
 * @param isOllama whether it is Ollama, whose own API says more about its models
 * @param slots the number of requests that it answers at once, while more wait
 * @param models the models, keyed by the names that the server uses, and by their aliases
 */
record ServerState(boolean isOllama, int slots, SortedMap<String, Model> models) {
  ServerState {
    SortedMap<String, Model> inAnyCase = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    inAnyCase.putAll(models);
    models = Collections.unmodifiableSortedMap(inAnyCase);
  }

  /** The model that a client means: by its exact name, or else by another spelling. */
  Optional<Model> find(String wanted) {
    String plain = ModelNames.plain(wanted);
    return Stream.of(wanted, plain, plain + ":latest")
        .flatMap(name -> Stream.ofNullable(models.get(name)))
        .findFirst()
        .or(() -> spelled(ModelNames.key(wanted)));
  }

  private Optional<Model> spelled(String key) {
    return models.entrySet().stream()
        .filter(named -> ModelNames.keysOf(named.getKey()).anyMatch(key::equals))
        .min(Comparator.comparing(named -> !ModelNames.key(named.getKey()).equals(key)))
        .map(Map.Entry::getValue);
  }
}
