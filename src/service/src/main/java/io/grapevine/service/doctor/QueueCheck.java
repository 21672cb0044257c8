package io.grapevine.service.doctor;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.job.WorkType;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Finds work types that have waiting jobs but are not offered by any machine. */
record QueueCheck(StoredQueue queue, CoordinationService service) implements Finding.Check {
  /**
   * Maximum number of work types reported, because clients can submit any number of unknown types.
   */
  private static final int MAX_NAMED = 20;

  @Override
  public List<Finding> examine() {
    Map<WorkType, StoredQueue.Due> waiting = new TreeMap<>(queue.due());
    service.workers().forEach(peer -> waiting.keySet().removeAll(peer.announcement().workTypes()));
    return waiting.keySet().stream()
        .limit(MAX_NAMED)
        .map(
            type ->
                new Finding(
                    Finding.Severity.WARNING,
                    "work type " + type,
                    "Jobs of this type are waiting, but no machine offers it.",
                    "Start a worker for it. If the name is misspelt, cancel its jobs.",
                    type.name()))
        .toList();
  }
}
