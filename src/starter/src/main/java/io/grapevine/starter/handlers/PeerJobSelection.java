package io.grapevine.starter.handlers;

import io.grapevine.client.JobId;
import io.grapevine.client.JobInfo;
import io.grapevine.client.JobRejectedException;
import io.grapevine.client.JobSelection;
import io.grapevine.client.JobStatus;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobQuery.Scope;
import io.grapevine.coordination.store.JobQueryBuilder;
import io.grapevine.job.Job;
import io.grapevine.job.WorkType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/** Collects job filters for the {@link PeerJobClient}. */
final class PeerJobSelection implements JobSelection {
  private static final int PAGE = 200;

  private final PeerJobClient client;
  private final String submitter;
  private final Set<JobStatus> statuses = EnumSet.noneOf(JobStatus.class);
  private final Map<String, String> labels = new HashMap<>();
  private @Nullable WorkType type;
  private @Nullable String key;

  PeerJobSelection(PeerJobClient client, String submitter) {
    this.client = client;
    this.submitter = submitter;
  }

  @Override
  public JobSelection type(String type) {
    this.type = new WorkType(type);
    return this;
  }

  @Override
  public JobSelection status(JobStatus... statuses) {
    Collections.addAll(this.statuses, statuses);
    return this;
  }

  @Override
  public JobSelection label(String name, String value) {
    labels.put(name, value);
    return this;
  }

  @Override
  public JobSelection concurrencyKey(String key) {
    this.key = key;
    return this;
  }

  @Override
  public Stream<JobInfo> stream() {
    return jobs(_ -> true).map(client::view);
  }

  @Override
  public List<JobId> retry() {
    Stream<Job> dead =
        jobs(
            it -> it.isFinal() && it != JobStatus.SUCCEEDED,
            (query, cursor) -> query.scope(new Scope.Retriable(cursor, !statuses.isEmpty())));
    List<JobId> retries = new ArrayList<>();
    for (JobId id : dead.map(job -> ClientViews.id(job.id())).toList()) {
      try {
        retries.add(client.retry(id));
      } catch (JobRejectedException rejected) {
        if (rejected.retryAfter().isPresent()) {
          throw rejected;
        }
      }
    }
    return retries;
  }

  @Override
  public long cancel() {
    Assert.state(
        client.transaction().isEmpty(),
        "A selection cannot be cancelled in a transaction, because a rollback would not undo that."
            + " Call cancel(id) for each of its jobs, or cancel it after the commit.");
    return changeAll(it -> !it.isFinal(), client::cancelAll);
  }

  @Override
  public long release() {
    return changeAll(JobStatus::isFinal, client::releaseSelected);
  }

  @Override
  public long delete() {
    return changeAll(JobStatus::isFinal, client::deleteSelected);
  }

  private long changeAll(Predicate<JobStatus> filter, ToLongFunction<List<Job>> change) {
    Assert.state(
        type != null || key != null || !labels.isEmpty() || !statuses.isEmpty(),
        "This would change all jobs. Add a condition to the selection.");
    return jobs(filter).gather(Gatherers.windowFixed(PAGE)).mapToLong(change).sum();
  }

  private Stream<Job> jobs(Predicate<JobStatus> filter) {
    return jobs(filter, JobQueryBuilder::before);
  }

  /**
   * @param paging makes a query continue after the previous page's cursor, which is null at first
   */
  private Stream<Job> jobs(
      Predicate<JobStatus> filter,
      BiFunction<JobQueryBuilder, io.grapevine.job.@Nullable JobId, JobQueryBuilder> paging) {
    var wanted = EnumSet.allOf(io.grapevine.job.JobStatus.class);
    Predicate<JobStatus> isWanted = filter.and(it -> statuses.isEmpty() || statuses.contains(it));
    wanted.removeIf(it -> !isWanted.test(ClientViews.status(it)));
    UnaryOperator<JobPage> next =
        last ->
            client.list(
                paging
                    .apply(JobQuery.builder(PAGE), last.next())
                    .statuses(wanted)
                    .type(type)
                    .labels(labels)
                    .submitter(submitter)
                    .concurrencyKey(key)
                    .build());
    Optional<JobPage> first =
        Optional.of(new JobPage(List.of(), null)).filter(_ -> !wanted.isEmpty()).map(next);
    return Stream.iterate(
            first, Optional::isPresent, page -> page.filter(it -> it.next() != null).map(next))
        .flatMap(page -> page.orElseThrow().jobs().stream());
  }
}
