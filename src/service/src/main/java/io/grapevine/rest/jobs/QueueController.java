package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.Queues;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DurationText;
import io.grapevine.rest.Contract;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.model.OptionsView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationError;
import io.grapevine.work.runner.JsonSchema;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Shows the queue of each work type, and lets administrators pause it, limit its rate, or set its
 * reward and its defaults.
 */
@RestController
@RequestMapping(path = "/api/v1/queues", produces = MediaType.APPLICATION_JSON_VALUE)
final class QueueController {
  /** The members that only answers have. They are ignored, so a client can put what it has read. */
  private static final List<String> READ_ONLY =
      List.of("type", "waiting", "scheduled", "running", "dead", "oldestWaitingFor", "workers");

  private final JsonSchema schema = Contract.schema("QueueChange");
  private final Queues queues;
  private final PeerNames names;
  private final CoordinationService service;

  /**
   * A queue, as JSON.
   *
   * @param workers the number of known machines that offer the type
   */
  record QueueView(
      String type,
      long waiting,
      long scheduled,
      long running,
      long dead,
      @Nullable Duration oldestWaitingFor,
      long workers,
      boolean paused,
      Queues.@Nullable Rate rateLimit,
      long reward,
      Queues.Defaults defaults) {}

  QueueController(Queues queues, CoordinationService service, PeerNames names) {
    this.names = names;
    this.queues = queues;
    this.service = service;
  }

  @GetMapping
  @Requires(Right.READ)
  PageView<QueueView> list(
      @RequestParam(defaultValue = "1000") @Min(1) @Max(Parameters.MAX_LIMIT) int limit,
      @RequestParam @Nullable WorkType cursor) {
    Map<WorkType, Long> workers = workers();
    NavigableMap<WorkType, Queues.State> all = new TreeMap<>(queues.all());
    workers.keySet().forEach(type -> all.putIfAbsent(type, Queues.State.EMPTY));
    Map<WorkType, Queues.State> rest = cursor == null ? all : all.tailMap(cursor, false);
    List<QueueView> page =
        rest.entrySet().stream()
            .limit(limit)
            .map(it -> view(it.getKey(), it.getValue(), workers))
            .toList();
    return new PageView<>(page, rest.size() > limit ? page.getLast().type() : null);
  }

  @PutMapping(path = "/{type}", consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(Right.ADMIN)
  QueueView change(@PathVariable WorkType type, @RequestBody byte[] body) {
    ObjectNode change = read(body).remove(READ_ONLY);
    boolean setsRate = change.has("rateLimit");
    if (change.path("rateLimit").isNull()) {
      change.remove("rateLimit");
    }
    if (change.path("defaults") instanceof ObjectNode members) {
      members.removeNulls();
    }
    List<PayloadError> errors = schema.check(change);
    if (!errors.isEmpty()) {
      throw invalid(errors.getFirst().pointer(), errors.getFirst().detail());
    }
    Queues.Rate rate = change.has("rateLimit") ? rate(change.get("rateLimit")) : null;
    if (change.has("defaults")) {
      queues.setDefaults(type, defaults(change.get("defaults")));
    }
    // A pause begins first and ends last, so that no job slips through between the changes.
    if (change.path("paused").booleanValue(false)) {
      queues.setPaused(type, true);
    }
    if (setsRate) {
      queues.setRateLimit(type, rate);
    }
    if (change.has("reward")) {
      queues.setReward(type, change.get("reward").asLong());
    }
    if (!change.path("paused").booleanValue(true)) {
      queues.setPaused(type, false);
    }
    return view(type, queues.all().getOrDefault(type, Queues.State.EMPTY), workers());
  }

  private static ObjectNode read(byte[] body) {
    try {
      if (body.length < Bytes.MAX_PIECE
          && JsonBody.VALUES.readTree(JsonBody.text(body)) instanceof ObjectNode change) {
        return change;
      }
      throw JsonBody.malformed("The body is not a short JSON object", null);
    } catch (JacksonException malformed) {
      throw JsonBody.malformed(malformed);
    }
  }

  private Queues.Defaults defaults(JsonNode members) {
    List<PayloadError> errors = new ArrayList<>();
    JobOptions options =
        JsonBody.VALUES
            .readerFor(OptionsView.class)
            .<OptionsView>readValue(members)
            .read(names, errors);
    if (!errors.isEmpty()) {
      throw invalid("/defaults" + errors.getFirst().pointer(), errors.getFirst().detail());
    }
    return new Queues.Defaults(options.attemptTimeout(), options.maxAttempts(), options.backoff());
  }

  private static Queues.Rate rate(JsonNode limit) {
    try {
      return new Queues.Rate(
          limit.get("jobs").asInt(), DurationText.parse(limit.get("per").asString()));
    } catch (DateTimeException | IllegalArgumentException wrong) {
      throw invalid(
          "/rateLimit/per", "must be a duration from 0.1 seconds to 366 days, such as 1m");
    }
  }

  private static ProblemException invalid(String pointer, String detail) {
    return ProblemException.of(
        ProblemType.INVALID_REQUEST,
        pointer + " " + detail + ".",
        List.of(ValidationError.at(pointer, detail)));
  }

  private Map<WorkType, Long> workers() {
    return service.workers().stream()
        .flatMap(peer -> peer.announcement().workTypes().stream())
        .collect(Collectors.groupingBy(type -> type, Collectors.counting()));
  }

  private static QueueView view(WorkType type, Queues.State state, Map<WorkType, Long> workers) {
    return new QueueView(
        type.name(),
        state.waiting(),
        state.scheduled(),
        state.running(),
        state.dead(),
        state.longestWait(),
        workers.getOrDefault(type, 0L),
        state.isPaused(),
        state.rateLimit(),
        state.reward(),
        state.defaults());
  }
}
