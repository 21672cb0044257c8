package io.grapevine.coordination.peer;

import static io.grapevine.limits.Comparables.min;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ListTypes;
import io.grapevine.job.OptionRules;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Validates requests against this peer's limits and the work types' schemas, and converts them to
 * jobs. Runs on the request threads, so that a large payload does not delay other jobs.
 */
final class RequestRules {

  /** The default timeout of an attempt, so that a hanging attempt does not last for days. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(10);

  private static final String MAX_TIMEOUT_TEXT = JobOptions.MAX_TIMEOUT.toDays() + " days";

  /** How far ahead a job can be scheduled. */
  private static final Duration MAX_DELAY = Duration.ofDays(3_650);

  /** Maximum number of validation errors to collect for a batch. */
  private static final int MAX_ERRORS = 20;

  private final CoordinationConfig config;
  private final WorkCatalog catalog;
  private final InstantSource wallClock;

  /**
   * @param wallClock the clock that {@code runAt} refers to
   */
  RequestRules(CoordinationConfig config, WorkCatalog catalog, InstantSource wallClock) {
    this.wallClock = wallClock;
    this.config = config;
    this.catalog = catalog;
  }

  /** Validates a request. Returns the refusal, or empty if the request is valid. */
  Optional<Submission> check(JobRequest request) {
    return checkRole().or(() -> checkOptions(request)).or(() -> checkPayload(request));
  }

  /** Returns a refusal if this peer is not configured as a requester. */
  Optional<Submission> checkRole() {
    if (config.queue().maxActive() == 0) {
      return Optional.of(
          new Submission.NotAccepting(
              "This peer accepts no jobs, because it is only a worker. Use another peer, or add"
                  + " requester to grapevine.roles.",
              JobQueueLimits.MIN_RETRY_AFTER));
    }
    return Optional.empty();
  }

  /** Formats a refusal from {@link #check} as a sentence fragment whose subject is the job. */
  static String describe(Submission refusal) {
    return switch (refusal) {
      case Submission.InvalidPayload(List<PayloadError> errors) ->
          "has an invalid payload: %s %s"
              .formatted(errors.getFirst().pointer(), errors.getFirst().detail());
      case Submission.OutOfRange(String field, String detail) ->
          "has an invalid option: %s %s".formatted(field, detail);
      default -> "cannot be accepted by this peer";
    };
  }

  /** Like {@link #check}, for a job whose payload is not known yet. */
  Optional<Submission> checkOptions(JobRequest request) {
    JobOptions options = request.options();
    if (isTooLong(options.timeout())) {
      return outOfRange("timeout", "must be more than PT0S and at most " + MAX_TIMEOUT_TEXT);
    }
    if (options.maxAttempts() != null && options.maxAttempts() > config.maxAttempts()) {
      return outOfRange(
          "maxAttempts",
          "must be from 1 to %s, the grapevine.jobs.max-attempts of this peer"
              .formatted(config.maxAttempts()));
    }

    if (isTooLong(options.attemptTimeout())) {
      return outOfRange("attemptTimeout", "must be at most " + MAX_TIMEOUT_TEXT);
    }
    return checkScheduling(options).or(() -> checkUniqueKey(request));
  }

  private Optional<Submission> checkPayload(JobRequest request) {
    if (request.options().payloadFrom() != null) {
      return checkChained(request);
    }
    if (request.isBatch()) {
      return checkItems(request);
    }
    List<PayloadError> errors = catalog.check(request.type(), request.payload());
    return errors.isEmpty()
        ? checkRequirements(request)
        : Optional.of(new Submission.InvalidPayload(errors));
  }

  /**
   * Validates a job whose payload will be another job's result. That payload does not exist yet, so
   * only the worker can check it against the schema.
   */
  private Optional<Submission> checkChained(JobRequest request) {
    if (catalog.inspectsPayloads(request.type())) {
      return outOfRange(
          "payloadFrom",
          "cannot be used for %s, whose payloads can contain requirements or secrets. Wait for the result, and submit it as the payload"
              .formatted(request.type()));
    }
    return Optional.empty();
  }

  private static Optional<Submission> checkUniqueKey(JobRequest request) {
    String key = request.options().uniqueKey();
    if (key != null && request.isBatch()) {
      return outOfRange("uniqueKey", "must be left out in a batch");
    }
    if (key != null && !request.options().predecessors().isEmpty()) {
      return outOfRange(
          "uniqueKey",
          "must be left out with after, afterAny or payloadFrom, because a duplicate would lose"
              + " those dependencies");
    }
    return key == null || Concurrency.isKey(key)
        ? Optional.empty()
        : outOfRange("uniqueKey", "must have 1 to 255 characters, and no NUL");
  }

  private Optional<Submission> checkRequirements(JobRequest request) {
    Requirements own = request.options().requirements();
    int count = own.hard().size() + own.soft().size();
    int allowed =
        Requirements.MAX_COUNT - (count == 0 ? 0 : implied(request, request.payload()).size());
    return count > allowed
        ? outOfRange(
            "requirements",
            "must be at most %s, because the payload's own requirements also count towards the limit"
                .formatted(allowed))
        : Optional.empty();
  }

  private Optional<Submission> checkScheduling(JobOptions options) {
    if (options.runAt() != null && options.delay() != null) {
      return outOfRange("delay", "must be left out if the job has runAt");
    }
    if ((options.delay() != null && options.delay().compareTo(MAX_DELAY) > 0)
        || (options.runAt() != null
            && options.runAt().isAfter(wallClock.instant().plus(MAX_DELAY)))) {
      return outOfRange(
          options.delay() == null ? "runAt" : "delay", "must be at most ten years ahead");
    }
    if (options.backoff() != null && isTooLong(options.backoff().max())) {
      return outOfRange("backoff", "must have delays of at most " + MAX_TIMEOUT_TEXT);
    }
    if (options.predecessors().size() > JobOptions.MAX_PREDECESSORS) {
      return outOfRange(
          options.afterAny() == null ? "after" : "afterAny",
          "must list at most "
              + JobOptions.MAX_PREDECESSORS
              + " jobs, in after and afterAny together");
    }
    return Optional.empty();
  }

  /**
   * Returns the name of the first option that is set and affects whether or when the job becomes
   * due, or empty if there is none.
   */
  static Optional<String> schedulingOption(JobOptions options) {
    Map<String, @Nullable Object> all = new LinkedHashMap<>();
    all.put("runAt", options.runAt());
    all.put("delay", options.delay());
    all.put("after", options.after());
    all.put("afterAny", options.afterAny());
    all.put("payloadFrom", options.payloadFrom());
    all.put("uniqueKey", options.uniqueKey());
    return all.keySet().stream().filter(name -> all.get(name) != null).findFirst();
  }

  /**
   * Checks that all of the job's predecessors are valid. Returns the refusal, or empty if they are.
   * Blocks on the store.
   */
  Optional<Submission> checkPredecessors(
      JobReader store, JobRequest request, Predicate<JobId> isPending) {
    for (JobId id : request.options().predecessors()) {
      if (!isPending.test(id)
          && store.find(id).map(Job::spec).filter(job -> mayPrecede(job, request)).isEmpty()) {
        return invalidPredecessor(request, id);
      }
    }
    JobId source = request.options().payloadFrom();
    if (source != null
        && !isPending.test(source)
        && store.result(source).filter(it -> store.files().isAnyGone(source, it)).isPresent()) {
      return outOfRange(
          "payloadFrom",
          "refers to %s, but one of that job's result files has already been deleted"
              .formatted(source));
    }
    return Optional.empty();
  }

  /** Returns the refusal of a request that names the given job as a predecessor. */
  Optional<Submission> invalidPredecessor(JobRequest request, JobId id) {
    String list = request.options().needsSuccessOf(id) ? "after" : "afterAny";
    return outOfRange(
        id.equals(request.options().payloadFrom()) ? "payloadFrom" : list,
        "refers to %s, which is not a stored job or batch of this client, or is a child"
            .formatted(id));
  }

  /**
   * Returns the valid predecessors among those listed in one client's requests. Reads up to 1,000
   * jobs per query.
   */
  static Set<JobId> validPredecessors(JobReader store, List<JobRequest> requests) {
    return requests.stream()
        .flatMap(request -> request.options().predecessors().stream())
        .distinct()
        .gather(Gatherers.windowFixed(BulkSubmission.MAX_JOBS))
        .flatMap(ids -> store.pagesOf(ids).stream())
        .flatMap(ids -> store.findAll(ids).stream())
        .filter(job -> mayPrecede(job.spec(), requests.getFirst()))
        .map(Job::id)
        .collect(Collectors.toSet());
  }

  private static boolean mayPrecede(JobSpec job, JobRequest successor) {
    return job.client().equals(successor.client()) && job.parent() == null;
  }

  /**
   * Fills unset options from the local handler's defaults and then from the queue's defaults,
   * capped at this peer's limits.
   */
  JobRequest withDefaults(JobRequest request, Queues.Defaults queue) {
    JobOptions wanted =
        OptionRules.withDefaults(
            catalog.defaults(request.type()),
            JobOptions.builder()
                .attemptTimeout(queue.attemptTimeout())
                .maxAttempts(queue.maxAttempts())
                .backoff(queue.backoff())
                .build());
    if (wanted.equals(JobOptions.DEFAULTS)) {
      return request;
    }
    JobOptions defaults =
        wanted.toBuilder()
            .attemptTimeout(
                wanted.attemptTimeout() == null
                    ? null
                    : min(wanted.attemptTimeout(), JobOptions.MAX_TIMEOUT))
            .maxAttempts(
                wanted.maxAttempts() == null
                    ? null
                    : Math.min(wanted.maxAttempts(), config.maxAttempts()))
            .backoff(
                wanted.backoff() == null ? null : wanted.backoff().atMost(JobOptions.MAX_TIMEOUT))
            .build();
    return request.withOptions(OptionRules.withSpecificDefaults(request.options(), defaults));
  }

  /**
   * Builds the job for a valid request, adding defaults and the requirements that its payload
   * implies.
   */
  JobSpec spec(JobRequest request, JobId id) {
    JobOptions asked =
        OptionRules.withDefaults(
            OptionRules.withUnsetDeclarable(request.options()), request.defaults());
    Content payload = request.payload();
    boolean isBatch = request.isBatch();
    List<Requirement> hard = new ArrayList<>(asked.requirements().hard());
    hard.addAll(isBatch ? List.of() : implied(request, payload));
    int attempts = requireNonNullElse(asked.maxAttempts(), config.defaultAttempts());
    boolean needsAttemptTimeout =
        (isBatch || asked.timeout() == null) && asked.attemptTimeout() == null;
    JobOptions options =
        asked.toBuilder()
            // Default to the maximum timeout, so that jobs in a backlog do not expire.
            .timeout(requireNonNullElse(asked.timeout(), JobOptions.MAX_TIMEOUT))
            .maxAttempts(attempts)
            .attemptTimeout(needsAttemptTimeout ? ATTEMPT_TIMEOUT : asked.attemptTimeout())
            .runAt(runAt(asked))
            .delay(asked.delay() != null && asked.delay().isPositive() ? asked.delay() : null)
            .requirements(new Requirements(hard, asked.requirements().soft()))
            .build();
    return new JobSpec(id, request.type(), payload, options, null, request.client());
  }

  /** Returns the requested start time, or null if there is none or it has already passed. */
  private @Nullable Instant runAt(JobOptions asked) {
    Instant now = wallClock.instant();
    Instant at = asked.delay() == null ? asked.runAt() : now.plus(asked.delay());
    return at != null && at.isAfter(now) ? at : null;
  }

  private static boolean isTooLong(@Nullable Duration timeout) {
    return timeout != null && timeout.compareTo(JobOptions.MAX_TIMEOUT) > 0;
  }

  static Optional<Submission> outOfRange(String field, String detail) {
    return Optional.of(new Submission.OutOfRange(field, detail));
  }

  /**
   * Validates a batch's items. Returns the errors with their item indexes, or empty if all items
   * are valid.
   */
  private Optional<Submission> checkItems(JobRequest batch) {
    if (catalog.inspectsPayloads(batch.type())
        && (ListTypes.isChildren(batch.payload().mediaType())
            || batch.payload().size() > Bytes.MAX_ARRAY)) {
      return outOfRange(
          "items",
          "must be lines of JSON with at most %s bytes for %s"
              .formatted(Bytes.MAX_ARRAY, batch.type()));
    }
    List<PayloadError> errors = new ArrayList<>();
    int index = 0;
    try {
      ChildList items = new ChildList(batch.payload(), batch.type(), 0);
      for (Child item; errors.size() < MAX_ERRORS && (item = items.next()) != null; index++) {
        if (index == JobTrees.MAX_JOBS) {
          return outOfRange("items", "must be at most " + index);
        }
        // An item may spell out the default delivery. It gets the batch's in any case.
        JobOptions plain =
            JobOptions.DEFAULTS.toBuilder().ownDelivery(item.options().ownDelivery()).build();
        if (!item.equals(new Child(batch.type(), item.payload(), plain))) {
          errors.add(
              new PayloadError(
                  "/" + index, "must not set its own type or options; set them on the batch"));
        }
        Optional<Submission> refusal =
            checkPayload(
                new JobRequest(
                    batch.type(), item.payload(), batch.options(), batch.client(), null));
        if (refusal.orElse(null) instanceof Submission.InvalidPayload(List<PayloadError> own)) {
          for (PayloadError error : own) {
            errors.add(new PayloadError("/" + index + error.pointer(), error.detail()));
          }
        } else if (refusal.isPresent()) {
          return refusal;
        }
      }
    } catch (IOException unreadable) {
      errors.add(new PayloadError("/" + index, String.valueOf(unreadable.getMessage())));
    }
    if (index == 0 && errors.isEmpty()) {
      errors.add(new PayloadError("", "is a batch without items"));
    }
    return errors.isEmpty() ? Optional.empty() : Optional.of(new Submission.InvalidPayload(errors));
  }

  /**
   * Returns the hard requirements that a payload implies, and that the request does not already
   * specify. The client's own requirement on the same attribute overrides an implied one, except
   * for resource usage, which the client cannot lower.
   */
  private List<Requirement> implied(JobRequest request, Content payload) {
    Requirements own = request.options().requirements();
    return catalog.requirements(request.type(), payload).hard().stream()
        .filter(
            implied ->
                implied.comparison() == Comparison.USES
                    || own.hard().stream()
                        .noneMatch(one -> one.attribute().equals(implied.attribute())))
        .filter(implied -> !own.hard().contains(implied))
        .distinct()
        .toList();
  }
}
