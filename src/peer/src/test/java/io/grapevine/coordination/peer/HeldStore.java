package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.StubJobStore;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** Keeps entries of the chosen kinds back until the test lets them through or has them fail. */
final class HeldStore implements StubJobStore {
  private final InMemoryJobStore kept = new InMemoryJobStore();
  private final List<Held> held = new ArrayList<>();
  private final Set<JobId> damaged = ConcurrentHashMap.newKeySet();
  private Predicate<Class<?>> holding = _ -> false;
  private @Nullable Ownership ownership;
  private Health health = Health.FINE;

  private final List<CompletableFuture<Void>> waiting = new ArrayList<>();
  private Admissions admissions = Admissions.KEEP;

  /** What becomes of new jobs. */
  enum Admissions {
    KEEP,
    FAIL,
    FAIL_THOUGH_KEPT,
    /** They and all entries wait until something else is to become of them. */
    WAIT
  }

  private record Held(
      List<JobEvent> events, @Nullable Content result, CompletableFuture<Void> written) {}

  /** From now on, entries of this kind wait, and with them all later ones of any job. */
  synchronized HeldStore holding(Class<? extends JobEvent> kind) {
    holding = kind::isAssignableFrom;
    return this;
  }

  /** What a restarted requester finds. */
  synchronized HeldStore finding(List<JobEvent> history) {
    Intakes.admit(this, (JobEvent.Submitted) history.getFirst(), null, null).join();
    for (JobEvent event : history.subList(1, history.size())) {
      var _ = kept.append(event, null);
    }
    return this;
  }

  void awaitHeld(Class<? extends JobEvent> kind) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(5))
        .pollInterval(Duration.ofMillis(2))
        .until(() -> heldKinds().contains(kind));
  }

  /** Lets everything through, also what comes later. */
  synchronized void release() {
    for (Held one : takeAll()) {
      var _ = kept.appendAll(one.events(), one.result());
      one.written().complete(null);
    }
  }

  /** Loses what is held; what comes later is kept. */
  void fail() {
    for (Held one : takeAll()) {
      one.written().completeExceptionally(new StoreAccessException("the disk is full"));
    }
  }

  synchronized void admitting(Admissions next) {
    admissions = next;
    List<CompletableFuture<Void>> due = List.copyOf(waiting);
    waiting.clear();
    due.forEach(turn -> turn.complete(null));
  }

  synchronized void feel(Health next) {
    health = next;
  }

  /** From now on, the job is not listed as unfinished, and reading its history fails. */
  void damage(JobId job) {
    damaged.add(job);
  }

  void showLanes() {
    kept.showLanes();
  }

  synchronized boolean hasWaitingAdmissions() {
    return !waiting.isEmpty();
  }

  Ownership ownership() {
    return Awaitility.await().atMost(Duration.ofSeconds(5)).until(this::owner, o -> o != null);
  }

  private synchronized @Nullable Ownership owner() {
    return ownership;
  }

  synchronized List<Class<?>> heldKinds() {
    return held.stream()
        .flatMap(one -> one.events().stream())
        .<Class<?>>map(JobEvent::getClass)
        .toList();
  }

  private synchronized List<Held> takeAll() {
    holding = _ -> false;
    List<Held> all = List.copyOf(held);
    held.clear();
    return all;
  }

  @Override
  public void makeDue(JobId id) {
    kept.makeDue(id);
  }

  @Override
  public Set<JobId> delete(List<JobId> ids) {
    return kept.delete(ids);
  }

  @Override
  public synchronized CompletableFuture<Void> appendAll(
      List<JobEvent> events, @Nullable Content result) {
    if (admissions == Admissions.WAIT) {
      return nextAdmissions().thenCompose(_ -> appendAll(events, result));
    }
    if (held.isEmpty() && events.stream().map(JobEvent::getClass).noneMatch(holding)) {
      return kept.appendAll(events, result);
    }
    Held one = new Held(events, result, new CompletableFuture<>());
    held.add(one);
    return one.written();
  }

  private CompletableFuture<Void> nextAdmissions() {
    CompletableFuture<Void> turn = new CompletableFuture<>();
    waiting.add(turn);
    return turn;
  }

  @Override
  public synchronized CompletableFuture<SchedulerEvent.Claimed> add(NewJob job, Claim claim) {
    return store(() -> kept.add(job, unlessHeld(claim)));
  }

  @Override
  public CompletableFuture<List<JobId>> add(List<NewJob> jobs) {
    return store(() -> kept.add(jobs));
  }

  private synchronized <T> CompletableFuture<T> store(Supplier<CompletableFuture<T>> write) {
    if (admissions == Admissions.WAIT) {
      return nextAdmissions().thenCompose(_ -> store(write));
    }
    if (admissions == Admissions.FAIL) {
      return CompletableFuture.failedFuture(new StoreAccessException("the disk is full"));
    }
    CompletableFuture<T> admission = write.get();
    return admissions == Admissions.FAIL_THOUGH_KEPT
        ? CompletableFuture.failedFuture(new StoreAccessException("the database fell silent"))
        : admission;
  }

  @Override
  public synchronized void claim(Claim claim) {
    kept.claim(unlessHeld(claim));
  }

  /** While awards are held, a claim leaves them to the scheduler, as it does for a retry. */
  private Claim unlessHeld(Claim claim) {
    boolean awards = claim.awards() && !holding.test(JobEvent.Awarded.class);
    return new Claim(
        claim.lane(),
        claim.requester(),
        claim.sample(),
        claim.grants(),
        awards,
        claim.maxPayloadSize());
  }

  @Override
  public CompletableFuture<Void> giveBack(JobId job, Duration pause) {
    return kept.giveBack(job, pause);
  }

  @Override
  public boolean isClaimed(JobId job) {
    return kept.isClaimed(job);
  }

  @Override
  public void requestCancellations(List<CancelRequested> requests) {
    kept.requestCancellations(requests);
  }

  @Override
  public Optional<Submission> recall(JobRequest.Key key, Function<JobId, JobSpec> request) {
    return kept.recall(key, request);
  }

  @Override
  public Optional<Job> find(JobId id) {
    return kept.find(id);
  }

  @Override
  public List<JobEvent> history(JobId id) {
    if (damaged.contains(id)) {
      throw new UncheckedIOException(new DamagedDataException("a bit has flipped"));
    }
    return kept.history(id);
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return kept.payload(id);
  }

  @Override
  public Optional<Content> result(JobId id) {
    return kept.result(id);
  }

  @Override
  public JobPage list(JobQuery query) {
    return kept.list(query);
  }

  @Override
  public synchronized List<List<JobEvent>> unfinished(Predicate<JobId> wanted) {
    return kept.unfinished(wanted.and(job -> !damaged.contains(job)));
  }

  @Override
  public synchronized void own(Ownership owner) {
    ownership = owner;
    kept.own(owner);
  }

  @Override
  public synchronized Health health() {
    return health;
  }

  @Override
  public void close() {}
}
