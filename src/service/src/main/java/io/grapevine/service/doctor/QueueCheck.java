package io.grapevine.service.doctor;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.job.WorkType;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Finds the work types whose jobs wait although no machine offers them. */
record QueueCheck(StoredQueue queue, CoordinationService service) implements Finding.Check {
  /** Clients can make up any number of types. */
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
                    "Its jobs wait, and no machine offers it.",
                    "Start a worker for it. If the name is misspelt, cancel its jobs.",
                    type.name()))
        .toList();
  }
}
