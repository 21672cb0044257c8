package io.grapevine.llm.worker;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What a model server offers at the moment.
 *
 * @param isOllama whether it speaks Ollama's API besides OpenAI's
 * @param slots requests that it answers at once, while more wait
 * @param models by the names that the server uses, and by their aliases
 * @param loaded names of the models that are in memory
 */
record ServerState(
    boolean isOllama, int slots, SortedMap<String, Model> models, Set<String> loaded) {
  ServerState {
    SortedMap<String, Model> inAnyCase = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    inAnyCase.putAll(models);
    models = Collections.unmodifiableSortedMap(inAnyCase);
    loaded = Set.copyOf(loaded);
  }

  ServerState withLoaded(String model) {
    Set<String> more = new TreeSet<>(loaded);
    more.add(model);
    return new ServerState(isOllama, slots, models, more);
  }

  /** The models under all their names, each with whether it is in memory. */
  List<Model> all() {
    List<Model> all = new ArrayList<>();
    models.forEach(
        (name, model) ->
            all.add(new Model(name, model.size(), model.digest(), loaded.contains(model.name()))));
    return all;
  }

  /**
   * The model that a client means: by its exact name, by another spelling, or else by its digest.
   *
   * @param digest that other machines have for the name
   */
  Optional<Model> find(String wanted, Supplier<Optional<String>> digest) {
    String plain = ModelNames.plain(wanted);
    return Stream.of(wanted, plain, plain + ":latest")
        .flatMap(name -> Stream.ofNullable(models.get(name)))
        .findFirst()
        .or(() -> spelled(ModelNames.key(wanted)))
        .or(() -> digest.get().flatMap(this::withDigest));
  }

  private Optional<Model> spelled(String key) {
    return models.entrySet().stream()
        .filter(named -> ModelNames.keysOf(named.getKey()).anyMatch(key::equals))
        .min(Comparator.comparing(named -> !ModelNames.key(named.getKey()).equals(key)))
        .map(Map.Entry::getValue);
  }

  private Optional<Model> withDigest(String digest) {
    return models.values().stream().filter(model -> model.digest().equals(digest)).findFirst();
  }
}
