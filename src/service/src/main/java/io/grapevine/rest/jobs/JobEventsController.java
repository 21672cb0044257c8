package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.JobEventView;
import io.grapevine.rest.model.JobTimeline;
import io.grapevine.rest.model.PageView;
import jakarta.servlet.http.HttpServletResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.util.MimeTypeUtils;
import org.springframework.util.MultiValueMap;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Serves the event history of one job, and the change stream of all jobs. */
@RestController
final class JobEventsController {

  private final JobReader store;
  private final PeerNames names;
  private final EventStreams streams;

  JobEventsController(JobReader store, PeerNames names, EventStreams streams) {
    this.store = store;
    this.names = names;
    this.streams = streams;
  }

  /**
   * Returns the history as JSON or as server-sent events. Two handler methods would be ambiguous
   * for a client that accepts any type.
   */
  @GetMapping(
      path = JobController.PATH + "/{id}/events",
      produces = {MediaType.APPLICATION_JSON_VALUE, MediaType.TEXT_EVENT_STREAM_VALUE})
  @Requires(AccessLevel.READ)
  @Nullable ResponseEntity<PageView<JobEventView>> events(
      @PathVariable JobId id,
      @RequestHeader("Last-Event-ID") @Nullable String lastEventId,
      @RequestHeader(HttpHeaders.ACCEPT) @Nullable String accept,
      HttpMethod method,
      ApiClient client,
      HttpServletResponse response) {
    List<JobEvent> history = store.history(id);
    if (history.isEmpty()) {
      throw Parameters.jobNotFound(id.toString());
    }
    List<JobEventView> events = JobTimeline.of(history, names);
    if (!wantsStream(accept)) {
      return ResponseEntity.ok()
          .contentType(MediaType.APPLICATION_JSON)
          .body(new PageView<>(events, null));
    }
    int sent = Parameters.lastEventId(lastEventId);
    if (sent >= events.size() && history.getLast() instanceof JobEvent.Concluded) {
      return ResponseEntity.noContent().build();
    }
    streams.sendHistory(id, sent, method, client, response);
    return null;
  }

  private static boolean wantsStream(@Nullable String accept) {
    List<MediaType> accepted = new ArrayList<>(MediaType.parseMediaTypes(accept));
    MimeTypeUtils.sortBySpecificity(accepted);
    return accepted.stream()
        .filter(type -> type.getQualityValue() > 0)
        .filter(
            type ->
                type.includes(MediaType.APPLICATION_JSON)
                    || type.includes(MediaType.TEXT_EVENT_STREAM))
        .findFirst()
        .filter(type -> !type.includes(MediaType.APPLICATION_JSON))
        .isPresent();
  }

  @GetMapping(path = JobController.PATH + "/events", produces = MediaType.TEXT_EVENT_STREAM_VALUE)
  @Requires(AccessLevel.READ)
  void follow(
      @RequestParam @Nullable WorkType type,
      @RequestParam @Nullable String worker,
      @RequestParam MultiValueMap<String, String> parameters,
      Caller caller,
      @RequestHeader("Last-Event-ID") @Nullable String lastEventId,
      HttpMethod method,
      ApiClient client,
      HttpServletResponse response) {
    JobQuery wanted =
        new JobFilter(null, type, worker, null, null)
            .toQuery(parameters, caller, names, null, null, null, 1, new JobQuery.Scope.Jobs());
    streams.sendChanges(wanted, lastEventId, method, client, response);
  }
}
