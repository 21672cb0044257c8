package io.grapevine.rest.inference;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.job.Bytes;
import io.grapevine.job.Delivery;
import io.grapevine.job.Digest;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.rest.jobs.LiveResponses;
import io.grapevine.rest.jobs.Submissions;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.work.models.InferenceHandler;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Has language models answer. A machine that has served the conversation before is preferred, since
 * its cache is warm.
 */
@RestController
final class InferenceController {

  /** The client decides how long it waits; this is for those that wait forever. */
  private static final Duration TIMEOUT_MAX = Duration.ofHours(1);

  /** After a start, a machine may bid before its models are known here. */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(2);

  private final CoordinationService service;
  private final Submissions submissions;
  private final LiveResponses responses;
  private final ModelDirectory models;
  private final Duration timeout;
  private final Bytes conversationKey;

  InferenceController(
      CoordinationService service,
      Submissions submissions,
      LiveResponses responses,
      ModelDirectory models,
      @Value("${grapevine.jobs.max-timeout:1h}") Duration timeoutMax) {
    this.service = service;
    this.submissions = submissions;
    this.responses = responses;
    this.models = models;
    this.timeout = min(TIMEOUT_MAX, timeoutMax);
    byte[] key = new byte[Digest.SIZE_BYTES];
    new SecureRandom().nextBytes(key);
    this.conversationKey = Bytes.wrap(key);
  }

  @PostMapping({
    "/v1/chat/completions",
    "/v1/completions",
    "/v1/embeddings",
    "/v1/responses",
    "/api/chat",
    "/api/generate",
    "/api/embed",
    "/api/embeddings",
    "/api/show"
  })
  void answer(HttpServletRequest request, HttpServletResponse response) throws IOException {
    // Not through Spring, which changes a body that is declared as a form, as curl does.
    byte[] body = request.getInputStream().readAllBytes();
    InferenceCall call = InferenceCall.read(request.getServletPath(), body, conversationKey);
    JobId job = submissions.accept(toJob(call, submissions.client(request))).id();
    try {
      responses.send(
          job,
          waited -> {
            if (waited.compareTo(SEARCH_TIME) >= 0
                && models.find(call.model()).isEmpty()
                && !hasWorker(job)) {
              service.cancel(job, "No machine has the model " + call.model() + ".");
              throw models.notFound(call.model());
            }
          },
          request,
          response);
    } catch (ProblemException failed) {
      boolean isWithoutWorker =
          failed.type() == ProblemType.JOB_REFUSED || failed.type() == ProblemType.JOB_FAILED;
      throw isWithoutWorker && models.find(call.model()).isEmpty()
          ? models.notFound(call.model())
          : failed;
    }
  }

  /** Whether a worker has the job now. */
  private boolean hasWorker(JobId job) {
    return service.find(job).flatMap(Job::liveAttempt).isPresent();
  }

  private JobRequest toJob(InferenceCall call, String client) {
    return new JobRequest(
        InferenceHandler.TYPE,
        call.payload(),
        JobOptions.builder()
            .timeout(timeout)
            .labels(Map.of("model", call.model()))
            .delivery(Delivery.LIVE)
            .requirements(call.requirements())
            .build(),
        client,
        null);
  }
}
