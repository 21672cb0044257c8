package io.grapevine.rest;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.Finding;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Parameters.PageCursor;
import io.grapevine.rest.Parameters.PageLimit;
import io.grapevine.rest.model.ActivityView;
import io.grapevine.rest.model.NetworkView;
import io.grapevine.rest.model.Page;
import io.grapevine.rest.model.WorkTypeView;
import io.grapevine.rest.model.WorkerView;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.Problems;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.Parameter;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.io.IOException;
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
@Tag(name = "network")
final class NetworkController {
  private final CoordinationService service;
  private final ModelDirectory models;
  private final Finding.Doctor doctor;

  NetworkController(CoordinationService service, ModelDirectory models, Finding.Doctor doctor) {
    this.service = service;
    this.models = models;
    this.doctor = doctor;
  }

  @GetMapping("/network")
  @Operation(
      operationId = "getNetwork",
      summary = "Show this peer's connections and topics",
      description = "Another peer can connect to this one at any of the addresses.")
  NetworkView network() {
    return NetworkView.of(service.network(), service.names());
  }

  @GetMapping("/workers")
  @Operation(
      operationId = "listWorkers",
      summary = "List the peers that this one knows",
      description =
          "Includes this peer. Peers announce themselves now and then, so a load may be old and a"
              + " peer may be gone.")
  @Problems(ProblemType.INVALID_REQUEST)
  Page.Workers workers(
      @Parameter(description = "Only peers that do this work type, such as echo.") @RequestParam
          @Nullable String type,
      @PageLimit @RequestParam @Nullable String limit,
      @PageCursor @RequestParam @Nullable String cursor) {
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
    return new Page.Workers(
        shown.stream().map(peer -> WorkerView.of(peer, service.names())).toList(),
        found.size() > most ? shown.getLast().announcement().peer().toString() : null);
  }

  private static PeerId peer(String cursor) {
    try {
      return PeerId.parse(cursor);
    } catch (IOException notAPeer) {
      throw Parameters.wrong("cursor", "must be the nextCursor of an earlier page");
    }
  }

  @GetMapping("/work-types")
  @Operation(
      operationId = "listWorkTypes",
      summary = "List the work types that this peer knows",
      description =
          "Each has the schema of its payload and an example. The peer also accepts jobs of other"
              + " types, which other peers may do.")
  Page.WorkTypes workTypes() {
    return new Page.WorkTypes(
        service.catalog().all().stream()
            .map(models::suggestingModel)
            .map(WorkTypeView::of)
            .toList(),
        null);
  }

  @GetMapping("/activity")
  @Operation(
      operationId = "getActivity",
      summary = "Show queue depth, throughput and waiting time of the last hour",
      description =
          "Of the jobs that were submitted to this peer, for each minute since its start.")
  Page.Minutes activity() {
    return new Page.Minutes(service.activity().stream().map(ActivityView::of).toList());
  }

  @GetMapping("/doctor")
  @Operation(
      operationId = "examinePeer",
      summary = "Find out what is wrong with this peer",
      description =
          "Dials known peers, compares clocks, and checks the store, the disk and the endpoints of"
              + " work types. Takes up to ten seconds.")
  Findings examine() {
    return new Findings(doctor.examine());
  }

  record Findings(List<Finding> findings) {}
}
