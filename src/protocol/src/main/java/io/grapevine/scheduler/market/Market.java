package io.grapevine.scheduler.market;

import io.grapevine.job.Job;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Quarantine;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.queue.FairQueue;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * What this requester knows of the supply for each {@link Kind} of job: the workers with their
 * slots, and the rules of the queues.
 */
public final class Market {
  /**
   * The number of registries above which idle ones are evicted. Clients can create any number of
   * kinds.
   */
  public static final int MAX_KINDS = 1_000;

  /** The maximum number of registries that are examined for eviction when a new one is added. */
  private static final int MAX_EVICTION_CHECKS = 16;

  /** The maximum number of (worker, work type) pairs whose reliability is tracked. */
  private static final int MAX_RELIABILITIES = 10_000;

  private final SequencedMap<Kind, WorkerRegistry> registries = new LinkedHashMap<>();

  private final Map<WorkerOfType, Reliability> reliabilities = new BoundedMap<>(MAX_RELIABILITIES);

  private final ToIntFunction<WorkType> capable;

  private final StartBudgets startBudgets = new StartBudgets();
  private final FairQueue fairQueue;
  private final Effects effects;

  private record WorkerOfType(PeerId worker, WorkType type) {}

  /**
   * @param capable the number of peers that announce a work type; 0 if none is known
   */
  public Market(ToIntFunction<WorkType> capable, FairQueue fairQueue, Effects effects) {
    this.capable = capable;
    this.fairQueue = fairQueue;
    this.effects = effects;
  }

  public StartBudgets startBudgets() {
    return startBudgets;
  }

  public boolean isAllowed(WaitingJob job) {
    return startBudgets.of(job.spec()).allowsStart();
  }

  /** Returns the worker registry for a kind of job, creating it if necessary. */
  public WorkerRegistry registry(Kind kind) {
    for (int checks = 0;
        registries.size() >= MAX_KINDS
            && !registries.containsKey(kind)
            && checks < MAX_EVICTION_CHECKS;
        checks++) {
      Map.Entry<Kind, WorkerRegistry> oldest = registries.pollFirstEntry();
      if (fairQueue.size(oldest.getKey()) > 0 || oldest.getValue().isInUse(effects.now())) {
        registries.putLast(oldest.getKey(), oldest.getValue());
      }
    }
    return registries.computeIfAbsent(
        kind, _ -> new WorkerRegistry(worker -> reliability(worker, kind.type())));
  }

  private Reliability reliability(PeerId worker, WorkType type) {
    return reliabilities.computeIfAbsent(new WorkerOfType(worker, type), _ -> new Reliability());
  }

  public boolean mayGetBids(Kind kind, Instant now) {
    int announced = capable.applyAsInt(kind.type());
    WorkerRegistry registry = registry(kind);
    return (announced > 0 || !registry.workers().isEmpty())
        && !registry.offers().haveGoneUnanswered(announced, now);
  }

  /** The number of jobs of a kind that the workers could take now. */
  public int free(Kind kind, Instant now) {
    return registry(kind).workers().stream()
        .mapToInt(worker -> worker.free(now) + worker.holds())
        .sum();
  }

  /** Returns the number of waiting jobs that have the same kind as the given job. */
  public int waiting(JobSpec job) {
    return fairQueue.size(Kind.of(job));
  }

  /** Returns the workers that were in quarantine when they were last available. */
  public Set<Quarantine> quarantines() {
    Set<Quarantine> found = new LinkedHashSet<>();
    registries.forEach(
        (kind, registry) ->
            registry
                .quarantine()
                .quarantined()
                .forEach(it -> found.add(it.reliability().describe(it.id(), kind.type()))));
    return found;
  }

  /**
   * Whether peers announce the job's work type, but no offer for its kind has been published
   * recently.
   */
  public boolean hasUnaskedWorkers(JobSpec job, Instant now) {
    Kind kind = Kind.of(job);
    return capable.applyAsInt(job.type()) > 0
        && mayGetBids(kind, now)
        && !registry(kind).offers().isRecent(now);
  }

  public int announced(WorkType type) {
    return capable.applyAsInt(type);
  }

  /** Forgets the slots of a peer whose last connection has closed. */
  public void disconnected(PeerId peer) {
    registries.values().forEach(registry -> registry.disconnected(peer, effects.now()));
  }

  /**
   * Returns the reasons why workers cannot run a job. A worker that has bid also counts as refusing
   * if it does not accept the job's payload size.
   */
  public List<Refusal> refusals(JobSpec job, Instant now) {
    return Stream.concat(
            registry(Kind.of(job))
                .present(job, now)
                .filter(one -> !one.accepts(job))
                .map(one -> refusal(job, one)),
            registry(Kind.of(job)).offers().refusals().stream()
                .filter(one -> job.options().accepts(one.worker())))
        .limit(Job.MAX_BIDS)
        .toList();
  }

  private static Refusal refusal(JobSpec job, KnownWorker worker) {
    String detail =
        "the payload has %s bytes, but the worker's free disk space or grapevine.worker.max-payload-size allows %s"
            .formatted(job.payload().size(), worker.maxPayloadSize());
    return new Refusal(0, worker.id(), RefusalReason.UNSUITABLE, detail);
  }

  /**
   * Returns the rate limits reported by the job's workers; empty unless all of them are rate
   * limited.
   */
  public List<Refusal> limits(JobSpec job, Instant now) {
    Throttle throttle = registry(Kind.of(job)).throttle();
    List<KnownWorker> able =
        registry(Kind.of(job)).present(job, now).filter(one -> one.accepts(job)).toList();
    List<Refusal> limits =
        able.stream().flatMap(one -> throttle.reason(one.id(), now).stream()).toList();
    return limits.size() == able.size() ? limits : List.of();
  }
}
