package io.grapevine.coordination.store;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.LanesSeen;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.testing.StubJobStore;
import io.grapevine.testing.StubStoredQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A store for unit tests: it answers at once, and keeps every job. Waiting jobs expire by the real
 * time. A job that is scheduled stays so, and one that is given back returns to its lane without a
 * pause.
 */
public final class InMemoryJobStore implements StubJobStore {
  /** What the store reports of its disk. */
  public volatile DiskSpace room = DiskSpace.UNKNOWN;

  private final NavigableMap<JobId, JobInMemory> files = new TreeMap<>();
  private final Map<String, KeyUse> keys = new HashMap<>();

  /** The jobs that no requester has claimed, with their lanes. */
  private final NavigableMap<JobId, Long> waiting = new TreeMap<>();

  /** When the timeout of each job ends, by {@link System#nanoTime}. */
  private final Map<JobId, Long> deadlines = new HashMap<>();

  private final Map<JobId, SchedulerEvent.CancelRequested> cancellations = new HashMap<>();

  private @Nullable Ownership ownership;

  @Override
  public DiskSpace diskSpace() {
    return room;
  }

  @Override
  public void makeDue(JobId id) {
    throw new UnsupportedOperationException("only the SQL store keeps due times");
  }

  @Override
  public Set<JobId> delete(List<JobId> ids) {
    throw new UnsupportedOperationException("only the SQL store deletes jobs");
  }

  @Override
  public synchronized CompletableFuture<SchedulerEvent.Claimed> add(NewJob job, Claim claim) {
    return insert(job)
        .thenApply(
            id -> {
              claim.historyOf(job.entry()).stream().skip(1).forEach(it -> append(it, null).join());
              var stored = new SchedulerEvent.Recovered(history(id));
              return new SchedulerEvent.Claimed(
                  claim.lane(), List.of(stored), SchedulerEvent.Claimed.Rest.NONE);
            });
  }

  @Override
  public synchronized CompletableFuture<List<JobId>> add(List<NewJob> jobs) {
    CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
    for (NewJob job : jobs) {
      all = all.thenCompose(_ -> insert(job)).thenAccept(this::addToLane);
    }
    return all.thenApply(_ -> jobs.stream().map(it -> it.spec().id()).toList());
  }

  private CompletableFuture<JobId> insert(NewJob job) {
    JobId id = job.spec().id();
    JobRequest.Key key = job.key();
    if (key != null && recall(key, job.spec()::withId).isPresent()) {
      return CompletableFuture.failedFuture(new KeyTakenException());
    }
    if (files.putIfAbsent(id, new JobInMemory(job.entry())) != null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("job " + id + " is in the store already"));
    }
    deadlines.put(id, System.nanoTime() + job.spec().timeout().toNanos());
    if (key != null) {
      keys.put(key.value(), new KeyUse(key, id));
    }
    return CompletableFuture.completedFuture(id);
  }

  private void addToLane(JobId id) {
    waiting.put(id, Lanes.of(job(id).spec()));
    endWhenDue(id);
  }

  /** Hands a waiting job to the requester as soon as it has expired or is cancelled. */
  private synchronized void endWhenDue(JobId id) {
    Ownership owner = ownership;
    if (owner == null || !waiting.containsKey(id)) {
      return;
    }
    if (cancellations.containsKey(id)) {
      owner.report(take(id));
    } else if (job(id).status() != JobStatus.SCHEDULED && owner.mayClaim()) {
      if (timeLeft(id).isPositive()) {
        CompletableFuture.delayedExecutor(timeLeft(id).toNanos(), TimeUnit.NANOSECONDS)
            .execute(() -> endWhenDue(id));
      } else {
        owner.report(take(id));
      }
    }
  }

  @Override
  public synchronized void claim(Claim claim) {
    List<JobSpec> oversized =
        due(claim.lane()).stream()
            .filter(job -> job.payload().size() > claim.maxPayloadSize())
            .toList();
    oversized.forEach(job -> waiting.put(job.id(), Lanes.oversized(claim.lane())));
    List<SchedulerEvent.Recovered> claimed = new ArrayList<>();
    boolean awards = true;
    for (JobSpec job : due(claim.lane()).stream().limit(claim.grants().size()).toList()) {
      SchedulerEvent.Recovered taken = take(job.id());
      List<JobEvent> entries = awards ? claim.award(claimed.size(), taken) : List.of();
      awards = !entries.isEmpty();
      entries.forEach(entry -> append(entry, null).join());
      claimed.add(
          new SchedulerEvent.Recovered(history(job.id()), taken.cancellation(), taken.timeLeft()));
    }
    var rest =
        due(claim.lane()).isEmpty()
            ? SchedulerEvent.Claimed.Rest.NONE
            : SchedulerEvent.Claimed.Rest.MORE;
    requireNonNull(ownership).report(new SchedulerEvent.Claimed(claim.lane(), claimed, rest));
    if (!oversized.isEmpty()) {
      showLanes();
    }
  }

  private List<JobSpec> due(long lane) {
    return waiting.entrySet().stream()
        .filter(entry -> entry.getValue() == lane)
        .map(entry -> job(entry.getKey()))
        .filter(job -> job.status() != JobStatus.SCHEDULED)
        .map(Job::spec)
        .toList();
  }

  private SchedulerEvent.Recovered take(JobId id) {
    waiting.remove(id);
    return new SchedulerEvent.Recovered(history(id), cancellations.get(id), timeLeft(id));
  }

  private Duration timeLeft(JobId id) {
    return Duration.ofNanos(requireNonNull(deadlines.get(id)) - System.nanoTime());
  }

  private Job job(JobId id) {
    return find(id).orElseThrow();
  }

  @Override
  public synchronized CompletableFuture<Void> giveBack(JobId job, Duration pause) {
    addToLane(job);
    if (pause.isPositive()) {
      showLanes();
    }
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public synchronized boolean isClaimed(JobId id) {
    return !waiting.containsKey(id) && find(id).filter(job -> !job.status().isFinal()).isPresent();
  }

  @Override
  public synchronized void requestCancellations(List<SchedulerEvent.CancelRequested> requests) {
    for (SchedulerEvent.CancelRequested request : requests) {
      cancellations.putIfAbsent(request.job(), request);
      if (isClaimed(request.job())) {
        requireNonNull(ownership).report(request);
      }
      endWhenDue(request.job());
    }
  }

  @Override
  public synchronized Optional<Submission> recall(
      JobRequest.Key key, Function<JobId, JobSpec> request) {
    KeyUse use = keys.get(key.value());
    JobInMemory file = use == null ? null : files.get(use.job());
    if (use == null || file == null) {
      return Optional.empty();
    }
    return Optional.of(
        use.key().equals(key)
            ? new Submission.Repeated(file.job())
            : new Submission.KeyConflict(use.job()));
  }

  @Override
  public synchronized CompletableFuture<Void> appendAll(
      List<JobEvent> events, @Nullable Content result) {
    JobEvent event = events.getFirst();
    JobInMemory file = files.get(event.job());
    if (file == null) {
      return CompletableFuture.failedFuture(
          new StoreAccessException("job " + event.job() + " is not in the store"));
    }

    events.forEach(each -> file.append(each, result));

    return CompletableFuture.completedFuture(null);
  }

  @Override
  public Optional<Job> find(JobId id) {
    return read(id, JobInMemory::job);
  }

  @Override
  public List<JobEvent> history(JobId id) {
    return read(id, JobInMemory::history).orElse(List.of());
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return find(id).map(job -> job.spec().payload());
  }

  @Override
  public Optional<Content> result(JobId id) {
    return read(id, JobInMemory::result).flatMap(result -> result);
  }

  @Override
  public synchronized JobPage list(JobQuery query) {
    JobId before = query.before();
    NavigableMap<JobId, JobInMemory> older = before == null ? files : files.headMap(before, false);
    List<Job> page = new ArrayList<>();
    for (JobInMemory file : older.descendingMap().values()) {
      if (!query.matches(file.job())) {
        continue;
      }
      if (page.size() == query.limit()) {
        return new JobPage(page, page.getLast().id());
      }
      page.add(file.job());
    }
    return new JobPage(page, null);
  }

  @Override
  public synchronized List<List<JobEvent>> unfinished(Predicate<JobId> wanted) {
    return files.values().stream()
        .filter(file -> isClaimed(file.job().id()))
        .filter(file -> wanted.test(file.job().id()))
        .map(JobInMemory::history)
        .toList();
  }

  @Override
  public synchronized void own(Ownership owner) {
    ownership = owner;
    List.copyOf(waiting.keySet()).forEach(this::endWhenDue);
    showLanes();
  }

  /** Reports the lanes to the requester, as a real store does once a second. */
  public synchronized void showLanes() {
    List<LanesSeen.Count> counts = new ArrayList<>();
    for (long lane : waiting.values().stream().distinct().toList()) {
      List<JobSpec> jobs = due(lane);
      if (!jobs.isEmpty()) {
        counts.add(new LanesSeen.Count(lane, jobs.getFirst(), jobs.size()));
      }
    }
    if (ownership != null && !counts.isEmpty()) {
      ownership.report(new LanesSeen(counts));
    }
  }

  @Override
  public StoredQueue queue() {
    return new StubStoredQueue() {
      @Override
      public Optional<Wait> waitOf(JobId id) {
        return laneOf(id)
            .filter(_ -> job(id).status() != JobStatus.SCHEDULED)
            .map(lane -> new Wait(Reason.WORKER, lane, job(id).submittedAt(), List.of()));
      }
    };
  }

  private synchronized Optional<Long> laneOf(JobId id) {
    return Optional.ofNullable(waiting.get(id));
  }

  @Override
  public Health health() {
    return Health.FINE;
  }

  @Override
  public boolean isDurable() {
    return false;
  }

  @Override
  public void close() {}

  private synchronized <T> Optional<T> read(JobId id, Function<JobInMemory, T> part) {
    JobInMemory file = files.get(id);
    return file == null ? Optional.empty() : Optional.of(part.apply(file));
  }

  private record KeyUse(JobRequest.Key key, JobId job) {}
}
