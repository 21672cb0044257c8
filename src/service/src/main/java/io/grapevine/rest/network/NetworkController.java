package io.grapevine.rest.network;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.KnownWorkTypes;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.JobId;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.NetworkView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.WorkTypeView;
import io.grapevine.rest.model.WorkerView;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Describes this peer, its connections, and the workers and work types that it knows. */
@RestController
@RequestMapping(path = "/api/v1", produces = MediaType.APPLICATION_JSON_VALUE)
final class NetworkController {
  private final CoordinationService service;
  private final JobReader store;
  private final PeerNames names;
  private final KnownWorkTypes types;
  private final Finding.Doctor doctor;

  NetworkController(
      CoordinationService service,
      JobReader store,
      PeerNames names,
      KnownWorkTypes types,
      Finding.Doctor doctor) {
    this.service = service;
    this.store = store;
    this.names = names;
    this.types = types;
    this.doctor = doctor;
  }

  @GetMapping("/network")
  @Requires(AccessLevel.READ)
  NetworkView network() {
    return NetworkView.of(service.network(), names);
  }

  @GetMapping("/workers")
  @Requires(AccessLevel.READ)
  PageView<WorkerView> workers(
      @RequestParam @Nullable WorkType type,
      @RequestParam(defaultValue = Parameters.LIMIT_DEFAULT) @Min(1) @Max(Parameters.MAX_LIMIT)
          int limit,
      @RequestParam @Nullable PeerId cursor,
      Caller caller) {
    List<KnownPeer> found =
        service.workers().stream()
            .filter(peer -> cursor == null || cursor.compareTo(peer.announcement().peer()) < 0)
            .filter(peer -> type == null || peer.announcement().workTypes().contains(type))
            .limit(limit + 1L)
            .toList();
    List<KnownPeer> shown = found.subList(0, Math.min(limit, found.size()));
    NetworkSnapshot network = service.network();
    Set<Quarantine> quarantines = service.quarantines();
    return new PageView<>(
        shown.stream()
            .map(peer -> WorkerView.of(peer, network, names, failing(peer, quarantines, caller)))
            .toList(),
        found.size() > limit ? shown.getLast().announcement().peer().toString() : null);
  }

  private List<WorkerView.Failing> failing(KnownPeer peer, Set<Quarantine> all, Caller caller) {
    return all.stream()
        .filter(it -> it.worker().equals(peer.announcement().peer()))
        .map(it -> WorkerView.Failing.of(it, mayRead(caller, it.lastJob())))
        .toList();
  }

  private boolean mayRead(Caller caller, JobId job) {
    return caller.isAdministrator()
        || store.find(job).filter(it -> caller.mayUse(it.spec())).isPresent();
  }

  @GetMapping("/work-types")
  @Requires(AccessLevel.READ)
  PageView<WorkTypeView> workTypes() {
    return new PageView<>(types.all().stream().map(WorkTypeView::of).toList(), null);
  }

  @GetMapping("/doctor")
  @Requires(AccessLevel.READ)
  Findings examine() {
    return new Findings(doctor.examine());
  }

  record Findings(List<Finding> findings) {}
}
