package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;

/**
 * Forwards calls for a job or batch to its requester, which the id tells, so that clients can ask
 * any peer. If this peer's journal has the job, this peer answers, even if another peer accepted
 * the job, since peers may share a database.
 */
final class RequesterForwarding implements HandlerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(RequesterForwarding.class);

  /** Longest wait for the status and the headers of the requester's response. */
  private static final Duration RESPONSE_LIMIT = Duration.ofSeconds(20);

  /** Headers of the client that are forwarded. */
  private static final List<String> REQUEST_HEADERS =
      List.of(
          HttpHeaders.ACCEPT,
          HttpHeaders.RANGE,
          HttpHeaders.IF_RANGE,
          HttpHeaders.IF_MATCH,
          HttpHeaders.IF_NONE_MATCH,
          "Last-Event-ID");

  /** Headers of the requester that the client gets: no cookies, no redirects. */
  private static final Set<String> ANSWER_HEADERS =
      Set.of(
          "accept-ranges",
          "cache-control",
          "content-disposition",
          "content-length",
          "content-range",
          "content-type",
          "etag",
          "repr-digest",
          "retry-after",
          "x-accel-buffering");

  private final CoordinationService service;
  private final PeerHttp peers;
  private final Semaphore permits;

  RequesterForwarding(CoordinationService service, PeerHttp peers, RestProperties properties) {
    this.service = service;
    this.peers = peers;
    this.permits = new Semaphore(properties.eventStreamsMax());
  }

  @Override
  public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
      throws IOException {
    Optional<JobId> id = id(request);
    if (id.isEmpty()
        || id.get().mayBelongTo(service.names().self())
        || Access.isForwarded(request)
        || service.find(id.get()).isPresent()) {
      return true;
    }
    if (!permits.tryAcquire()) {
      throw ProblemException.temporary(
          ProblemType.OVERLOADED, "This peer forwards too many calls. Retry later.");
    }
    try {
      return !isAnswered(id.get(), request, response);
    } finally {
      permits.release();
    }
  }

  private static Optional<JobId> id(HttpServletRequest request) {
    return request.getAttribute(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE)
                instanceof Map<?, ?> variables
            && variables.get("id") instanceof String text
        ? JobId.parse(text)
        : Optional.empty();
  }

  private boolean isAnswered(JobId id, HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    PeerId unreachable = null;
    for (PeerId requester : service.names().peers()) {
      if (id.mayBelongTo(requester)) {
        try (PeerHttp.Response answer = call(requester, request)) {
          if (answer.status() != HttpServletResponse.SC_NOT_FOUND) {
            relay(answer, response);
            return true;
          }
        } catch (IOException gone) {
          if (response.isCommitted()) {
            if (isEventStream(response)) {
              return true; // The client resumes from the last event that it has.
            }
            throw gone;
          }
          response.reset(); // It may have headers of the incomplete response.
          LOG.debug("Requester {} of job {} does not answer", requester, id, gone);
          unreachable = requester;
        }
      }
    }
    if (unreachable != null
        && !(isAboutJobItself(id, request)
            && JobController.broadcastOutcome(service, id).isPresent())) {
      throw unreachable(id, unreachable);
    }
    return false;
  }

  private PeerHttp.Response call(PeerId requester, HttpServletRequest request) throws IOException {
    Map<String, String> headers = new LinkedHashMap<>();
    for (String name : REQUEST_HEADERS) {
      String value = request.getHeader(name);
      if (value != null) {
        headers.put(name, value);
      }
    }
    String path = request.getServletPath(); // Decoded, as the other peer expects it.
    String query = request.getQueryString();
    return peers.call(
        requester,
        request.getMethod(),
        query == null ? path : path + "?" + query,
        headers,
        RESPONSE_LIMIT);
  }

  /** Sends the requester's response to the client. */
  private static void relay(PeerHttp.Response answer, HttpServletResponse response)
      throws IOException {
    response.setStatus(answer.status());
    answer
        .headers()
        .forEach(
            (name, value) -> {
              if (ANSWER_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
                response.setHeader(name, value);
              }
            });
    ResponseHeaders.sandbox(response);
    copy(answer.body(), response);
  }

  private static boolean isEventStream(HttpServletResponse response) {
    return String.valueOf(response.getContentType()).startsWith(MediaType.TEXT_EVENT_STREAM_VALUE);
  }

  /** Flushes each part of a response without a length, since that is a stream. */
  private static void copy(InputStream body, HttpServletResponse response) throws IOException {
    boolean isStream = response.getHeader(HttpHeaders.CONTENT_LENGTH) == null;
    OutputStream out = response.getOutputStream();
    byte[] bytes = new byte[16 << 10];
    for (int count = body.read(bytes); count >= 0; count = body.read(bytes)) {
      out.write(bytes, 0, count);
      if (isStream) {
        out.flush();
      }
    }
  }

  private static boolean isAboutJobItself(JobId id, HttpServletRequest request) {
    return request.getMethod().equals("GET")
        && request.getRequestURI().endsWith(JobController.PATH + "/" + id);
  }

  private ProblemException unreachable(JobId id, PeerId requester) {
    String name = service.names().label(requester);
    return ProblemException.temporary(
        ProblemType.REQUESTER_UNREACHABLE,
        JobController.broadcastOutcome(service, id)
            .map(entry -> entry.outcome().status())
            .map(
                status ->
                    "The job ended as %s. Its details are at %s, which cannot be reached. Retry when it is back."
                        .formatted(status, name))
            .orElse(
                "%s accepted the job and cannot be reached. It continues its jobs when it is back. Retry later."
                    .formatted(name)));
  }
}
