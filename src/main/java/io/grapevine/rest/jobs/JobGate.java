package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.problem.ProblemException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;

/**
 * Stands before every call about one job or batch, so that no controller can forget the rule of
 * {@link Caller}. For a client that may not use a job, the job does not exist. If this peer's
 * journal has the job, this peer answers, even if another peer accepted the job, since peers may
 * share a database. Otherwise the requester does.
 *
 * <p>A read with {@code Prefer: wait} is held here until the job has ended, so the controllers need
 * not know that preference.
 */
public final class JobGate implements HandlerInterceptor {
  /** The attribute of the request that has the {@link Caller}. */
  public static final String CALLER = "grapevine.caller";

  /** Reads that may wait at once. Each holds a connection. Further ones are answered at once. */
  private static final int WAITS_MAX = 2_000;

  private final Semaphore waits = new Semaphore(WAITS_MAX);
  private final Duration waitMax;
  private final CoordinationService service;
  private final Callers callers;
  private final RequesterForwarding forwarding;

  JobGate(
      CoordinationService service,
      Callers callers,
      RequesterForwarding forwarding,
      Duration waitMax) {
    this.waitMax = waitMax;
    this.service = service;
    this.callers = callers;
    this.forwarding = forwarding;
  }

  @Override
  public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
      throws IOException {
    if (!(request.getAttribute(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE)
            instanceof Map<?, ?> variables
        && variables.get("id") instanceof String text)) {
      return true;
    }
    JobId id = JobId.parse(text).orElseThrow(() -> notFound(text, request));
    Caller caller = callers.of(id, request, response);
    request.setAttribute(CALLER, caller);
    // That call falls back on the public outcome.
    boolean hasFallback = request.getServletPath().equals(JobController.PATH + "/" + text);
    Optional<Job> job = service.journal().find(id);
    if (job.filter(found -> caller.mayUse(found.spec())).isPresent()) {
      if (isCancellation(request)
          && !Access.isForwarded(request)
          && !job.orElseThrow().requester().equals(service.names().self())
          && service.journal().isOfAnotherRequester(id)) {
        forwarding.forwardToRequester(job.orElseThrow(), request, response);
        return false;
      }
      job = awaitIfPreferred(job.orElseThrow(), request, response);
    }
    if (job.isEmpty() && Access.isForwarded(request)) {
      // The forwarder goes on to the successors, which may know more than the outcome.
      hasFallback &= service.others().successors(id).isEmpty();
    } else if (job.isEmpty() && canForward(request)) {
      if (forwarding.forwardKnown(id, hasFallback, request, response)) {
        return false;
      }
      job = service.journal().find(id); // It may have been handed over to this peer meanwhile.
    }
    if (hasFallback || job.filter(found -> caller.mayUse(found.spec())).isPresent()) {
      return true;
    }
    throw notFound(text, request);
  }

  /** The job after the wait; empty if it was handed over to another peer meanwhile. */
  private Optional<Job> awaitIfPreferred(
      Job job, HttpServletRequest request, HttpServletResponse response) {
    Duration wait = WaitPreference.remaining(request, waitMax).orElse(null);
    if (wait == null || !waits.tryAcquire()) {
      return Optional.of(job);
    }
    try {
      response.setHeader("Preference-Applied", WaitPreference.format(wait));
      return service.await(job.id(), wait);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return Optional.of(job);
    } finally {
      waits.release();
    }
  }

  /** Peers forward no hand-over, and no call with a body. */
  private static boolean canForward(HttpServletRequest request) {
    return !request.getMethod().matches("PUT|POST") || isCancellation(request);
  }

  /** Peers that share a database can all read a job, but only its requester can end it. */
  private static boolean isCancellation(HttpServletRequest request) {
    return request.getMethod().equals("POST") && request.getServletPath().endsWith("/cancel");
  }

  private static ProblemException notFound(String id, HttpServletRequest request) {
    return request.getServletPath().startsWith(JobController.PATH)
        ? Parameters.jobNotFound(id)
        : Parameters.batchNotFound(id);
  }
}
