package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Intercepts every request for a single job or batch, so that no controller can forget the access
 * check of {@link Caller}. A job that the client may not access is treated as nonexistent. If the
 * job is in this peer's store, this peer serves it, even if another peer accepted it, since peers
 * may share a database. Otherwise the response is the outcome from the ledger, or a 404 that names
 * the job's requester.
 *
 * <p>A read with {@code Prefer: wait} blocks here until the job has finished, so the controllers
 * need not handle that header.
 */
@Component
final class JobGate implements HandlerInterceptor, WebMvcConfigurer {

  private final Duration maxWait;
  private final Waits waits;
  private final JobReader store;
  private final PeerNames names;
  private final JobViews views;

  JobGate(
      Waits waits, JobReader store, PeerNames names, JobViews views, RestProperties properties) {
    this.maxWait = properties.maxWait();
    this.waits = waits;
    this.store = store;
    this.names = names;
    this.views = views;
  }

  @Override
  public void addInterceptors(InterceptorRegistry registry) {
    registry.addInterceptor(this);
  }

  @Override
  public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
      throws IOException {
    if (!(handler instanceof HandlerMethod method && isAboutOneJob(method))) {
      return true;
    }
    var variables =
        (Map<?, ?>) request.getAttribute(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE);
    String text = String.valueOf(variables.get("id"));
    JobId id = JobId.parse(text).orElseThrow(() -> notFound(text, request));
    if (takesOptions(method) && request.getInputStream().read() >= 0) {
      // Reject a body, because any options in it would be silently ignored.
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "This call takes no body. Put new options in the query string, as in"
              + " ?attemptTimeout=2h.");
    }
    // GET /jobs/{id} can fall back on the public outcome.
    boolean hasFallback =
        !request.getMethod().equals("DELETE")
            && request.getServletPath().equals(JobController.PATH + "/" + text);
    Job job = store.find(id).orElse(null);
    if (job != null && Parameters.caller(request).mayUse(job.spec())) {

      awaitIfPreferred(job, request, response);
      return true;
    }
    if (hasFallback && views.broadcastOutcome(id).isPresent()) {
      return true;
    }
    // The response depends only on the id, so it does not reveal whether this store has the job.
    String requesters = otherRequesters(id);
    if (requesters.isEmpty()) {
      throw notFound(text, request);
    }
    throw ProblemException.of(
        request.getServletPath().startsWith(JobController.PATH)
            ? ProblemType.JOB_NOT_FOUND
            : ProblemType.BATCH_NOT_FOUND,
        "This peer does not have %s for this client. Send the request to its requester, %s, unless both peers share a database."
            .formatted(id, requesters));
  }

  /**
   * Returns the names of the other peers that may have created the job id. Several can match,
   * because a job id contains only a few bits of its requester's peer id.
   */
  private String otherRequesters(JobId id) {
    return id.mayBelongTo(names.self())
        ? ""
        : names.peers().stream()
            .filter(id::mayBelongTo)
            .map(names::label)
            .collect(Collectors.joining(" or "));
  }

  private static boolean isAboutOneJob(HandlerMethod method) {
    return Stream.of(method.getMethodParameters())
        .anyMatch(
            it ->
                it.getParameterType() == JobId.class
                    && it.hasParameterAnnotation(PathVariable.class));
  }

  private void awaitIfPreferred(Job job, HttpServletRequest request, HttpServletResponse response) {
    WaitPreference.ofRead(request, maxWait)
        .filter(limit -> waits.await(job, limit).isPresent())
        .ifPresent(limit -> response.setHeader("Preference-Applied", WaitPreference.format(limit)));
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
