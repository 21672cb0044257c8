package io.grapevine.llm.api;

import static io.grapevine.limits.Comparables.min;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobReader;
import io.grapevine.coordination.JobRequest;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.llm.worker.InferenceHandler;
import io.grapevine.llm.worker.ModelCall;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.jobs.LiveResponses;
import io.grapevine.rest.jobs.Submissions;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.RequestMethod;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.RequestMappingInfo;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;

/**
 * Has language models answer. A machine that has served the conversation before is preferred, since
 * its cache is warm.
 */
@RestController
final class InferenceController {

  /** The client decides how long it waits; this is for those that wait forever. */
  private static final Duration MAX_TIMEOUT = Duration.ofHours(1);

  /** After a start, a machine may bid before its models are known here. */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(2);

  /** The wait for a model that was there a while ago. Proxies hang up after a minute. */
  private static final Duration RETURN_TIME = Duration.ofSeconds(45);

  /** Attempts for a request whose servers restart or hang, even if only one has the model. */
  private static final int MIN_ATTEMPTS = 3;

  private static final Bytes USAGE_COMMENT =
      Bytes.wrap(InferenceHandler.USAGE_COMMENT.getBytes(UTF_8));

  private final CoordinationService service;
  private final JobReader store;
  private final Submissions submissions;
  private final LiveResponses responses;
  private final ModelDirectory models;
  private final UsageController usage;
  private final Duration timeout;
  private final int maxAttempts;
  private final Bytes conversationKey;

  InferenceController(
      CoordinationService service,
      JobReader store,
      Submissions submissions,
      LiveResponses responses,
      ModelDirectory models,
      UsageController usage,
      @Value("${grapevine.jobs.max-timeout:1h}") Duration maxTimeout,
      @Value("${grapevine.jobs.max-attempts:25}") int maxAttempts) {
    this.maxAttempts = maxAttempts;
    this.service = service;
    this.store = store;
    this.submissions = submissions;
    this.responses = responses;
    this.models = models;
    this.usage = usage;
    this.timeout = min(MAX_TIMEOUT, maxTimeout);
    byte[] key = new byte[Digest.SIZE_BYTES];
    new SecureRandom().nextBytes(key);
    this.conversationKey = Bytes.wrap(key);
  }

  /** An annotation would have to repeat the table of the calls. */
  @Autowired
  void register(@Qualifier("requestMappingHandlerMapping") RequestMappingHandlerMapping mapping)
      throws NoSuchMethodException {
    mapping.registerMapping(
        RequestMappingInfo.paths(ModelCall.paths().toArray(String[]::new))
            .methods(RequestMethod.POST)
            .options(mapping.getBuilderConfiguration())
            .build(),
        this,
        InferenceController.class.getDeclaredMethod(
            "answer",
            InferenceBody.class,
            ApiClient.class,
            ClientConnection.class,
            HttpServletResponse.class));
  }

  @Requires(Right.SUBMIT)
  void answer(
      InferenceBody body,
      ApiClient caller,
      ClientConnection connection,
      HttpServletResponse response)
      throws IOException {
    InferenceCall call = InferenceCall.read(body.path(), body.json(), conversationKey);
    String client = caller.name();
    usage.requireTokens(client);
    JobId job = submissions.acceptWithoutPolicy(toJob(call, client)).id();
    body.files().passTo(job);
    Reply answer = new Reply(call, client, job, response);
    try {
      responses.send(job, answer, connection, response);
    } finally {
      store.find(job).ifPresent(answer::ended);
    }
  }

  /** The answer to one call. */
  private final class Reply implements LiveResponses.Listener {
    private final InferenceCall call;
    private final String client;
    private final JobId job;
    private final HttpServletResponse response;
    private final TokenCount tokens = new TokenCount();
    private Duration servedAt = Duration.ZERO;
    private boolean hasOutput;
    private boolean isRecorded;

    Reply(InferenceCall call, String client, JobId job, HttpServletResponse response) {
      this.client = client;
      this.call = call;
      this.job = job;
      this.response = response;
    }

    /** Without a machine no stream begins, since clients repeat a request by its status. */
    @Override
    public Optional<MediaType> waited(Duration time) {
      String model = call.model();
      boolean hasWorker = store.find(job).flatMap(Job::openAttempt).isPresent();
      if (!hasWorker && time.toMillisPart() == 0) {
        // Once a second, or a key could queue any number of requests while it has tokens.
        usage.requireTokens(client);
      }
      if (hasWorker || models.find(model).isPresent()) {
        servedAt = time;
        MediaType stream =
            call.call().isOllama() ? MediaType.APPLICATION_NDJSON : MediaType.TEXT_EVENT_STREAM;
        return call.isStreamed() ? Optional.of(stream) : Optional.empty();
      }
      Duration patience = models.wasServed(model) ? RETURN_TIME : SEARCH_TIME;
      if (time.minus(servedAt).compareTo(patience) >= 0) {
        service.cancel(job, "No machine has the model " + model + ".");
        throw models.missing(model);
      }
      return Optional.empty();
    }

    @Override
    public boolean passes(Bytes piece) {
      hasOutput = true;
      tokens.add(piece);
      return !piece.slice(0, Math.min(piece.size(), USAGE_COMMENT.size())).equals(USAGE_COMMENT);
    }

    /** A request counts if a model has worked for it, also when its client has left. */
    @Override
    public void ended(Job last) {
      if (!isRecorded && last.worker() != null && call.call().kind() != ModelCall.Kind.LOOKUP) {
        AttemptEnd end = last.attempts().getLast().end();
        if (hasOutput || end == null || end == AttemptEnd.CANCELLED) {
          usage.record(last, call.payload(), tokens);
        }
      }
      isRecorded = true;
    }

    @Override
    public ProblemException explained(ProblemException problem) {
      boolean hasFailed = problem.type() == ProblemType.JOB_FAILED;
      if ((hasFailed || problem.type() == ProblemType.JOB_REFUSED)
          && !hasOutput
          && models.find(call.model()).isEmpty()) {
        return models.missing(call.model());
      }
      if (hasFailed) {
        // Each machine has had its try. OpenAI's and Anthropic's clients obey this.
        response.setHeader("X-Should-Retry", "false");
      }
      return problem;
    }
  }

  private JobRequest toJob(InferenceCall call, String client) {
    int machines = models.find(call.model()).map(entry -> entry.machines().size()).orElse(0);
    return new JobRequest(
        InferenceHandler.TYPE,
        call.payload(),
        JobOptions.builder()
            .timeout(timeout)
            .maxAttempts(Math.min(maxAttempts, Math.max(MIN_ATTEMPTS, machines)))
            .labels(Map.of("model", call.model()))
            .delivery(Delivery.LIVE)
            .requirements(call.requirements())
            .build(),
        client,
        null);
  }
}
