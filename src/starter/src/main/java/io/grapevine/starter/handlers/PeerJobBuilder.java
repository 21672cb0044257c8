package io.grapevine.starter.handlers;

import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobBuilder.Comparison;
import io.grapevine.client.JobBuilder.Priority;
import io.grapevine.client.JobId;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Interval;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.Labels;
import io.grapevine.job.OptionRules;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.starter.payloads.PathModule;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/** Collects the options of a job for the {@link PeerJobClient}. */
public final class PeerJobBuilder implements JobBuilder {
  private final PeerJobClient client;
  private final JobRequest defaults;
  private final JobOptionsBuilder options;
  private final Map<String, String> labels = new HashMap<>();
  private final List<Requirement> hard = new ArrayList<>();
  private final List<Requirement> soft = new ArrayList<>();
  private final List<io.grapevine.job.JobId> after = new ArrayList<>();
  private final List<io.grapevine.job.JobId> afterAny = new ArrayList<>();
  private final Set<PeerId> workers = new HashSet<>();
  private @Nullable String idempotencyKey;
  private PathModule.@Nullable Written paths;
  private Class<?> payloadClass = Object.class;

  PeerJobBuilder(PeerJobClient client, JobRequest defaults) {
    this.client = client;
    this.defaults = defaults;
    this.options = JobOptions.builder();
  }

  JobBuilder payloadFrom(io.grapevine.job.JobId source) {
    options.payloadFrom(source);
    return this;
  }

  /** Applies the application's interceptors and returns the request. */
  JobRequest intercepted() {
    client.interceptors().forEach(it -> it.beforeSubmit(defaults.type().name(), this));
    return request();
  }

  /** Records the class of the payload, and the paths of its files. */
  PeerJobBuilder readFrom(@Nullable Object payload, PathModule.Written written) {
    payloadClass = payload == null ? Object.class : payload.getClass();
    paths = written;
    return this;
  }

  Class<?> payloadClass() {
    return payloadClass;
  }

  /**
   * Returns the request for a child job. As in a result, its file paths must be absolute. The
   * client's fallback options are omitted, since they would override the queue's defaults on the
   * requester.
   */
  JobRequest asChild() {
    if (paths != null) {
      paths.requireAbsolute();
    }
    JobRequest child = request();
    return child.withOptions(
        OptionRules.withDefaults(child.options(), client.declaredOptions(child.type())));
  }

  public JobRequest request() {
    options.labels(labels).requirements(new Requirements(hard, soft));
    options.after(after).afterAny(afterAny).workers(workers);
    return new JobRequest(
        defaults.type(),
        defaults.payload(),
        options.build(),
        defaults.client(),
        idempotencyKey,
        defaults.options());
  }

  @Override
  public JobBuilder runAt(Instant time) {
    options.runAt(time).delay(null);
    return this;
  }

  @Override
  public JobBuilder delay(Duration delay) {
    options.delay(delay).runAt(null);
    return this;
  }

  @Override
  public JobBuilder after(JobId... predecessors) {
    after.addAll(ids(predecessors));
    return this;
  }

  @Override
  public JobBuilder afterAny(JobId... predecessors) {
    afterAny.addAll(ids(predecessors));
    return this;
  }

  @Override
  public JobBuilder uniqueKey(String key) {
    options.uniqueKey(key);
    return this;
  }

  @Override
  public JobBuilder concurrencyKey(String key) {
    return concurrencyKey(key, 1);
  }

  @Override
  public JobBuilder concurrencyKey(String key, int limit) {
    options.concurrency(new Concurrency(key, limit));
    return this;
  }

  @Override
  public JobBuilder maxAttempts(int attempts) {
    options.maxAttempts(attempts);
    return this;
  }

  @Override
  public JobBuilder backoff(Duration initial, Duration max) {
    options.backoff(new BackoffPolicy(initial, max));
    return this;
  }

  @Override
  public JobBuilder atMostOnce() {
    options.delivery(Delivery.AT_MOST_ONCE);
    return this;
  }

  @Override
  public JobBuilder timeout(Duration timeout) {
    options.timeout(timeout);
    return this;
  }

  @Override
  public JobBuilder attemptTimeout(Duration timeout) {
    options.attemptTimeout(timeout);
    return this;
  }

  @Override
  public JobBuilder priority(Priority priority) {
    options.priority(io.grapevine.job.Priority.valueOf(priority.name()));
    return this;
  }

  @Override
  public JobBuilder require(String attribute, Comparison is, String value) {
    hard.add(requirement(attribute, is, value));
    return this;
  }

  @Override
  public JobBuilder prefer(String attribute, Comparison is, String value) {
    soft.add(requirement(attribute, is, value));
    return this;
  }

  @Override
  public JobBuilder workers(String... peerIds) {
    workers.addAll(Arrays.stream(peerIds).map(PeerJobBuilder::peer).toList());
    return this;
  }

  @Override
  public JobBuilder label(String name, String value) {
    Assert.isTrue(Labels.isValid(name, value), "A label " + Labels.RULE + ".");
    labels.put(name, value);
    Assert.isTrue(
        labels.size() <= Labels.MAX_COUNT,
        "A job can have at most " + Labels.MAX_COUNT + " labels.");
    return this;
  }

  @Override
  public JobBuilder idempotencyKey(String key) {
    Assert.isTrue(Concurrency.isKey(key), "An idempotency key must have 1 to 255 characters.");
    idempotencyKey = key;
    return this;
  }

  @Override
  public JobId submit() {
    return client.submit(intercepted());
  }

  @Override
  public void schedule(String name, String cron, ZoneId zone) {
    schedule(name, new Cron(cron, zone));
  }

  @Override
  public void schedule(String name, Duration every) {
    schedule(name, new Interval(every));
  }

  private void schedule(String name, Recurrence recurrence) {
    Assert.isTrue(
        Schedule.isName(name), "A schedule's name must consist of " + Schedule.NAME_RULE + ".");
    Assert.isTrue(
        !request().isBatch() && idempotencyKey == null,
        "A schedule cannot have a batch or an idempotency key.");
    client.schedule(name, recurrence, intercepted(), Schedule.Origin.CLIENT);
  }

  private static List<io.grapevine.job.JobId> ids(JobId... jobs) {
    return Arrays.stream(jobs).map(ClientViews::internal).toList();
  }

  private static Requirement requirement(String attribute, Comparison is, String value) {
    return new Requirement(
        attribute, io.grapevine.job.selection.Comparison.valueOf(is.name()), value);
  }

  private static PeerId peer(String id) {
    return PeerId.ofText(id)
        .orElseThrow(() -> new IllegalArgumentException(id + " is not a peer id."));
  }
}
