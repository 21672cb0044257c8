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
import io.micrometer.core.instrument.Gauge;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Gauges for queues and machines, based on the same data that the API lists. The requester exports
 * them because Prometheus may be unable to reach its workers. The data is read in the background,
 * so a scrape never waits for the store.
 */
public final class RequesterGauges implements PeriodicTask.Pass {
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(2);

  private static final int MAX_VERSIONS = 1_000;

  private final JobMeters meters;
  private final CoordinationService service;
  private final Supplier<Map<WorkType, Queues.State>> queues;
  private final NetworkMembers members;
  private final Table machineGauges = new Table();
  private final Table versionGauges = new Table();
  private final Table queueGauges = new Table();

  private enum State {
    READY,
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

  /**
   * Refreshes the gauges. Machines are read first, so that they stay current during a store outage.
   */
  @Override
  public Duration run() {
    members.pools().stream()
        .flatMap(pool -> members.rightsOf(pool).stream())
        .forEach(rights -> rights.types().forEach(meters::reserve));
    readMachines();

    long begin = System.nanoTime();
    Map<WorkType, Queues.State> all = queues.get();
    Duration delay = PeriodicTask.delayAfter(System.nanoTime() - begin, MIN_INTERVAL);
    // Give a paused type its own tag. If it were counted under "other", its pause would silence the
    // alerts for every type with that tag.
    all.forEach(
        (type, it) ->
            addQueue(it.isPaused() ? meters.knownTypeTag(type) : meters.typeTag(type), it));
    meters.typeTags().forEach(type -> addQueue(type, Queues.State.EMPTY));
    queueGauges.publish();
    return delay;
  }

  private void addQueue(String type, Queues.State queue) {
    String[] tags = {type, meters.store};
    long age = requireNonNullElse(queue.longestWait(), Duration.ZERO).toSeconds();
    queueGauges.add(JOBS_WAITING, queue.waiting(), tags);
    queueGauges.add(JOBS_RUNNING, queue.running(), tags);
    queueGauges.add(JOBS_DEAD, queue.dead(), tags);
    queueGauges.add(QUEUE_PAUSED, queue.isPaused() ? 1 : 0, tags);
    queueGauges.next.merge(new Series(JOBS_WAITING_OLDEST_SECONDS, List.of(tags)), age, Math::max);
  }

  private void readMachines() {
    Set<PeerId> failing =
        service.quarantines().stream().map(Quarantine::worker).collect(Collectors.toSet());
    for (KnownPeer peer : service.workers()) {
      Announcement announcement = peer.announcement();
      Load load = announcement.load();
      if (load != null) {
        String machine = meters.machineTag(announcement.peer(), nameOf(announcement));
        State state = failing.contains(announcement.peer()) ? State.FAILING : stateOf(announcement);
        for (State each : State.values()) {
          machineGauges.add(MACHINES, each == state ? 1 : 0, machine, tag(each));
        }
        machineGauges.add(MACHINE_SLOTS, load.slots(), machine);
        machineGauges.add(MACHINE_RUNNING, load.running(), machine);
        announcement.workTypes().stream()
            .map(meters::knownTypeTag)
            .distinct()
            .forEach(type -> machineGauges.add(WORKERS, 1, type));
        if (versionGauges.next.size() < MAX_VERSIONS) {
          String code = requireNonNullElse(announcement.code().version(), "");
          versionGauges.add(MACHINE_VERSIONS, 1, machine, announcement.version(), code);
        }
      }
    }
    meters.typeTags().forEach(type -> machineGauges.add(WORKERS, 0, type));
    machineGauges.publish();
    versionGauges.publish();
  }

  private static State stateOf(Announcement announcement) {
    return announcement.obstacles().isEmpty() ? State.READY : State.BLOCKED;
  }

  /**
   * Returns the worker's pool name, or else its own name. The pool comes from its invitation, or
   * from an attribute such as the one that the Helm chart sets.
   */
  private String nameOf(Announcement announcement) {
    return members
        .rightsOf(announcement.peer())
        .filter(Rights::isPool)
        .map(Rights::pool)
        .or(() -> announcement.attributes().find("pool"))
        .orElse(
            announcement.name().isEmpty()
                ? announcement.peer().toShortString()
                : announcement.name());
  }

  private record Series(GrapevineMeter meter, List<String> tags) {}

  /**
   * A set of gauges whose series are added and removed over time. Unlike a {@code MultiGauge}, it
   * keeps a series registered while its value changes, so that no scrape misses it.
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
