package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobReader;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessRules;
import io.grapevine.rest.access.Forwardable;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;

/**
 * Intercepts every call about one job or batch, so that no controller can forget the access check
 * of {@link Caller}. For a client that may not use a job, the job does not exist. If this peer's
 * store has the job, this peer answers, even if another peer accepted the job, since peers may
 * share a database. Otherwise the call is forwarded to the requester.
 *
 * <p>A read with {@code Prefer: wait} waits here until the job has ended, so the controllers need
 * not know that preference.
 */
public final class JobGate implements HandlerInterceptor {
  /** The attribute of the request that has the {@link Caller}. */
  public static final String CALLER = "grapevine.caller";

  /**
   * The maximum number of concurrent long polls, since each holds a connection. Further reads are
   * answered without waiting.
   */
  private static final int MAX_WAITS = 2_000;

  private final Semaphore waits = new Semaphore(MAX_WAITS);
  private final Duration maxWait;
  private final CoordinationService service;
  private final JobReader store;
  private final Callers callers;
  private final RequesterForwarding forwarding;

  JobGate(
      CoordinationService service,
      JobReader store,
      Callers callers,
      RequesterForwarding forwarding,
      Duration maxWait) {
    this.maxWait = maxWait;
    this.service = service;
    this.store = store;
    this.callers = callers;
    this.forwarding = forwarding;
  }

  @Override
  public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
      throws IOException {
    if (!(handler instanceof HandlerMethod method && AccessRules.isAboutOneJob(method))) {
      return true;
    }
    var variables =
        (Map<?, ?>) request.getAttribute(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE);
    String text = String.valueOf(variables.get("id"));
    boolean isForwardable = method.hasMethodAnnotation(Forwardable.class);
    JobId id = JobId.parse(text).orElseThrow(() -> notFound(text, request));
    if (isForwardable && takesOptions(method) && request.getInputStream().read() >= 0) {
      // A forwarded call has no body, so options in it would be lost.
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "This call has no body. Put new options into the query, as in ?attemptTimeout=2h.");
    }
    Caller caller = callers.of(id, request, response);
    request.setAttribute(CALLER, caller);
    // GET /jobs/{id} can fall back on the public outcome.
    boolean hasFallback =
        !request.getMethod().equals("DELETE")
            && request.getServletPath().equals(JobController.PATH + "/" + text);
    Job job = store.find(id).orElse(null);
    if (job != null && caller.mayUse(job.spec())) {

      awaitIfPreferred(id, request, response);
      return true;
    }
    // A call is forwarded once at most.
    if (job == null
        && isForwardable
        && !Access.isForwarded(request)
        && forwarding.forwardKnown(id, hasFallback, request, response)) {
      return false;
    }
    if (hasFallback) {
      return true;
    }
    throw notFound(text, request);
  }

  private void awaitIfPreferred(
      JobId id, HttpServletRequest request, HttpServletResponse response) {
    Duration wait = WaitPreference.remaining(request, maxWait).orElse(null);
    if (wait == null || !waits.tryAcquire()) {
      return;
    }
    try {
      response.setHeader("Preference-Applied", WaitPreference.format(wait));
      var _ = service.await(id, wait);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    } finally {
      waits.release();
    }
  }

  private static boolean takesOptions(HandlerMethod method) {
    return List.of(method.getMethod().getParameterTypes()).contains(SubmissionParameters.class);
  }

  private static ProblemException notFound(String id, HttpServletRequest request) {
    return request.getServletPath().startsWith(JobController.PATH)
        ? Parameters.jobNotFound(id)
        : Parameters.batchNotFound(id);
  }
}
