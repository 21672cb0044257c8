package io.grapevine.rest.network;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.coordination.WorkTypeDescription;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.model.NetworkView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.WorkTypeView;
import io.grapevine.rest.model.WorkerView;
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
  private final WorkCatalog catalog;
  private final List<WorkTypeCustomizer> customizers;
  private final Finding.Doctor doctor;

  NetworkController(
      CoordinationService service,
      PeerNames names,
      WorkCatalog catalog,
      ObjectProvider<WorkTypeCustomizer> customizers,
      Finding.Doctor doctor) {
    this.service = service;
    this.names = names;
    this.catalog = catalog;
    this.customizers = customizers.orderedStream().toList();
    this.doctor = doctor;
  }

  @GetMapping("/network")
  NetworkView network() {
    return NetworkView.of(service.network(), names);
  }

  @GetMapping("/workers")
  PageView<WorkerView> workers(
      @RequestParam @Nullable String type,
      @RequestParam @Nullable String limit,
      @RequestParam @Nullable String cursor) {
    WorkType wanted = Parameters.workType(type);
    PeerId after = cursor == null ? null : peer(cursor);
    int most = Parameters.limit(limit);
    List<KnownPeer> found =
        service.workers().stream()
            .filter(peer -> after == null || after.compareTo(peer.announcement().peer()) < 0)
            .filter(peer -> wanted == null || peer.announcement().workTypes().contains(wanted))
            .limit(most + 1L)
            .toList();
    List<KnownPeer> shown = found.subList(0, Math.min(most, found.size()));
    NetworkSnapshot network = service.network();
    return new PageView<>(
        shown.stream().map(peer -> WorkerView.of(peer, network, names)).toList(),
        found.size() > most ? shown.getLast().announcement().peer().toString() : null);
  }

  private static PeerId peer(String cursor) {
    return PeerId.ofText(cursor)
        .orElseThrow(() -> Parameters.wrong("cursor", "must be the nextCursor of an earlier page"));
  }

  @GetMapping("/work-types")
  PageView<WorkTypeView> workTypes() {
    return new PageView<>(
        catalog.all().stream().map(this::customized).map(WorkTypeView::of).toList(), null);
  }

  private WorkTypeDescription customized(WorkTypeDescription type) {
    WorkTypeDescription shown = type;
    for (WorkTypeCustomizer customizer : customizers) {
      shown = customizer.customize(shown);
    }
    return shown;
  }

  @GetMapping("/doctor")
  Findings examine() {
    return new Findings(doctor.examine());
  }

  record Findings(List<Finding> findings) {}
}
