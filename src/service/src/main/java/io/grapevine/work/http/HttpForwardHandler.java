package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.DiskFullException;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Posts the payload to an HTTP endpoint and returns its response, so that a work type can be
 * written in any language. The only time limit is the job's own. The contract, with the headers and
 * the meaning of each status, is in {@code docs/reference/work-types.md}.
 */
public final class HttpForwardHandler implements ReadinessReporter {
  private final HttpEndpoint endpoint;
  private final BoundedHttpClient client;
  private final EndpointHealth health;
  private final EndpointSlots slots;

  /** A hash of the payload schema, used to distinguish it from other workers' schemas. */
  private final String schemaVersion;

  private final Readiness ready;
  private final CircuitBreaker breaker = new CircuitBreaker(System::nanoTime);

  /**
   * @param client the HTTP client, which may be shared between handlers
   * @param slots the slots shared by the handlers whose endpoints have the same URL
   */
  public HttpForwardHandler(HttpEndpoint endpoint, BoundedHttpClient client, EndpointSlots slots) {
    this.slots = slots;
    this.schemaVersion = Failure.schemaVersion(endpoint.payloadSchema());
    this.ready =
        new Readiness(
                new Attributes(new TreeMap<>(Map.of(Failure.SCHEMA_ATTRIBUTE, schemaVersion))))
            .withSlots(0, Digest.of(endpoint.url().uri().toString().getBytes(UTF_8)).hex());
    this.endpoint = endpoint;
    this.client = client;
    this.health = new EndpointHealth(endpoint);
  }

  @Override
  public WorkType type() {
    return endpoint.type();
  }

  @Override
  public String description() {
    return endpoint.description();
  }

  @Override
  public String payloadSchema() {
    return endpoint.payloadSchema();
  }

  @Override
  public @Nullable String example() {
    return endpoint.example();
  }

  @Override
  public boolean enforcesSchema() {
    return endpoint.enforcesSchema();
  }

  @Override
  public int concurrency() {
    return endpoint.concurrency();
  }

  @Override
  public Readiness readiness(Requirements wanted) {
    return health
        .obstacle()
        .or(this::backoff)
        .map(Readiness::unavailable)
        .orElseGet(() -> slots.limit(breaker.isClosed() ? ready : ready.withSlots(1)));
  }

  private Optional<String> backoff() {
    return breaker.isOpen()
        ? Optional.of(endpoint + " closed the connection without an answer")
        : Optional.empty();
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    Lock lock = breaker.lockFor(job.attempt().job());
    lock.lockInterruptibly();
    try {
      Optional<String> backoff = backoff();
      if (backoff.isPresent()) {
        throw WorkFailedException.deferred(backoff.get());
      }
      return forward(job);
    } finally {
      lock.unlock();
    }
  }

  private WorkResult forward(WorkContext job) throws InterruptedException {
    EndpointCall call = new EndpointCall(endpoint, client, slots, job);
    EndpointResponse response;
    try {
      response = call.await();
    } catch (IOException fault) {
      throw failure(fault, job, call.hasBegun()).withTrace(call.trace());
    } catch (InterruptedException stopped) {
      if (call.trace().isEmpty()) {
        throw stopped;
      }
      throw WorkFailedException.retryable("the work was interrupted").withTrace(call.trace());
    }
    health.reached();
    breaker.answered(job.attempt().job());
    if (response.isSuccess()) {
      return new WorkResult(response.content());
    }
    JsonNode body = response.json();
    job.log(body.path("log").stringValue(""));
    throw failure(response, call.hasBegun()).withTrace(body.path("trace").stringValue(""));
  }

  private WorkFailedException failure(IOException fault, WorkContext job, boolean hasBegun) {
    String detail = endpoint + " " + BoundedHttpClient.describe(fault);
    if (health.failed(fault) && !hasBegun) {
      return WorkFailedException.deferred(detail);
    }
    return switch (fault) {
      case BodyTooLargeException _ ->
          WorkFailedException.permanent(endpoint + ": " + fault.getMessage());
      case ExchangeTimeoutException _, DiskFullException _, DamagedDataException _ ->
          WorkFailedException.retryable(detail);
      default -> {
        if (!job.isCancelled()) {
          breaker.lost(job.attempt().job());
        }
        yield new WorkFailedException(
            Failure.transientFailure(FailureCode.POSSIBLY_STARTED, detail));
      }
    };
  }

  private WorkFailedException failure(EndpointResponse response, boolean hasBegun) {
    // Rate limits and configuration errors concern the endpoint, so their message names it. Other
    // errors concern the job, and are passed on unchanged.
    String detail =
        response
            .error()
            .filter(_ -> !response.isMisconfigured() && !response.isLimit())
            .orElse(endpoint + " " + response.describe());
    JsonNode body = response.json();
    if (body.path("mismatch").booleanValue(false)) {
      return new WorkFailedException(Failure.mismatch(schemaVersion, detail));
    }
    if (!body.path("started").booleanValue(true)) {
      return WorkFailedException.deferred(detail);
    }
    if (!response.isRetryable()) {
      return WorkFailedException.badInput(detail);
    }
    if (!body.path("retry").booleanValue(true)) {
      return WorkFailedException.permanent(detail);
    }
    if (response.isMisconfigured()) {
      detail += " (check the URL and the headers configured on the worker)";
    }
    return response.retry(detail, hasBegun);
  }

  @Override
  public boolean needsNewThread() {
    return false;
  }
}
