package io.grapevine.rest.jobs;

import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.channel.PeerHttp;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.access.AccessRules;
import io.grapevine.rest.access.UnknownKeys;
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

/**
 * Forwards calls for a job or batch to its requester, which the id names, so that clients can ask
 * any peer. The requester decides what the client may see.
 */
final class RequesterForwarding implements UnknownKeys {
  private static final Logger LOG = LoggerFactory.getLogger(RequesterForwarding.class);

  /** Longest wait for the status and the headers of the requester's response. */
  private static final Duration RESPONSE_LIMIT = Duration.ofSeconds(20);

  /**
   * The maximum number of concurrent forwarded calls with unknown keys. It is low because they are
   * unauthenticated.
   */
  private static final int MAX_UNKNOWN_KEYS = 8;

  /**
   * The response headers that are relayed to the client. Cookies and redirects are deliberately
   * left out.
   */
  private static final Set<String> ANSWER_HEADERS =
      Set.of(
          "accept-ranges",
          "cache-control",
          "content-disposition",
          "content-length",
          "content-range",
          "content-type",
          "etag",
          "preference-applied",
          "repr-digest",
          "retry-after",
          "x-accel-buffering");

  private final PeerNames names;
  private final JobViews views;
  private final NetworkMembers members;
  private final PeerHttp peers;
  private final Callers callers;
  private final AccessRules rules;
  private final Duration maxWait;
  private final int maxPermits;
  private final Semaphore permits;
  private final Semaphore unknownKeys = new Semaphore(MAX_UNKNOWN_KEYS);

  RequesterForwarding(
      PeerNames names,
      JobViews views,
      NetworkMembers members,
      PeerHttp peers,
      Callers callers,
      AccessRules rules,
      RestProperties properties) {
    this.names = names;
    this.views = views;
    this.members = members;
    this.peers = peers;
    this.callers = callers;
    this.rules = rules;
    this.maxWait = properties.maxWait();
    this.maxPermits = properties.maxEventStreams();
    this.permits = new Semaphore(maxPermits);
  }

  /**
   * Forwards the call of a client of this peer.
   *
   * @param hasFallback whether the public outcome can answer the call
   * @return false if no requester has the job for this client
   * @throws ProblemException if the requester is unclear or cannot be reached, or too many calls
   *     are forwarded
   */
  boolean forwardKnown(
      JobId id, boolean hasFallback, HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    List<PeerId> origins = origins(id);
    if (origins.isEmpty()) {
      return false;
    }
    if (origins.size() > 1) {
      throw ProblemException.temporary(
          ProblemType.REQUESTER_UNREACHABLE,
          "The id matches several machines: %s. Ask the one that accepted the job."
              .formatted(origins));
    }
    PeerId requester = origins.getFirst();
    if (!permits.tryAcquire()) {
      throw overloaded();
    }
    try (PeerHttp.Response answer = call(requester, id, request, canSpare(permits, maxPermits))) {
      if (answer.status() == HttpServletResponse.SC_NOT_FOUND) {
        return false;
      }
      relay(answer, response);
      return true;
    } catch (IOException gone) {
      if (isOverAfter(gone, response)) {
        return true;
      }
      if (hasFallback && views.broadcastOutcome(id).isPresent()) {
        return false;
      }
      throw unreachable(requester, id);
    } finally {
      permits.release();
    }
  }

  private static ProblemException overloaded() {
    return ProblemException.temporary(
        ProblemType.OVERLOADED, "This peer forwards too many calls. Retry later.");
  }

  /**
   * Forwards a call whose key this peer does not know. The response is relayed only if the
   * requester accepts the key, so an unauthenticated client does not even learn whether the
   * requester exists.
   */
  @Override
  public boolean forward(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    JobId id = rules.forwardableJob(request).orElse(null);
    List<PeerId> origins = id == null ? List.of() : origins(id);
    if (id == null || origins.size() != 1 || !permits.tryAcquire()) {
      return false;
    }
    try (PeerHttp.Response answer = callForStranger(origins.getFirst(), id, request)) {
      if (!answer.headers().containsKey(PeerHttp.PROOF)) {
        return false;
      }
      relay(answer, response);
      return true;
    } catch (IOException gone) {
      return isOverAfter(gone, response);
    } finally {
      permits.release();
    }
  }

  /**
   * The other members whose peer ids match the job id. An attacker could generate an identity that
   * matches another peer's job ids and answer in its place, so no call is forwarded if several
   * match.
   */
  private List<PeerId> origins(JobId id) {
    return id.mayBelongTo(names.self())
        ? List.of()
        : members.members().stream()
            .filter(id::mayBelongTo)
            .filter(it -> members.rightsOf(it).filter(Rights::isFull).isPresent())
            .toList();
  }

  /**
   * Handles a failure while forwarding. Returns true if an event stream was under way and can
   * simply end, or false if nothing was sent and the response has been reset.
   *
   * @throws IOException if part of another body was sent, so that the connection is aborted
   */
  private static boolean isOverAfter(IOException gone, HttpServletResponse response)
      throws IOException {
    if (response.isCommitted()) {
      if (isEventStream(response)) {
        return true; // The client resumes from the last event that it has.
      }
      throw gone;
    }
    response.reset(); // It may have headers of the incomplete response.
    LOG.debug("The requester of a job does not answer", gone);
    return false;
  }

  private PeerHttp.Response callForStranger(PeerId requester, JobId id, HttpServletRequest request)
      throws IOException {
    if (!unknownKeys.tryAcquire()) {
      throw new IOException("too many calls with unknown keys wait");
    }
    try {
      return call(
          requester,
          id,
          request,
          canSpare(permits, maxPermits) && canSpare(unknownKeys, MAX_UNKNOWN_KEYS));
    } finally {
      unknownKeys.release();
    }
  }

  /**
   * Whether a call may long-poll. A quarter of the permits is kept for calls that are answered at
   * once.
   */
  private static boolean canSpare(Semaphore permits, int all) {
    return permits.availablePermits() >= all / 4;
  }

  /**
   * @param mayWait whether the client's {@code Prefer: wait} is passed on, within this peer's limit
   */
  private PeerHttp.Response call(
      PeerId requester, JobId id, HttpServletRequest request, boolean mayWait) throws IOException {
    Map<String, String> headers = new LinkedHashMap<>(callers.headers(requester, id, request));
    for (String name : PeerHttp.CLIENT_HEADERS) {
      String value = request.getHeader(name);
      if (value != null) {
        headers.put(name, value);
      }
    }
    Optional<Duration> wait = WaitPreference.remaining(request, maxWait).filter(_ -> mayWait);
    headers.compute("Prefer", (_, _) -> wait.map(WaitPreference::format).orElse(null));
    String path = request.getServletPath();
    String query = request.getQueryString();
    return peers.call(
        requester,
        request.getMethod(),
        query == null ? path : path + "?" + query,
        headers,
        RESPONSE_LIMIT.plus(wait.orElse(Duration.ZERO)));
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

  private ProblemException unreachable(PeerId requester, JobId id) {
    String name = names.label(requester);
    return ProblemException.temporary(
        ProblemType.REQUESTER_UNREACHABLE,
        views
            .broadcastOutcome(id)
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
