package io.grapevine.service;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.Role;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;

/**
 * Logs why this worker receives no jobs. Each warning is logged once, when its condition first
 * occurs.
 */
final class WorkerWarnings implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WorkerWarnings.class);

  /**
   * Number of consecutive checks without a requester before a warning is logged. Any running
   * requester would have announced itself by then.
   */
  private static final int CHECKS_BEFORE_WARNING = 4;

  private final PeriodicTask task =
      PeriodicTask.every(Duration.ofSeconds(5), "grapevine-worker-warnings", this::check);
  private final CoordinationService service;
  private final NetworkMembers members;
  private final PeerProperties properties;
  private List<WorkType> forbidden = List.of();
  private long checksWithoutRequester;

  WorkerWarnings(CoordinationService service, NetworkMembers members, PeerProperties properties) {
    this.service = service;
    this.members = members;
    this.properties = properties;
  }

  @EventListener(ApplicationReadyEvent.class)
  void start() {
    task.start();
    task.wake();
  }

  private void check() {
    List<KnownPeer> peers = service.workers();
    peers.stream().filter(KnownPeer::self).forEach(self -> checkTypes(self.announcement()));
    if (properties.roles().contains(Role.REQUESTER)
        || peers.stream()
            .anyMatch(it -> it.announcement().capabilities().contains(Announcement.LEDGER))) {
      if (checksWithoutRequester >= CHECKS_BEFORE_WARNING) {
        LOG.info("This worker has found a requester");
      }
      checksWithoutRequester = 0;
    } else if (++checksWithoutRequester == CHECKS_BEFORE_WARNING) {
      LOG.warn(
          "This worker has not found a requester, so it is not receiving jobs. It will keep trying."
              + " To find the cause, run: grapevine doctor");
    }
  }

  private void checkTypes(Announcement own) {
    Rights rights = members.rightsOf(own.peer()).orElse(Rights.FULL);
    List<WorkType> now = own.workTypes().stream().filter(type -> !rights.allows(type)).toList();
    if (!forbidden.containsAll(now)) {
      LOG.warn(
          "This machine was invited for {}, so it will not receive jobs of the work types {}. An"
              + " administrator can change that with: grapevine allow",
          rights.types(),
          now);
    }
    forbidden = now;
  }

  @Override
  public void close() {
    task.close();
  }
}
