package io.grapevine.rest.model;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.grapevine.coordination.JobRequest;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.Labels;
import io.grapevine.job.OptionRules;
import io.grapevine.job.Priority;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.binding.RawJson;
import io.grapevine.rest.binding.RequestRecord;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Pattern;
import jakarta.validation.constraints.Size;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hibernate.validator.constraints.Range;
import org.hibernate.validator.constraints.time.DurationMin;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.ser.std.ToStringSerializer;

/**
 * The JSON form of a job submission, which also renders a job's options in responses. {@link
 * JobOptions} describes the options. An omitted option is null. Endpoints that accept options in
 * the query string derive their parameters from these components.
 *
 * @param submittedAt the submission time, present if the client sends back a job that it has read
 */
public record JobSubmission(
    @NotNull(message = "is required: the name of a work type, such as echo")
        @JsonSerialize(using = ToStringSerializer.class)
        WorkType type,
    @Nullable RawJson payload,
    @Size(max = Labels.MAX_COUNT, message = "must have at most {max} members")
        @Nullable Map<String, String> labels,
    @DurationMin(inclusive = false, message = ABOVE_ZERO) @Nullable Duration timeout,
    @Min(value = 1, message = AT_LEAST_ONE) @Nullable Integer maxAttempts,
    @Nullable Delivery delivery,
    @Nullable RequirementsView requirements,
    @Nullable Priority priority,
    @DurationMin(inclusive = false, message = ABOVE_ZERO) @Nullable Duration attemptTimeout,
    @Size(max = JobOptions.MAX_WORKERS, message = "must have at most {max} peer ids")
        @JsonSerialize(contentUsing = ToStringSerializer.class)
        @Nullable List<PeerId> workers,
    @Size(max = 2048, message = "must have at most {max} characters")
        @Pattern(
            regexp = "(?s)https?://.*",
            message = "must be a URL that begins with https:// or http://")
        @Nullable String callback,
    @Nullable Instant runAt,
    @Nullable Duration delay,
    @Nullable BackoffView backoff,
    @Nullable String concurrencyKey,
    @Range(min = 1, max = Concurrency.MAX_LIMIT, message = IN_RANGE)
        @Nullable Integer concurrencyLimit,
    @Size(max = JobOptions.MAX_PREDECESSORS, message = "must list at most {max} jobs")
        @JsonSerialize(contentUsing = ToStringSerializer.class)
        @Nullable List<JobId> after,
    @Size(max = JobOptions.MAX_PREDECESSORS, message = "must list at most {max} jobs")
        @JsonSerialize(contentUsing = ToStringSerializer.class)
        @Nullable List<JobId> afterAny,
    @Size(
            min = 1,
            max = Concurrency.MAX_KEY_LENGTH,
            message = "must be a string of {min} to {max} characters")
        @Nullable String uniqueKey,
    @JsonSerialize(using = ToStringSerializer.class) @Nullable JobId payloadFrom,
    @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) @Nullable RawJson submittedAt)
    implements RequestRecord {

  /** The JSON form of a {@link BackoffPolicy}. */
  public record BackoffView(
      @NotNull(message = "is required: the first delay, such as 30s")
          @DurationMin(inclusive = false, message = ABOVE_ZERO)
          Duration initial,
      @Nullable Duration max)
      implements RequestRecord {
    @Override
    public void check(Errors errors) {
      if (initial != null && max != null && max.compareTo(initial) < 0) {
        errors.add("must be at least as long as initial", "max");
      }
    }

    public BackoffPolicy toPolicy() {
      return BackoffPolicy.of(initial, max);
    }
  }

  /**
   * Converts a job's type, payload and options to their JSON form.
   *
   * @param known the job's options; null if only its outcome is known
   */
  static JobSubmission of(WorkType type, @Nullable RawJson payload, @Nullable JobOptions known) {
    return of(type, payload, known, known == null ? null : known.delivery());
  }

  /**
   * Like {@link #of(WorkType, RawJson, JobOptions)}, but leaves out the defaults that a worker's
   * declaration may change. They would become the job's own options if a client submitted the
   * result again.
   */
  static JobSubmission template(WorkType type, @Nullable RawJson payload, JobOptions options) {
    return of(type, payload, OptionRules.withoutDeclarable(options), options.namedDelivery());
  }

  private static JobSubmission of(
      WorkType type,
      @Nullable RawJson payload,
      @Nullable JobOptions known,
      @Nullable Delivery delivery) {
    JobOptions options = requireNonNullElse(known, JobOptions.DEFAULTS);
    BackoffPolicy backoff = options.backoff();
    Concurrency concurrency = options.concurrency();
    return new JobSubmission(
        type,
        payload,
        options.labels(),
        options.timeout(),
        options.maxAttempts(),
        delivery,
        RequirementsView.of(options.requirements()),
        known == null ? null : known.priority(),
        options.attemptTimeout(),
        List.copyOf(options.workers()),
        options.callback(),
        options.runAt(),
        options.delay(),
        backoff == null ? null : new BackoffView(backoff.initial(), backoff.max()),
        concurrency == null ? null : concurrency.key(),
        concurrency == null ? null : concurrency.limit(),
        orEmpty(options.after()),
        orEmpty(options.afterAny()),
        options.uniqueKey(),
        options.payloadFrom(),
        null);
  }

  @Override
  public boolean ignores(String member) {
    return JobView.MEMBERS.contains(member) || member.equals("duplicate");
  }

  @Override
  public void check(Errors errors) {
    String objection = payload == null ? null : JsonBody.syntaxError(payload.text());
    if (objection != null) {
      throw errors.malformed("The payload " + objection);
    }
    if (payload == null && payloadFrom == null && !errors.has("payloadFrom")) {
      errors.add("is required: the input of the work type, any JSON value", "payload");
    }
    if (payloadFrom != null && payload != null && !payload.equals(RawJson.NULL)) {
      errors.add("must be left out if the job has payloadFrom", "payload");
    }
    if (concurrencyKey != null && !Concurrency.isKey(concurrencyKey)) {
      errors.add(
          "must be a string of 1 to 255 characters, without NUL characters", "concurrencyKey");
    }
    if (concurrencyKey == null && concurrencyLimit != null) {
      errors.add("needs a concurrencyKey", "concurrencyLimit");
    }
    requireNonNullElse(labels, Map.<String, String>of())
        .forEach(
            (name, value) -> {
              if (value == null || !Labels.isValid(name, value)) {
                errors.add(Labels.RULE, "labels", name);
              }
            });
  }

  /** Returns the payload in the form in which it is stored. */
  public Content content() {
    return payloadFrom != null || payload == null
        ? JobRequest.PENDING_PAYLOAD
        : Content.of(Content.JSON, payload.text().getBytes(UTF_8));
  }

  /** Converts the options of a valid submission. */
  public JobOptions toOptions() {
    // Responses contain both delay and the derived runAt. If a client sends a response back, use
    // runAt.
    boolean isResubmittedResponse = submittedAt != null && !submittedAt.equals(RawJson.NULL);
    boolean hasDelay =
        delay != null && !delay.isZero() && (!isResubmittedResponse || runAt == null);
    return JobOptions.withDelivery(delivery)
        .timeout(timeout)
        .attemptTimeout(attemptTimeout)
        .workers(Set.copyOf(orEmpty(workers)))
        .callback(callback)
        .requirements(requirements == null ? Requirements.NONE : requirements.toRequirements())
        .labels(requireNonNullElse(labels, Map.of()))
        .maxAttempts(maxAttempts)
        .priority(requireNonNullElse(priority, Priority.NORMAL))
        .runAt(runAt)
        .delay(hasDelay ? delay : null)
        .backoff(backoff == null ? null : backoff.toPolicy())
        .concurrency(
            concurrencyKey == null
                ? null
                : new Concurrency(concurrencyKey, requireNonNullElse(concurrencyLimit, 1)))
        .after(after)
        .afterAny(afterAny)
        .uniqueKey(uniqueKey)
        .payloadFrom(payloadFrom)
        .build();
  }

  static <T> List<T> orEmpty(@Nullable List<T> list) {
    return requireNonNullElse(list, List.of());
  }
}
