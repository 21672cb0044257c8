package io.grapevine.coordination.store;

import io.grapevine.coordination.JobLogs;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobStore;
import io.grapevine.coordination.JobTrees;
import io.grapevine.coordination.Queues;
import io.grapevine.coordination.SharedStore;
import io.grapevine.coordination.StoredQueue;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.machine.DiskRoom;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A store that has live jobs in memory and all others in another store. A live job ends with its
 * client, so it need not survive the process, and does not wait for a disk. Its payload and its
 * output are stored nowhere. When there are too many live jobs or bytes, the job that finished
 * first is removed.
 */
public final class LiveJobStore implements JobStore {
  static final int MAX_LIVE_JOBS = 1_000;
  static final int MAX_LIVE_BYTES = 16 << 20;

  private final JobStore durable;
  private final NavigableMap<JobId, JobInMemory> live = new ConcurrentSkipListMap<>();

  // Guarded by this.
  private final Queue<JobInMemory> finished = new ArrayDeque<>();
  private long finishedBytes;

  /**
   * @param durable the store for all other jobs, which is closed together with this one
   */
  public LiveJobStore(JobStore durable) {
    this.durable = durable;
  }

  private Optional<JobInMemory> live(JobId id) {
    return Optional.ofNullable(live.get(id));
  }

  @Override
  public Content keep(Content payload) {
    return durable.keep(payload);
  }

  @Override
  public CompletableFuture<Submission> admit(
      JobEvent.Submitted event, @Nullable Key key, JobEvent.@Nullable Awarded award) {
    if (!event.spec().isLive()) {
      return durable.admit(event, key, award);
    }
    JobInMemory job = new JobInMemory(event);
    if (award != null) {
      job.append(award, null);
    }
    live.put(event.job(), job);
    return CompletableFuture.completedFuture(new Submission.Accepted(Job.submitted(event)));
  }

  @Override
  public CompletableFuture<Submission> enqueue(JobEvent.Submitted event, @Nullable Key key) {
    return durable.enqueue(event, key);
  }

  @Override
  public CompletableFuture<List<JobId>> enqueueAll(
      List<JobEvent.Submitted> events, List<Key> keys) {
    return durable.enqueueAll(events, keys);
  }

  @Override
  public void claim(SchedulerEffect.Claim claim) {
    durable.claim(claim);
  }

  @Override
  public CompletableFuture<Void> giveBack(JobId job, Duration pause) {
    return durable.giveBack(job, pause);
  }

  @Override
  public boolean isClaimed(JobId job) {
    return live.containsKey(job) || durable.isClaimed(job);
  }

  @Override
  public List<CancelRequested> cancellations() {
    return durable.cancellations();
  }

  @Override
  public Optional<Submission> recall(Key key, Function<JobId, JobSpec> request) {
    return durable.recall(key, request);
  }

  @Override
  public Optional<JobId> jobOf(Key key) {
    return durable.jobOf(key);
  }

  @Override
  public CompletableFuture<Void> appendAll(List<JobEvent> events, @Nullable Content result) {
    JobInMemory job = live.get(events.getFirst().job());
    if (job == null) {
      return durable.appendAll(events, result);
    }
    events.forEach(event -> job.append(event, event instanceof JobEvent.Concluded ? result : null));
    if (events.getLast() instanceof JobEvent.Concluded) {
      keepFinished(job);
    }
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Retains a finished job and evicts older ones. The new job is kept whatever its size, because
   * its client has yet to read it.
   */
  private synchronized void keepFinished(JobInMemory job) {
    finishedBytes += job.bytes();
    while (!finished.isEmpty()
        && (finished.size() >= MAX_LIVE_JOBS || finishedBytes > MAX_LIVE_BYTES)) {
      JobInMemory oldest = finished.remove();
      finishedBytes -= oldest.bytes();
      live.remove(oldest.job().id());
    }
    finished.add(job);
  }

  @Override
  public Optional<Job> find(JobId id) {
    return live(id).map(JobInMemory::job).or(() -> durable.find(id));
  }

  @Override
  public List<JobEvent> history(JobId id) {
    return live(id).map(JobInMemory::history).orElseGet(() -> durable.history(id));
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return live(id).map(kept -> kept.job().spec().payload()).or(() -> durable.payload(id));
  }

  @Override
  public Optional<Content> result(JobId id) {
    return live(id).map(JobInMemory::result).orElseGet(() -> durable.result(id));
  }

  @Override
  public StoredQueue queue() {
    return durable.queue();
  }

  @Override
  public Optional<JobId> retriedBy(JobId id) {
    return durable.retriedBy(id);
  }

  @Override
  public JobLogs logs() {
    return durable.logs();
  }

  @Override
  public void requestCancellations(List<CancelRequested> requests) {
    durable.requestCancellations(requests);
  }

  @Override
  public void makeDue(JobId id) {
    durable.makeDue(id);
  }

  @Override
  public Set<JobId> delete(List<JobId> ids) {
    return durable.delete(ids);
  }

  @Override
  public Optional<Submission> startLive(WorkType type) {
    return durable.startLive(type);
  }

  @Override
  public SharedStore shared() {
    return durable.shared();
  }

  @Override
  public List<JobId> open() {
    return durable.open();
  }

  @Override
  public Collection<Job> findAll(List<JobId> ids) {
    return durable.findAll(ids);
  }

  /** Live jobs are left out, so their waiters look at each poll, which needs no query. */
  @Override
  public Set<JobId> unfinishedAmong(List<JobId> ids) {
    return durable.unfinishedAmong(ids);
  }

  @Override
  public Queues.Defaults defaultsOf(WorkType type) {
    return durable.defaultsOf(type);
  }

  @Override
  public JobTrees trees() {
    return durable.trees();
  }

  @Override
  public DiskRoom room() {
    return durable.room();
  }

  @Override
  public boolean isBehind() {
    return durable.isBehind();
  }

  @Override
  public long bytesStoredBy(String client) {
    return durable.bytesStoredBy(client);
  }

  @Override
  public Optional<CallbackStatus> callbackStatus(Job job) {
    return durable.callbackStatus(job);
  }

  @Override
  public JobPage list(JobQuery query) {
    JobPage stored = durable.list(query);
    if (query.scope() instanceof JobQuery.Scope.OldestFirst) {
      return stored;
    }
    JobId before = query.before();
    // The stored page is complete down to this job.
    JobId end = stored.next();
    Stream<Job> inMemory =
        (before == null ? live : live.headMap(before))
            .values().stream()
                .map(JobInMemory::job)
                .filter(job -> query.matches(job) && (end == null || job.id().compareTo(end) >= 0));
    List<Job> all =
        Stream.concat(inMemory, stored.jobs().stream())
            .sorted(Comparator.comparing(Job::id).reversed())
            .toList();
    return all.size() <= query.limit()
        ? new JobPage(all, end)
        : new JobPage(all.subList(0, query.limit()), all.get(query.limit() - 1).id());
  }

  @Override
  public List<List<JobEvent>> unfinished(Predicate<JobId> wanted) {
    Stream<List<JobEvent>> inMemory =
        live.values().stream()
            .filter(kept -> !kept.job().status().isFinal() && wanted.test(kept.job().id()))
            .map(JobInMemory::history);
    return Stream.concat(inMemory, durable.unfinished(wanted).stream()).toList();
  }

  @Override
  public void own(Ownership ownership) {
    durable.own(ownership);
  }

  @Override
  public Health health() {
    return durable.health();
  }

  @Override
  public boolean isDurable() {
    return durable.isDurable();
  }

  @Override
  public void close() {
    durable.close();
  }
}
