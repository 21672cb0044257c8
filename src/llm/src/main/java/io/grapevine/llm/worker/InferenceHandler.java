package io.grapevine.llm.worker;

import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Subtype;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.work.PayloadInspector;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.HttpUrl;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.filter.FilteringParserDelegate;
import tools.jackson.core.filter.JsonPointerBasedFilter;
import tools.jackson.core.filter.TokenFilter;
import tools.jackson.databind.json.JsonMapper;

/**
 * Asks a language model of this machine. The payload is the path and the body of a {@link
 * ModelCall}. The result is the model server's answer.
 *
 * <p>Jobs require the attribute {@code model}. For each model the worker has as many slots as its
 * servers answer requests at once, so further requests wait at their requester.
 */
public final class InferenceHandler implements ReadinessReporter, PayloadInspector {
  /** Name of the work type. */
  public static final WorkType TYPE = new WorkType("inference");

  /** Marks a {@linkplain ModelCall.Kind#LOOKUP lookup}, which needs none of the model's slots. */
  public static final Requirement SHOW = new Requirement("call", Comparison.EQUALS, "show");

  /** Begins a comment in a stream, with the usage that its client has not asked for. */
  public static final String USAGE_COMMENT = ": usage ";

  /** Most requests at once for all models together. */
  private static final int CONCURRENCY = 64;

  private static final String MODEL = "model";
  private static final Readiness NO_SERVER =
      Readiness.unequipped("no model server with a model answers here");

  private static final String SCHEMA =
      """
      {
        "type": "object",
        "required": ["url", "body"],
        "properties": {
          "url": {
            "description": "The path of the call.",
            "enum": %s
          },
          "body": {
            "description": "The request, with its model, as the API of the call defines it.",
            "type": "object"
          },
          "conversation": {
            "description": "A key that is the same for all requests of one conversation.",
            "type": "string",
            "maxLength": 255
          }
        }
      }
      """;

  private final List<ModelServer> servers;
  private final RecentModels recent;
  private final int maxAnswerSize;

  /**
   * @param servers addresses at which model servers may run
   * @param key that they need, without spaces; absent if they need none
   * @param defaultSlots requests at once for a server that does not report their number
   * @param aliases further names, each with the name of its model
   * @param recent the models of all machines
   * @param maxAnswerSize most bytes of an answer that is not streamed
   * @param background runs the looks at the servers, which block
   */
  public InferenceHandler(
      BoundedHttpClient client,
      List<HttpUrl> servers,
      @Nullable String key,
      int defaultSlots,
      Map<String, String> aliases,
      RecentModels recent,
      int maxAnswerSize,
      Executor background) {
    this.servers =
        servers.stream()
            .map(url -> new ServerClient(client, url, key, defaultSlots, aliases))
            .map(server -> new ModelServer(server, background))
            .toList();
    this.recent = recent;
    this.maxAnswerSize = maxAnswerSize;
  }

  /** The requirement of a model. The worker finds the model behind the name. */
  public static Requirement requirementFor(String model) {
    return new Requirement(MODEL, Comparison.EQUALS, ModelNames.plain(model));
  }

  @Override
  public WorkType type() {
    return TYPE;
  }

  @Override
  public String description() {
    return "Asks a language model: chat, completions, embeddings, reranking and transcription.";
  }

  @Override
  public String payloadSchema() {
    return SCHEMA.replace("%s", JsonMapper.shared().writeValueAsString(ModelCall.paths()));
  }

  @Override
  public String example() {
    return """
    {"url": "/v1/chat/completions", "body": {"model": "llama3.2", "messages": [{"role": "user", "content": "Hello!"}]}}\
    """;
  }

  @Override
  public int concurrency() {
    return CONCURRENCY;
  }

  @Override
  public List<Subtype> subtypes() {
    return models().stream().map(Model::toSubtype).toList();
  }

  public List<Model> models() {
    Map<String, Model> models = new LinkedHashMap<>();
    states()
        .flatMap(state -> state.all().stream())
        .forEach(model -> models.putIfAbsent(model.name(), model));
    return List.copyOf(models.values());
  }

  /** Whether a model server runs here, with or without a model. */
  public boolean hasServer() {
    return states().findAny().isPresent();
  }

  Optional<ServerClient> ollama() {
    return servers.stream()
        .filter(server -> server.watch().state().filter(ServerState::isOllama).isPresent())
        .map(ModelServer::client)
        .findFirst();
  }

  private Stream<ServerState> states() {
    return servers.stream().flatMap(server -> server.watch().state().stream());
  }

  @Override
  public Requirements requirements(Content payload) {
    // Images can make a payload large, so it is read up to the model only.
    try (JsonParser parser =
        new FilteringParserDelegate(
            JsonMapper.shared().createParser(payload.bytes().stream()),
            new JsonPointerBasedFilter("/body/model"),
            TokenFilter.Inclusion.ONLY_INCLUDE_ALL,
            false)) {
      String model = parser.nextToken() == JsonToken.VALUE_STRING ? parser.getString() : "";
      return Subtype.isName(model)
          ? new Requirements(List.of(requirementFor(model)), List.of())
          : Requirements.NONE;
    } catch (JacksonException notJson) {
      return Requirements.NONE;
    }
  }

  @Override
  public Readiness readiness(Requirements wanted) {
    if (states().allMatch(state -> state.models().isEmpty())) {
      return NO_SERVER;
    }
    return modelOf(wanted)
        .map(model -> readiness(model, wanted.hard().contains(SHOW)))
        .orElse(Readiness.READY);
  }

  /** The model that a job requires. */
  public static Optional<String> modelOf(Requirements wanted) {
    return wanted.hard().stream()
        .filter(one -> one.attribute().equals(MODEL) && one.comparison() == Comparison.EQUALS)
        .map(Requirement::value)
        .findFirst();
  }

  private Readiness readiness(String model, boolean isShow) {
    List<Candidate> candidates = candidates(model, "").toList();
    if (candidates.isEmpty()) {
      return Readiness.READY; // The worker refuses, and names the missing attribute.
    }
    int slots = candidates.stream().mapToInt(server -> server.state().slots()).sum();

    if (isShow) {
      return new Readiness(
          null, Attributes.of(Map.of(MODEL, model, SHOW.attribute(), SHOW.value())));
    }
    Candidate best = Collections.min(candidates, Candidate.BEST_FIRST);
    return new Readiness(best.runTime().orElse(null), Attributes.of(Map.of(MODEL, model)))
        .withSlots(slots, candidates.getFirst().model().identity());
  }

  private Stream<Candidate> candidates(String model, String conversation) {
    return servers.stream()
        .flatMap(server -> server.candidate(model, conversation, recent).stream());
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    ModelRequest request = ModelRequest.of(job.payloadTree());
    if (request.call().kind() == ModelCall.Kind.LOOKUP) {
      return new ServerCall(find(request), request, job, maxAnswerSize).answer();
    }
    Candidate server = begin(request);
    try {
      return new ServerCall(server, request, job, maxAnswerSize).answer();
    } finally {
      server.server().ended();
    }
  }

  /** Chooses a server for one request after the other, so that each sees those before it. */
  private synchronized Candidate begin(ModelRequest request) {
    Candidate server = find(request);
    server.server().began();
    return server;
  }

  private Candidate find(ModelRequest request) {
    return candidates(request.model(), request.conversation())
        .min(Candidate.BEST_FIRST)
        .orElseThrow(() -> WorkFailedException.deferred("no server here has " + request.model()));
  }
}
