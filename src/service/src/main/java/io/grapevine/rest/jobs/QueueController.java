package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.job.WorkType;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.model.JobSubmission;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotNull;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hibernate.validator.constraints.Range;
import org.hibernate.validator.constraints.time.DurationMax;
import org.hibernate.validator.constraints.time.DurationMin;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;

/**
 * Shows the queue of each work type, and lets administrators pause it, limit its rate, or set its
 * reward and its defaults.
 */
@RestController
@RequestMapping(path = "/api/v1/queues", produces = MediaType.APPLICATION_JSON_VALUE)
final class QueueController {
  /** Response-only members. They are ignored in requests, so a client can PUT what it has read. */
  private static final List<String> READ_ONLY =
      List.of("type", "waiting", "scheduled", "running", "dead", "oldestWaitingFor", "workers");

  private final Queues queues;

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

  /**
   * A partial update of a queue's rules. An absent or null member leaves its rule unchanged, except
   * that null removes the rate limit.
   *
   * @param rateLimit the new rate limit, or empty to remove the limit
   */
  @SuppressWarnings("NullableOptional") // As in a JSON merge patch, null differs from absent.
  record QueueChange(
      @Nullable Boolean paused,
      @JsonDeserialize(using = RateLimitReader.class) @Nullable Optional<RateLimit> rateLimit,
      @Range(max = 1_000_000, message = IN_RANGE) @Nullable Integer reward,
      @Nullable QueueDefaults defaults)
      implements RequestRecord {
    @Override
    public boolean ignores(String member) {
      return READ_ONLY.contains(member);
    }

    @Override
    public ProblemException refusal(List<PayloadError> errors) {
      return ValidationErrors.invalid(ProblemType.INVALID_REQUEST, "", errors);
    }
  }

  static final class RateLimitReader extends ValueDeserializer<Optional<RateLimit>> {
    @Override
    public Optional<RateLimit> deserialize(JsonParser in, DeserializationContext context) {
      return Optional.ofNullable(context.readValue(in, RateLimit.class));
    }

    @Override
    public Object getNullValue(DeserializationContext context) {
      return Optional.empty();
    }

    @Override
    public @Nullable Object getAbsentValue(DeserializationContext context) {
      return null;
    }
  }

  record RateLimit(
      @NotNull(message = "is missing") @Range(min = 1, max = 1_000_000_000, message = IN_RANGE)
          Integer jobs,
      @NotNull(message = "is missing")
          @DurationMin(millis = 100, message = PERIOD)
          @DurationMax(days = 366, message = PERIOD)
          Duration per)
      implements RequestRecord {
    private static final String PERIOD =
        "must be a duration from 0.1 seconds to 366 days, such as 1m";
  }

  record QueueDefaults(
      @DurationMin(inclusive = false, message = ABOVE_ZERO) @Nullable Duration attemptTimeout,
      @Min(value = 1, message = AT_LEAST_ONE) @Nullable Integer maxAttempts,
      JobSubmission.@Nullable BackoffView backoff)
      implements RequestRecord {
    Queues.Defaults toDefaults() {
      return new Queues.Defaults(
          attemptTimeout, maxAttempts, backoff == null ? null : backoff.toPolicy());
    }
  }

  QueueController(Queues queues, CoordinationService service) {
    this.queues = queues;
    this.service = service;
  }

  @GetMapping
  @Requires(AccessLevel.READ)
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
  @Requires(AccessLevel.ADMIN)
  QueueView change(@PathVariable WorkType type, @RequestBody QueueChange change) {
    if (change.defaults() != null) {
      queues.setDefaults(type, change.defaults().toDefaults());
    }
    // Pause before the other changes and resume after them, so that no job starts under partly
    // updated rules.
    if (Objects.equals(change.paused(), true)) {
      queues.setPaused(type, true);
    }
    if (change.rateLimit() != null) {
      queues.setRateLimit(
          type, change.rateLimit().map(it -> new Queues.Rate(it.jobs(), it.per())).orElse(null));
    }
    if (change.reward() != null) {
      queues.setReward(type, change.reward());
    }
    if (Objects.equals(change.paused(), false)) {
      queues.setPaused(type, false);
    }
    return get(type);
  }

  @GetMapping("/{type}")
  @Requires(AccessLevel.READ)
  QueueView get(@PathVariable WorkType type) {
    return view(type, queues.all().getOrDefault(type, Queues.State.EMPTY), workers());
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
