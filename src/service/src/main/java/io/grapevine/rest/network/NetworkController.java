package io.grapevine.rest.network;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.KnownWorkTypes;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.monitoring.Finding;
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
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** This peer, and those that it knows. */
@RestController
@RequestMapping(path = "/api/v1", produces = MediaType.APPLICATION_JSON_VALUE)
final class NetworkController {
  private final CoordinationService service;
  private final PeerNames names;
  private final KnownWorkTypes types;
  private final Finding.Doctor doctor;

  NetworkController(
      CoordinationService service, PeerNames names, KnownWorkTypes types, Finding.Doctor doctor) {
    this.service = service;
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
      @RequestParam @Nullable PeerId cursor) {
    List<KnownPeer> found =
        service.workers().stream()
            .filter(peer -> cursor == null || cursor.compareTo(peer.announcement().peer()) < 0)
            .filter(peer -> type == null || peer.announcement().workTypes().contains(type))
            .limit(limit + 1L)
            .toList();
    List<KnownPeer> shown = found.subList(0, Math.min(limit, found.size()));
    NetworkSnapshot network = service.network();
    return new PageView<>(
        shown.stream().map(peer -> WorkerView.of(peer, network, names)).toList(),
        found.size() > limit ? shown.getLast().announcement().peer().toString() : null);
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
