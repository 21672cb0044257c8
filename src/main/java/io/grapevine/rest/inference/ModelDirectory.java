package io.grapevine.rest.inference;

import static io.grapevine.limits.Comparables.max;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.WorkTypeDescription;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.work.models.InferenceHandler;
import io.grapevine.work.models.Model;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.springframework.stereotype.Component;
import tools.jackson.databind.node.ObjectNode;

/** The language models of all machines, as their latest announcements say. */
@Component
public final class ModelDirectory {
  /** Most models that a sentence names. */
  private static final int NAMED_MAX = 20;

  private final CoordinationService service;

  ModelDirectory(CoordinationService service) {
    this.service = service;
  }

  /**
   * A model.
   *
   * @param machines names of those that serve it
   * @param announcedAt when one of them announced it last
   */
  public record Entry(Model model, String machines, Instant announcedAt) {
    private Entry and(Entry other) {
      Model known = model.digest().isEmpty() ? other.model : model;
      return new Entry(
          model.isLoaded() || other.model.isLoaded() ? known.loaded() : known,
          machines + ", " + other.machines,
          max(announcedAt, other.announcedAt));
    }
  }

  /** All models, sorted by name. */
  public Collection<Entry> all() {
    return entries().values();
  }

  private Map<String, Entry> entries() {
    Map<String, Entry> entries = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (KnownPeer peer : service.workers()) {
      String machine = service.names().label(peer.announcement().peer());
      for (Model model : Model.allOf(peer.announcement())) {
        entries.merge(model.name(), new Entry(model, machine, peer.lastSeen()), Entry::and);
      }
    }
    return entries;
  }

  /** The model that a client means by this name. */
  public Optional<Entry> find(String name) {
    Map<String, Entry> entries = entries();
    return Model.namesFor(name)
        .flatMap(each -> Optional.ofNullable(entries.get(each)).stream())
        .findFirst();
  }

  /** The same work type, with a model in its example that a machine serves now. */
  public WorkTypeDescription suggestingModel(WorkTypeDescription type) {
    if (!type.type().equals(InferenceHandler.TYPE)) {
      return type;
    }
    ObjectNode example = (ObjectNode) JsonBody.VALUES.readTree(type.example());
    List<String> names = all().stream().map(entry -> entry.model().name()).toList();
    ObjectNode body = example.withObject("body");
    if (names.isEmpty() || find(body.path("model").asString("")).isPresent()) {
      return type;
    }
    // Models for embeddings do not chat, and have that in their names.
    String suggested =
        names.stream().filter(name -> !name.contains("embed")).findFirst().orElse(names.getFirst());
    body.put("model", suggested);
    return new WorkTypeDescription(
        type.type(), type.description(), type.payloadSchema(), example.toString());
  }

  /** The problem for clients that want a model that is not there; it names those that there are. */
  ProblemException notFound(String model) {
    String others =
        all().stream()
            .limit(NAMED_MAX)
            .map(entry -> entry.model().name())
            .collect(Collectors.joining(", "));
    return ProblemException.of(
        ProblemType.MODEL_NOT_FOUND,
        others.isEmpty()
            ? "No machine that is on serves a language model. Start Ollama or another model server"
                + " beside a peer."
            : "No machine that is on serves the model '%s'. There are: %s."
                .formatted(model, others));
  }
}
