package io.grapevine.work.models;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a model server offers at the moment.
 *
 * @param isOllama whether it speaks Ollama's API besides OpenAI's
 * @param slots requests that it answers at once, while more wait; 0 while it starts
 * @param models by the names that the server uses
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

  /** The same server while it starts again, or loads its model. */
  ServerState starting() {
    return new ServerState(isOllama, 0, models, Set.of());
  }

  ServerState withLoaded(String model) {
    Set<String> more = new TreeSet<>(loaded);
    more.add(model);
    return new ServerState(isOllama, slots, models, more);
  }

  /** The models, each with whether it is in memory. */
  List<Model> all() {
    return models.values().stream()
        .map(model -> loaded.contains(model.name()) ? model.loaded() : model)
        .toList();
  }

  /** The server's own name of a model; empty if it does not have it. */
  Optional<String> nameOf(String wanted) {
    return Model.namesFor(wanted)
        .flatMap(name -> Optional.ofNullable(models.get(name)).stream())
        .map(Model::name)
        .findFirst();
  }
}
