package io.grapevine.starter;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.job.WorkType;
import io.grapevine.starter.handlers.MethodHandler;
import io.grapevine.starter.handlers.PeerJobClient;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.storage.peers.StoreNetwork;
import io.grapevine.storage.peers.StoreNetwork.Declaration;
import io.grapevine.work.runner.HandlerCatalog;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Keeps the stored schedules in sync with an application's handlers, which change between
 * deployments.
 *
 * <p>For example, suppose a release removes a scheduled method. The schedule remains while any old
 * instance is running. A few seconds after the last one stops, a new instance deletes it. If jobs
 * of that type remain, a warning that they have no handler is logged once.
 */
final class HandlerWatch implements SmartInitializingSingleton, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HandlerWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /**
   * How long to wait for a worker to announce itself before warning of unhandled jobs. Applies both
   * after this instance starts and after a job becomes due.
   */
  private static final Duration GRACE = Duration.ofSeconds(10);

  private final Peer peer;
  private final PeerJobClient jobs;
  private final HandlerCatalog handlers;
  private final StoreNetwork store;

  private final ApplicationLifecycle lifecycle;
  private final Instant startedAt;
  private final Map<String, Recurrence> declared = new TreeMap<>();
  private final Set<WorkType> reported = new HashSet<>();
  private final PeriodicTask task = PeriodicTask.every(INTERVAL, "grapevine-handlers", this::check);

  HandlerWatch(
      Peer peer,
      PeerJobClient jobs,
      HandlerCatalog handlers,
      StoreNetwork store,
      ApplicationLifecycle lifecycle) {
    this.lifecycle = lifecycle;
    this.peer = peer;
    this.jobs = jobs;
    this.handlers = handlers;
    this.store = store;
    this.startedAt = peer.coordination().now();
    // Do not fire the declared schedules before the first check, because the store may still have
    // some that this release has removed or changed.
    peer.schedules().setFiresAnnotated(false);
  }

  /** Throws if a handler of a worker-only application has a schedule, which would never fire. */
  static void requireNoSchedules(HandlerCatalog handlers) {
    Set<String> scheduled = schedulesOf(handlers).keySet();
    if (!scheduled.isEmpty()) {
      throw new StartupException(
          "This application is only a worker, so the schedules of these handlers would never fire: %s. Remove their cron or every, or set it to \"-\" here, for example through a placeholder. Then create each schedule at a requester, unless a requester has the same handler."
              .formatted(String.join(", ", scheduled)));
    }
  }

  private static Map<String, Recurrence> schedulesOf(HandlerCatalog handlers) {
    Map<String, Recurrence> schedules = new TreeMap<>();
    for (WorkType type : handlers.concurrency().keySet()) {
      if (handlers.handler(type).orElseThrow() instanceof MethodHandler method) {
        method.schedule().ifPresent(recurrence -> schedules.put(type.name(), recurrence));
      }
    }
    return schedules;
  }

  @Override
  public void afterSingletonsInstantiated() {
    declared.putAll(schedulesOf(handlers));
    store.declare(
        peer.peerId(),
        declared.entrySet().stream().map(it -> declaration(it.getKey(), it.getValue())).toList());
    store.declarations().forEach(this::requireNoConflict);
    // A release that fails to start must not change any schedule.
    lifecycle.whenReady(
        () -> {
          declared.forEach(this::put);
          task.start();
        });
  }

  private Declaration declaration(String type, Recurrence recurrence) {
    return new Declaration(type, jobs.name(), recurrence.toString());
  }

  /**
   * Throws if another application declares a schedule with the same name. A job can run on any
   * handler of its type, so each application's method would also run on the other's schedule.
   */
  private void requireNoConflict(Declaration other) {
    if (declared.containsKey(other.name()) && !other.application().equals(jobs.name())) {
      throw new StartupException(
          "The applications %s and %s share a store, and each has a scheduled @JobHandler named %s. Rename one handler, or give each application its own schema. If the application was renamed, stop its old instances first."
              .formatted(other.application(), jobs.name(), other.name()));
    }
  }

  private void put(String type, Recurrence recurrence) {
    // If the application was renamed, the schedule is still stored under the old application name.
    List<Schedule> former =
        peer.schedules().listAnnotated().stream()
            .filter(it -> it.id().name().equals(type) && !jobs.isOwn(it))
            .toList();
    former.forEach(it -> peer.schedules().delete(it.id()));
    jobs.schedule(type, recurrence, jobs.job(type, null).request(), Schedule.Origin.ANNOTATION);
    if (former.stream().anyMatch(Schedule::isPaused)) {
      jobs.setSchedulePaused(type, true);
    }
  }

  /**
   * Returns all schedules of annotated methods, and those with which this application has replaced
   * one at run time. Its other schedules are not read, because there may be thousands.
   */
  private List<Schedule> annotatedOrReplaced() {
    List<Schedule> found = new ArrayList<>(peer.schedules().listAnnotated());
    Set<String> absent = new HashSet<>(declared.keySet());
    found.stream().filter(jobs::isOwn).forEach(it -> absent.remove(it.id().name()));
    absent.forEach(name -> jobs.findSchedule(name).ifPresent(found::add));
    // All instances must keep the same one of two duplicates.
    found.sort(Comparator.comparing(it -> it.id().client()));
    return found;
  }

  private void check() {
    List<Declaration> liveDeclarations = store.declarations();
    Map<String, Recurrence> missing = new TreeMap<>(declared);
    for (Schedule schedule : annotatedOrReplaced()) {
      String name = schedule.id().name();
      if (missing.containsKey(name) && isOutdated(schedule, liveDeclarations)) {
        continue;
      }
      if (missing.remove(name) == null
          && schedule.origin() == Schedule.Origin.ANNOTATION
          && (declared.containsKey(name)
              || (jobs.isOwn(schedule)
                  && liveDeclarations.stream().noneMatch(it -> it.name().equals(name))))) {
        peer.schedules().delete(schedule.id());
        LOG.info(
            "The schedule {} was deleted, because no instance declares it any more or it is a"
                + " duplicate",
            name);
      }
    }
    peer.schedules().setFiresAnnotated(true);
    missing.forEach(this::put);
    reportUnhandled();
  }

  /**
   * Whether the schedule's recurrence is from a release that no longer runs, as after a rollback.
   */
  private boolean isOutdated(Schedule schedule, List<Declaration> liveDeclarations) {
    return schedule.origin() == Schedule.Origin.ANNOTATION
        && jobs.isOwn(schedule)
        && (schedule.definition() == null
            || !liveDeclarations.contains(
                declaration(schedule.id().name(), schedule.definition().recurrence())));
  }

  private void reportUnhandled() {
    Instant before = peer.coordination().now().minus(GRACE);
    Map<WorkType, StoredQueue.Due> waiting = new TreeMap<>(peer.store().queue().due());
    waiting.keySet().removeAll(handlers.concurrency().keySet());
    peer.coordination()
        .workers()
        .forEach(it -> waiting.keySet().removeAll(it.announcement().workTypes()));
    reported.retainAll(waiting.keySet());
    waiting.forEach(
        (type, due) -> {
          if (startedAt.isBefore(before) && due.since().isBefore(before) && reported.add(type)) {
            LOG.warn(
                "{} jobs of type {} are waiting, but no instance or worker has a handler for that"
                    + " type. Check the type name, or start a worker for it.",
                due.jobs(),
                type);
          }
        });
  }

  @Override
  public void close() {
    task.close();
  }
}
