package io.grapevine.rest.network;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.KnownWorkTypes;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.WorkTypeDescription;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.model.NetworkView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.WorkTypeView;
import io.grapevine.rest.model.WorkerView;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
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
  private final List<WorkTypeCustomizer> customizers;
  private final Finding.Doctor doctor;

  NetworkController(
      CoordinationService service,
      PeerNames names,
      KnownWorkTypes types,
      ObjectProvider<WorkTypeCustomizer> customizers,
      Finding.Doctor doctor) {
    this.service = service;
    this.names = names;
    this.types = types;
    this.customizers = customizers.orderedStream().toList();
    this.doctor = doctor;
  }

  @GetMapping("/network")
  @Requires(Right.READ)
  NetworkView network() {
    return NetworkView.of(service.network(), names);
  }

  @GetMapping("/workers")
  @Requires(Right.READ)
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
  @Requires(Right.READ)
  PageView<WorkTypeView> workTypes() {
    return new PageView<>(
        types.all().stream().map(this::customized).map(WorkTypeView::of).toList(), null);
  }

  private WorkTypeDescription customized(WorkTypeDescription type) {
    WorkTypeDescription shown = type;
    for (WorkTypeCustomizer customizer : customizers) {
      shown = customizer.customize(shown);
    }
    return shown;
  }

  @GetMapping("/doctor")
  @Requires(Right.READ)
  Findings examine() {
    return new Findings(doctor.examine());
  }

  record Findings(List<Finding> findings) {}
}
