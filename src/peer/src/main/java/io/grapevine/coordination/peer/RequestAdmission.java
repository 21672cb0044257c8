package io.grapevine.coordination.peer;

import static io.grapevine.limits.Comparables.min;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks requests against the limits of this peer and the schemas of their work types, and makes
 * jobs of them. Runs on the threads of the requests, so that a large payload delays no other job.
 */
final class RequestAdmission {
  /** The default time for one attempt of an item, so that one that hangs does not last for days. */
  private static final Duration ITEM_TIMEOUT = Duration.ofMinutes(10);

  /** The default time of a batch. */
  private static final Duration BATCH_TIMEOUT = Duration.ofDays(7);

  /** Most items with an error in one answer. */
  private static final int FAULTS_MAX = 20;

  private final CoordinationConfig config;
  private final WorkCatalog catalog;

  RequestAdmission(CoordinationConfig config, WorkCatalog catalog) {
    this.config = config;
    this.catalog = catalog;
  }

  /** Why the request cannot become a job; empty if it can. */
  Optional<Submission> check(JobRequest request) {
    if (config.queue().activeMax() == 0) {
      return Optional.of(
          new Submission.NotAccepting(
              "This peer accepts no jobs. Use another peer.", JobQueueLimits.RETRY_AFTER_MIN));
    }
    JobOptions options = request.options();
    if (isTooLong(options.timeout())) {
      return outOfRange(
          "timeout",
          "must be more than PT0S and at most %s, the grapevine.jobs.max-timeout of this peer"
              .formatted(config.maxTimeout()));
    }
    if (options.maxAttempts() != null && options.maxAttempts() > config.maxAttempts()) {
      return outOfRange(
          "maxAttempts",
          "must be from 1 to %d, the grapevine.jobs.max-attempts of this peer"
              .formatted(config.maxAttempts()));
    }
    if (options.callback() != null && options.delivery() == Delivery.LIVE) {
      return outOfRange(
          "callback", "must be left out: a live job is not stored, and ends with its response");
    }
    boolean isBatch = request.isBatch();
    if (isBatch && request.payload().size() > Bytes.ARRAY_MAX) {
      return outOfRange("items", "must have at most " + Bytes.ARRAY_MAX + " bytes");
    }
    if (isTooLong(options.attemptTimeout())) {
      return outOfRange(
          "attemptTimeout",
          "must be at most %s, the grapevine.jobs.max-timeout of this peer"
              .formatted(config.maxTimeout()));
    }
    List<PayloadError> errors =
        isBatch ? checkItems(request) : catalog.check(request.type(), request.payload());
    return errors.isEmpty() ? Optional.empty() : Optional.of(new Submission.InvalidPayload(errors));
  }

  /** The job for a valid request, with the defaults and with what its payload requires. */
  JobSpec spec(JobRequest request, JobId id) {
    JobOptions asked = request.options();
    Content payload = request.payload();
    boolean isBatch = request.isBatch();
    List<Requirement> hard = new ArrayList<>(asked.requirements().hard());
    // All items of a valid batch require the same.
    Content first = isBatch ? json(ShareFormat.items(payload).getFirst()) : payload;
    hard.addAll(implied(request, first));
    // Each pause or restart of a worker takes an attempt, and the checkpoint goes with the last.
    int attempts =
        catalog.savesCheckpoints(request.type(), first)
            ? config.maxAttempts()
            : config.defaultAttempts();
    boolean isLongRunning = catalog.longRunning().contains(request.type());
    Duration usual = isBatch ? min(BATCH_TIMEOUT, config.maxTimeout()) : config.defaultTimeout();
    Duration timeout = isLongRunning ? config.maxTimeout() : usual;
    JobOptions options =
        asked.toBuilder()
            .timeout(requireNonNullElse(asked.timeout(), timeout))
            .maxAttempts(requireNonNullElse(asked.maxAttempts(), attempts))
            .attemptTimeout(
                isBatch && !isLongRunning
                    ? requireNonNullElse(asked.attemptTimeout(), ITEM_TIMEOUT)
                    : asked.attemptTimeout())
            .workers(asked.workers().isEmpty() ? request.defaultWorkers() : asked.workers())
            .requirements(new Requirements(hard, asked.requirements().soft()))
            .build();
    return new JobSpec(id, request.type(), payload, options, isBatch ? id : null, request.client());
  }

  private boolean isTooLong(@Nullable Duration timeout) {
    return timeout != null && timeout.compareTo(config.maxTimeout()) > 0;
  }

  private static Optional<Submission> outOfRange(String field, String detail) {
    return Optional.of(new Submission.OutOfRange(field, detail));
  }

  /** The errors of the items, with their indexes; empty if all items are valid. */
  private List<PayloadError> checkItems(JobRequest request) {
    List<Bytes> items;
    try {
      items = ShareFormat.items(request.payload());
    } catch (IllegalArgumentException tooLarge) {
      return List.of(new PayloadError("", "is too large a batch: " + tooLarge.getMessage()));
    }
    if (items.isEmpty()) {
      return List.of(new PayloadError("", "is a batch without items"));
    }
    List<PayloadError> errors = new ArrayList<>();
    List<Requirement> first = implied(request, json(items.getFirst()));
    for (int index = 0; index < items.size() && errors.size() < FAULTS_MAX; index++) {
      Content payload = json(items.get(index));
      for (PayloadError error : catalog.check(request.type(), payload)) {
        errors.add(new PayloadError("/" + index + error.pointer(), error.detail()));
      }
      List<Requirement> implied = implied(request, payload);
      if (!implied.equals(first)) {
        errors.add(new PayloadError("/" + index, difference(implied)));
      }
    }
    return errors;
  }

  /**
   * The hard requirements that follow from a payload, as far as there is room for them. The client
   * can require another value of an attribute itself, but not use less of one.
   */
  private List<Requirement> implied(JobRequest request, Content payload) {
    Requirements own = request.options().requirements();
    return catalog.requirements(request.type(), payload).hard().stream()
        .filter(
            implied ->
                implied.comparison() == Comparison.USES
                    || own.hard().stream()
                        .noneMatch(one -> one.attribute().equals(implied.attribute())))
        .limit(Requirements.COUNT_MAX - own.hard().size() - own.soft().size())
        .toList();
  }

  private static Content json(Bytes item) {
    return Content.of(Content.JSON, item.array());
  }

  private static String difference(List<Requirement> implied) {
    String wanted =
        implied.stream()
            .map(requirement -> requirement.attribute() + " " + requirement.value())
            .collect(Collectors.joining(" and "));
    return "needs %s, unlike the first item; submit one batch for each"
        .formatted(wanted.isEmpty() ? "nothing special" : wanted);
  }
}
