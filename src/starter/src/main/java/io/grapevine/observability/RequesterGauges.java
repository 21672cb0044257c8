package io.grapevine.observability;

import static io.grapevine.observability.GrapevineMeter.JOBS_DEAD;
import static io.grapevine.observability.GrapevineMeter.JOBS_RUNNING;
import static io.grapevine.observability.GrapevineMeter.JOBS_WAITING;
import static io.grapevine.observability.GrapevineMeter.JOBS_WAITING_OLDEST_SECONDS;
import static io.grapevine.observability.GrapevineMeter.MACHINES;
import static io.grapevine.observability.GrapevineMeter.MACHINE_RUNNING;
import static io.grapevine.observability.GrapevineMeter.MACHINE_SLOTS;
import static io.grapevine.observability.GrapevineMeter.MACHINE_VERSIONS;
import static io.grapevine.observability.GrapevineMeter.QUEUE_PAUSED;
import static io.grapevine.observability.GrapevineMeter.WORKERS;
import static io.grapevine.observability.GrapevineMeter.tag;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.work.RunningCode;
import io.micrometer.core.instrument.Gauge;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The gauges of queues and machines, from the same rows that the API lists. A requester has them
 * because its workers may be where Prometheus cannot reach them. The rows are read in the
 * background, so a scrape never waits for the store.
 */
public final class RequesterGauges implements PeriodicTask.Pass {
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(2);

  private static final int MAX_VERSIONS = 1_000;

  private final JobMeters meters;
  private final CoordinationService service;
  private final Supplier<Map<WorkType, Queues.State>> queues;
  private final NetworkMembers members;
  private final Table ofMachines = new Table();
  private final Table ofVersions = new Table();
  private final Table ofQueues = new Table();

  private enum State {
    READY,
    PAUSED,
    BLOCKED,
    FAILING
  }

  public RequesterGauges(
      JobMeters meters,
      CoordinationService service,
      Supplier<Map<WorkType, Queues.State>> queues,
      NetworkMembers members) {
    this.meters = meters;
    this.service = service;
    this.queues = queues;
    this.members = members;
  }

  /** The machines come first, so that they stay current while the store is unavailable. */
  @Override
  public Duration run() {
    members.pools().stream()
        .flatMap(pool -> members.rightsOf(pool).stream())
        .forEach(rights -> rights.types().forEach(meters::reserve));
    readMachines();

    long begin = System.nanoTime();
    Map<WorkType, Queues.State> all = queues.get();
    Duration pause = PeriodicTask.pauseAfter(System.nanoTime() - begin, MIN_INTERVAL);
    // A paused type among the others would silence their alerts.
    all.forEach(
        (type, it) ->
            addQueue(it.isPaused() ? meters.knownTypeTag(type) : meters.typeTag(type), it));
    meters.typeTags().forEach(type -> addQueue(type, Queues.State.EMPTY));
    ofQueues.publish();
    return pause;
  }

  private void addQueue(String type, Queues.State queue) {
    String[] tags = {type, meters.store};
    long age = requireNonNullElse(queue.longestWait(), Duration.ZERO).toSeconds();
    ofQueues.add(JOBS_WAITING, queue.waiting(), tags);
    ofQueues.add(JOBS_RUNNING, queue.running(), tags);
    ofQueues.add(JOBS_DEAD, queue.dead(), tags);
    ofQueues.add(QUEUE_PAUSED, queue.isPaused() ? 1 : 0, tags);
    ofQueues.next.merge(new Series(JOBS_WAITING_OLDEST_SECONDS, List.of(tags)), age, Math::max);
  }

  private void readMachines() {
    Set<PeerId> failing =
        service.quarantines().stream().map(Quarantine::worker).collect(Collectors.toSet());
    for (KnownPeer peer : service.workers()) {
      Announcement said = peer.announcement();
      Load load = said.load();
      if (load != null) {
        String machine = meters.machineTag(said.peer(), nameOf(said));
        State state = failing.contains(said.peer()) ? State.FAILING : stateOf(said);
        for (State each : State.values()) {
          ofMachines.add(MACHINES, each == state ? 1 : 0, machine, tag(each));
        }
        ofMachines.add(MACHINE_SLOTS, load.slots(), machine);
        ofMachines.add(MACHINE_RUNNING, load.running(), machine);
        said.workTypes().stream()
            .map(meters::knownTypeTag)
            .distinct()
            .forEach(type -> ofMachines.add(WORKERS, 1, type));
        if (ofVersions.next.size() < MAX_VERSIONS) {
          String code = said.attributes().find(RunningCode.VERSION).orElse("");
          ofVersions.add(MACHINE_VERSIONS, 1, machine, said.version(), code);
        }
      }
    }
    meters.typeTags().forEach(type -> ofMachines.add(WORKERS, 0, type));
    ofMachines.publish();
    ofVersions.publish();
  }

  private static State stateOf(Announcement said) {
    if (said.pausedFor().isPositive()) {
      return State.PAUSED;
    }
    return said.obstacles().isEmpty() ? State.READY : State.BLOCKED;
  }

  /** A pool is either an invitation, or an attribute such as the one that the Helm chart sets. */
  private String nameOf(Announcement said) {
    return members
        .rightsOf(said.peer())
        .filter(Rights::isPool)
        .map(Rights::pool)
        .or(() -> said.attributes().find("pool"))
        .orElse(said.name().isEmpty() ? said.peer().toShortString() : said.name());
  }

  private record Series(GrapevineMeter meter, List<String> tags) {}

  /**
   * Gauges whose series come and go. Unlike a {@code MultiGauge}, it keeps a series registered
   * while its value changes, so that no scrape misses it.
   */
  private final class Table {
    private final Map<Series, Gauge> gauges = new HashMap<>();
    private final Map<Series, Long> next = new HashMap<>();
    private volatile Map<Series, Long> shown = Map.of();

    void add(GrapevineMeter meter, long amount, String... tags) {
      next.merge(new Series(meter, List.of(tags)), amount, Long::sum);
    }

    void publish() {
      shown.keySet().stream()
          .filter(it -> !next.containsKey(it))
          .map(gauges::remove)
          .forEach(meters.registry::remove);
      shown = Map.copyOf(next);
      next.clear();
      shown.keySet().forEach(series -> gauges.computeIfAbsent(series, this::register));
    }

    private Gauge register(Series series) {
      String[] tags = series.tags().toArray(String[]::new);
      return series.meter().gauge(meters.registry, () -> shown.getOrDefault(series, 0L), tags);
    }
  }
}
