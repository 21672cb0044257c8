package io.grapevine.coordination.peer;

import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.work.RunningCode;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** What this peer tells the others about itself. Thread-safe. */
final class Presence {
  private final PeerComponents components;
  private final WorkerDriver worker;
  private final PeerDirectory directory;
  private final Set<WorkType> ownTypes;
  private volatile boolean isStopping;

  Presence(PeerComponents components, WorkerDriver worker, PeerDirectory directory) {
    this.components = components;
    this.worker = worker;
    this.directory = directory;
    this.ownTypes = components.worker().concurrency().keySet();
  }

  /** Announces that this peer takes no more jobs. */
  void stop() {
    isStopping = true;
    announce(announcement());
  }

  SortedMap<WorkType, String> obstacles() {
    SortedMap<WorkType, String> obstacles = new TreeMap<>();
    for (WorkType type : ownTypes) {
      Readiness readiness = readiness(type);
      if (readiness.obstacle() != null && readiness.isFault()) {
        obstacles.put(type, readiness.obstacle());
      }
    }
    return obstacles;
  }

  private Readiness readiness(WorkType type) {
    return components.runner().readiness(type, Requirements.NONE);
  }

  Announcement announcement() {
    @Nullable Load load = ownTypes.isEmpty() ? null : worker.load();
    SortedSet<WorkType> available = new TreeSet<>(ownTypes);
    available.removeIf(type -> isStopping || readiness(type).obstacle() != null);
    return new Announcement(
        components.network().self(),
        components.names().own(),
        available,
        load,
        components.version(),
        components.worker().attributes(),
        directory.interval(available, components.clock().instant()),
        RunningCode.of(components.worker().attributes()),
        List.of(),
        obstacles());
  }

  void announce(Announcement announcement) {
    directory.heard(announcement, components.clock().instant());
    components.network().announce(announcement);
  }
}
