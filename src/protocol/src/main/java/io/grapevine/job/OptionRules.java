package io.grapevine.job;

import static io.grapevine.job.OptionRules.ChildSource.BATCH;
import static io.grapevine.job.OptionRules.ChildSource.LIST;
import static io.grapevine.job.OptionRules.ChildSource.PARENT;
import static io.grapevine.job.OptionRules.InRetry.CHANGEABLE;
import static io.grapevine.job.OptionRules.InRetry.DROPPED;
import static io.grapevine.job.OptionRules.InRetry.KEPT;

import io.grapevine.job.Declaration.Change;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Merges job options. A rule table specifies for each option how a retry treats it, and where a
 * child job gets its value from.
 *
 * <p>For example, {@code maxAttempts} is {@code CHANGEABLE, LIST, BATCH}. This means that a client
 * may change the value when it retries a job, a handler may set it for each child that it returns,
 * and the items of a batch inherit the batch's value.
 */
public final class OptionRules {
  /** What the retry of a dead job does with an option. */
  enum InRetry {
    KEPT,
    /** The option is retained, unless the client that retries the job specifies another value. */
    CHANGEABLE,
    DROPPED
  }

  /**
   * Where a child job gets an option's value from. An option without a source applies only to the
   * root job.
   */
  enum ChildSource {
    /** The handler that returns the child may set the option in its list of children. */
    LIST,
    /** A child returned by a handler inherits the option from its parent. */
    PARENT,
    /** An item inherits the option from its batch. */
    BATCH
  }

  private static final List<Rule<?>> RULES =
      List.of(
          rule(JobOptions::timeout, JobOptionsBuilder::timeout, CHANGEABLE, LIST),
          rule(JobOptions::labels, JobOptionsBuilder::labels, KEPT, PARENT, BATCH),
          rule(JobOptions::maxAttempts, JobOptionsBuilder::maxAttempts, CHANGEABLE, LIST, BATCH),
          rule(JobOptions::delivery, JobOptionsBuilder::delivery, KEPT, LIST, BATCH),
          rule(JobOptions::requirements, JobOptionsBuilder::requirements, KEPT, LIST, BATCH),
          rule(JobOptions::priority, JobOptionsBuilder::priority, KEPT, PARENT, BATCH),
          rule(
              JobOptions::attemptTimeout,
              JobOptionsBuilder::attemptTimeout,
              CHANGEABLE,
              LIST,
              BATCH),
          rule(JobOptions::workers, JobOptionsBuilder::workers, KEPT, PARENT, BATCH),
          rule(JobOptions::callback, JobOptionsBuilder::callback, KEPT),
          rule(JobOptions::runAt, JobOptionsBuilder::runAt, KEPT),
          rule(JobOptions::delay, JobOptionsBuilder::delay, DROPPED, LIST),
          rule(JobOptions::backoff, JobOptionsBuilder::backoff, CHANGEABLE, LIST, BATCH),
          rule(JobOptions::concurrency, JobOptionsBuilder::concurrency, KEPT),
          rule(JobOptions::after, JobOptionsBuilder::after, KEPT),
          rule(JobOptions::afterAny, JobOptionsBuilder::afterAny, KEPT),
          rule(JobOptions::uniqueKey, JobOptionsBuilder::uniqueKey, DROPPED),
          rule(JobOptions::payloadFrom, JobOptionsBuilder::payloadFrom, KEPT),
          // Batch items do not inherit the trace, because a trace with one span per item would be
          // too large to use.
          rule(JobOptions::trace, JobOptionsBuilder::trace, DROPPED, PARENT),
          rule(JobOptions::retryOf, JobOptionsBuilder::retryOf, DROPPED),
          rule(JobOptions::overrides, JobOptionsBuilder::overrides, KEPT, PARENT, BATCH),
          rule(JobOptions::ownDelivery, JobOptionsBuilder::ownDelivery, KEPT, LIST, BATCH),
          rule(JobOptions::declarable, JobOptionsBuilder::declarable, KEPT, BATCH));

  private record Rule<T extends @Nullable Object>(
      Function<JobOptions, T> getter,
      BiConsumer<JobOptionsBuilder, T> setter,
      InRetry inRetry,
      Set<ChildSource> sources) {
    boolean isSetIn(JobOptions options) {
      return !Objects.equals(getter.apply(options), getter.apply(JobOptions.DEFAULTS));
    }

    void copy(JobOptions from, JobOptionsBuilder to) {
      setter.accept(to, getter.apply(from));
    }
  }

  private OptionRules() {}

  private static <T extends @Nullable Object> Rule<T> rule(
      Function<JobOptions, T> getter,
      BiConsumer<JobOptionsBuilder, T> setter,
      InRetry inRetry,
      ChildSource... sources) {
    return new Rule<>(getter, setter, inRetry, Set.of(sources));
  }

  /** Fills in each option that is not set. */
  public static JobOptions withDefaults(JobOptions own, JobOptions defaults) {
    if (defaults.equals(JobOptions.DEFAULTS)) {
      return own;
    }
    JobOptions merged = merge(rule -> rule.isSetIn(own) ? own : defaults);
    return own.ownDelivery() == null ? merged : merged.toBuilder().delivery(own.delivery()).build();
  }

  /**
   * Fills in the defaults of the job's queue or of the requester's own handler. A worker's {@link
   * Declaration} can then only lower the number of attempts.
   */
  public static JobOptions withSpecificDefaults(JobOptions own, JobOptions defaults) {
    Set<Change> declarable = declarable(own);
    if (own.maxAttempts() == null && defaults.maxAttempts() != null) {
      declarable.add(Change.FEWER_ATTEMPTS);
    }
    // A retry or an item can inherit these as unset and declarable.
    if (own.backoff() == null && defaults.backoff() != null) {
      declarable.remove(Change.BACKOFF);
    }
    if (own.attemptTimeout() == null && defaults.attemptTimeout() != null) {
      declarable.remove(Change.ATTEMPT_TIMEOUT);
    }
    return withDefaults(own, defaults).toBuilder().declarable(declarable).build();
  }

  /**
   * Marks the options that are still unset as declarable. Call this before filling in general
   * defaults.
   */
  public static JobOptions withUnsetDeclarable(JobOptions options) {
    Set<Change> declarable = declarable(options);
    declarable.addAll(EnumSet.complementOf(changesOfSet(options)));
    if (options.maxAttempts() == null) {
      declarable.remove(Change.FEWER_ATTEMPTS);
    }
    return options.toBuilder().declarable(declarable).build();
  }

  /** Unsets the defaults that a worker's {@link Declaration} may change. */
  public static JobOptions withoutDeclarable(JobOptions options) {
    Set<Change> open = declarable(options);
    boolean areAttemptsOpen =
        open.contains(Change.MAX_ATTEMPTS) || open.contains(Change.FEWER_ATTEMPTS);
    return options.toBuilder()
        .maxAttempts(areAttemptsOpen ? null : options.maxAttempts())
        .backoff(open.contains(Change.BACKOFF) ? null : options.backoff())
        .attemptTimeout(open.contains(Change.ATTEMPT_TIMEOUT) ? null : options.attemptTimeout())
        .build();
  }

  private static Set<Change> declarable(JobOptions options) {
    Set<Change> declarable = EnumSet.noneOf(Change.class);
    declarable.addAll(Objects.requireNonNullElse(options.declarable(), Set.of()));
    return declarable;
  }

  /** Returns the changes that concern the options which are set. */
  private static EnumSet<Change> changesOfSet(JobOptions options) {
    EnumSet<Change> changes = EnumSet.noneOf(Change.class);
    if (options.maxAttempts() != null) {
      changes.addAll(Set.of(Change.MAX_ATTEMPTS, Change.FEWER_ATTEMPTS));
    }
    if (options.backoff() != null) {
      changes.add(Change.BACKOFF);
    }
    if (options.attemptTimeout() != null) {
      changes.add(Change.ATTEMPT_TIMEOUT);
    }
    return changes;
  }

  /** Whether a handler may give a child these options. */
  public static boolean mayBeListed(JobOptions child) {
    return RULES.stream().allMatch(rule -> rule.sources().contains(LIST) || !rule.isSetIn(child));
  }

  /** Adds what a child inherits from its parent, which may be a batch. */
  public static JobOptions forChild(JobOptions own, JobSpec parent) {
    ChildSource source = parent.isBatch() ? BATCH : PARENT;
    return merge(rule -> rule.sources().contains(source) ? parent.options() : own);
  }

  /**
   * Returns the options for the retry of a dead job. The client's changes are added to the
   * overrides of earlier retries.
   */
  public static JobOptions forRetry(JobOptions dead, JobOptions changes) {
    JobOptions earlier = Objects.requireNonNullElse(dead.overrides(), JobOptions.DEFAULTS);
    JobOptions overrides =
        merge(rule -> rule.inRetry() == CHANGEABLE && rule.isSetIn(changes) ? changes : earlier);
    JobOptions kept = merge(rule -> rule.inRetry() == DROPPED ? JobOptions.DEFAULTS : dead);
    return overrides.equals(JobOptions.DEFAULTS)
        ? kept
        : withOverrides(kept.toBuilder().overrides(overrides).build());
  }

  /**
   * Applies the job's {@linkplain JobOptions#overrides overrides}, if it has any. They count as its
   * own options.
   */
  public static JobOptions withOverrides(JobOptions options) {
    JobOptions overrides = options.overrides();
    if (overrides == null) {
      return options;
    }
    Set<Change> declarable = declarable(options);
    declarable.removeAll(changesOfSet(overrides));
    return merge(rule -> rule.isSetIn(overrides) ? overrides : options).toBuilder()
        .declarable(declarable)
        .build();
  }

  private static JobOptions merge(Function<Rule<?>, JobOptions> source) {
    JobOptionsBuilder merged = JobOptions.builder();
    RULES.forEach(rule -> rule.copy(source.apply(rule), merged));
    return merged.build();
  }
}
