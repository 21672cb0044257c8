package io.grapevine.llm.api;

import static io.grapevine.limits.Comparables.max;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.WorkTypeDescription;
import io.grapevine.llm.worker.InferenceHandler;
import io.grapevine.llm.worker.Model;
import io.grapevine.llm.worker.ModelNames;
import io.grapevine.llm.worker.RecentModels;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.network.WorkTypeCustomizer;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/** The language models of all machines, as their latest announcements say. */
final class ModelDirectory implements WorkTypeCustomizer, AutoCloseable {
  /** Most models that a sentence names. */
  private static final int MAX_NAMED = 20;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(20);
  private static final long READ_SECONDS = 5;

  private final CoordinationService service;
  private final PeerNames names;
  private final RecentModels recent;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("grapevine-models").factory());

  private List<KnownPeer> peers = List.of();
  private List<Entry> served = List.of();

  /** What is served, by each key of a name and by digest. */
  private Map<String, List<Entry>> index = Map.of();

  /** Reads the announcements regularly, to know also models that no client has asked for. */
  ModelDirectory(CoordinationService service, PeerNames names, RecentModels recent) {
    this.service = service;
    this.names = names;
    this.recent = recent;
    Future<?> _ = timer.scheduleWithFixedDelay(this::read, 1, READ_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * A model.
   *
   * @param machines names of those that serve it
   * @param announcedAt when one of them announced it last
   */
  public record Entry(Model model, Set<String> machines, Instant announcedAt) {
    private Entry and(Entry other) {
      Model known = model.digest().isEmpty() ? other.model : model;
      boolean isLoaded = model.isLoaded() || other.model.isLoaded();
      Set<String> both = new TreeSet<>(machines);
      both.addAll(other.machines);
      return new Entry(
          new Model(model.name(), known.size(), known.digest(), isLoaded),
          both,
          max(announcedAt, other.announcedAt));
    }
  }

  private synchronized void read() {
    List<KnownPeer> now = List.copyOf(service.workers());
    if (now.equals(peers)) {
      return;
    }
    peers = now;
    served = new ArrayList<>();
    index = new HashMap<>();
    for (KnownPeer peer : now) {
      Set<String> machine = Set.of(names.label(peer.announcement().peer()));
      for (Model model : Model.allOf(peer.announcement())) {
        Entry entry = new Entry(model, machine, peer.lastSeen());
        served.add(entry);
        Stream.concat(ModelNames.keysOf(model.name()), Stream.of(":" + model.digest()))
            .forEach(key -> index.computeIfAbsent(key, _ -> new ArrayList<>()).add(entry));
      }
    }
    recent.record(served.stream().map(Entry::model).toList());
  }

  /** All models, each under one of its spellings, sorted by name. */
  public synchronized List<Entry> all() {
    read();
    Set<String> keys = new HashSet<>();
    return served.stream()
        .map(entry -> entry.model().name())
        .sorted(String.CASE_INSENSITIVE_ORDER)
        .filter(name -> keys.add(ModelNames.key(name)))
        .flatMap(name -> serving(name).stream())
        .toList();
  }

  /** The model that a client means by this name, with all machines that would answer. */
  public synchronized Optional<Entry> find(String name) {
    read();
    return serving(name);
  }

  private Optional<Entry> serving(String name) {
    String key = ModelNames.key(name);
    return Stream.concat(Stream.of(key), recent.digestOf(name).map(it -> ":" + it).stream())
        .flatMap(each -> index.getOrDefault(each, List.of()).stream())
        .sorted(Comparator.comparing(entry -> !entry.model().name().equalsIgnoreCase(name)))
        .reduce(Entry::and);
  }

  /** The same work type, with a model in its example that a machine serves now. */
  @Override
  public WorkTypeDescription customize(WorkTypeDescription type) {
    if (!type.type().equals(InferenceHandler.TYPE)) {
      return type;
    }
    ObjectNode example = (ObjectNode) JsonBody.VALUES.readTree(requireNonNull(type.example()));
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

  /** Whether a machine has served the model of late, so that it may come back. */
  boolean wasServed(String name) {
    return recent.has(name);
  }

  /** The problem for a call whose model is not there. Clients never repeat a call after a 404. */
  ProblemException missing(String model) {
    return wasServed(model)
        ? ProblemException.temporary(
            ProblemType.JOB_REFUSED,
            "The model '%s' was served a while ago, but its server or machine is off or starting. Retry later."
                .formatted(model),
            RETRY_AFTER)
        : notFound(model);
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }

  /** The problem for clients that want a model that is not there; it names those that there are. */
  ProblemException notFound(String model) {
    String others =
        all().stream()
            .limit(MAX_NAMED)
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
