package io.grapevine.llm;

import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.filter.FilteringParserDelegate;
import tools.jackson.core.filter.JsonPointerBasedFilter;
import tools.jackson.core.filter.TokenFilter;
import tools.jackson.databind.json.JsonMapper;

/**
 * Sends a request to a language model on this machine. The payload contains the path and body of an
 * OpenAI API request, like a line of an OpenAI batch file. The result is the model server's
 * response.
 *
 * <p>Jobs require the attribute {@code model}. A worker accepts only as many jobs for a model as
 * its servers can process concurrently. Additional jobs stay queued at their requester.
 */
public final class InferenceHandler implements ReadinessReporter, PayloadInspector {
  /** Name of the work type. */
  public static final WorkType TYPE = new WorkType("inference");

  /** Maximum number of concurrent requests across all models. */
  private static final int CONCURRENCY = 64;

  private static final String MODEL = "model";
  private static final Readiness NO_SERVER =
      Readiness.unequipped("no model server with a model is running on this machine");

  private static final String SCHEMA =
      """
      {
        "type": "object",
        "required": ["url", "body"],
        "properties": {
          "url": {
            "description": "The path of the API endpoint.",
            "enum": ["/v1/chat/completions", "/v1/completions", "/v1/responses", "/v1/embeddings", "/v1/rerank"]
          },
          "body": {
            "description": "The request body as defined by that endpoint, including the model.",
            "type": "object",
            "required": ["model"],
            "properties": {
              "model": {
                "type": "string",
                "pattern": "^[!-~]{1,200}$",
                "errorMessage": {"pattern": "must be the name of a model, without spaces"}
              },
              "stream": {
                "enum": [false, null],
                "errorMessage": {"enum": "must be left out, because a job's result cannot be streamed"}
              }
            }
          }
        }
      }
      """;

  private final List<ModelServer> servers;
  private final boolean isEnabled;

  /** A server that provides the requested model. */
  private record Candidate(ModelServer server, ServerState state, Model model) {
    int slots() {
      return model.slots() > 0 ? model.slots() : state.slots();
    }

    double load() {
      return (double) server.running.get() / slots();
    }
  }

  /**
   * @param isEnabled whether this machine's worker offers this work type
   */
  InferenceHandler(List<ModelServer> servers, boolean isEnabled) {
    this.servers = List.copyOf(servers);
    this.isEnabled = isEnabled;
  }

  @Override
  public WorkType type() {
    return TYPE;
  }

  @Override
  public String description() {
    return "Calls a language model: chat, completions, embeddings and reranking.";
  }

  @Override
  public String payloadSchema() {
    return SCHEMA;
  }

  @Override
  public String example() {
    return """
    {"url": "/v1/chat/completions", "body": {"model": "llama3.2", "messages": [{"role": "user", "content": "Hello!"}]}}\
    """;
  }

  @Override
  public boolean hasNominalConcurrency() {
    return true;
  }

  @Override
  public int concurrency() {
    return CONCURRENCY;
  }

  @Override
  public boolean isOfferedByDefault() {
    return isEnabled;
  }

  @Override
  public Requirements requirements(Content payload) {
    // Images can make a payload large, so stop parsing once the model name is found.
    try (JsonParser parser =
        new FilteringParserDelegate(
            JsonMapper.shared().createParser(payload.bytes().stream()),
            new JsonPointerBasedFilter("/body/model"),
            TokenFilter.Inclusion.ONLY_INCLUDE_ALL,
            false)) {
      String model = parser.nextToken() == JsonToken.VALUE_STRING ? parser.getString() : "";
      return ModelNames.isName(model)
          ? new Requirements(
              List.of(new Requirement(MODEL, Comparison.EQUALS, ModelNames.plain(model))),
              List.of())
          : Requirements.NONE;
    } catch (JacksonException notJson) {
      return Requirements.NONE;
    }
  }

  @Override
  public Readiness readiness(Requirements wanted) {
    if (servers.stream().flatMap(it -> it.state().stream()).allMatch(it -> it.models().isEmpty())) {
      return NO_SERVER;
    }
    return wanted.hard().stream()
        .filter(it -> it.attribute().equals(MODEL) && it.comparison() == Comparison.EQUALS)
        .findFirst()
        .map(it -> readinessFor(it.value()))
        .orElse(Readiness.READY);
  }

  private Readiness readinessFor(String model) {
    List<Candidate> candidates = candidates(model);
    if (candidates.isEmpty()) {
      return Readiness.READY; // The worker will refuse the job: it lacks the attribute.
    }
    int slots = candidates.stream().mapToInt(Candidate::slots).sum();
    return new Readiness(Attributes.of(Map.of(MODEL, model)))
        .withSlots(slots, candidates.getFirst().model().identity());
  }

  private List<Candidate> candidates(String model) {
    List<Candidate> candidates = new ArrayList<>();
    for (ModelServer server : servers) {
      server
          .state()
          .flatMap(state -> state.find(model).map(it -> new Candidate(server, state, it)))
          .ifPresent(candidates::add);
    }
    return candidates;
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    ModelRequest request = ModelRequest.of(job.payloadTree());
    Candidate chosen = reserve(request.model());
    try {
      Optional<OllamaTrial> trial =
          chosen.state().isOllama()
              ? OllamaTrial.of(request, chosen.model().name())
              : Optional.empty();
      if (trial.isPresent()) {
        chosen.server().check(trial.get(), job);
      }
      return chosen.server().post(request.url(), request.bodyFor(chosen.state()), job);
    } finally {
      chosen.server().running.decrementAndGet();
    }
  }

  /**
   * Picks the least loaded server and increments its request count. Synchronized so that concurrent
   * requests do not all pick the same server.
   */
  private synchronized Candidate reserve(String model) {
    Candidate chosen =
        candidates(model).stream()
            .min(Comparator.comparingDouble(Candidate::load))
            .orElseThrow(
                () -> WorkFailedException.deferred("no model server on this machine has " + model));
    chosen.server().running.incrementAndGet();
    return chosen;
  }
}
