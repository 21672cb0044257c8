package io.grapevine.llm;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.EndpointResponse;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A model server used by this worker. Translates the server's errors into job failures.
 * Thread-safe.
 */
final class ModelServer {
  private static final Set<Integer> KEY_REFUSED = Set.of(401, 403);

  /** The HTTP statuses that indicate an unknown path or an unsupported method. */
  private static final Set<Integer> NO_ROUTE = Set.of(404, 405, 501);

  /** LM Studio reports an unknown path with status 200, and only this text identifies the error. */
  private static final String LM_STUDIO_NO_ROUTE = "Unexpected endpoint";

  /** The number of requests in progress, for all models together. */
  final AtomicInteger running = new AtomicInteger();

  private final ServerClient client;
  private final ServerWatch watch;

  /**
   * @param background the executor that runs the blocking probes of the server
   */
  ModelServer(ServerClient client, Executor background) {
    this.client = client;
    this.watch = new ServerWatch(client.toString(), client::probe, background, System::nanoTime);
  }

  /** Returns the last known state of the server, or empty if it is unavailable. Never blocks. */
  Optional<ServerState> state() {
    return watch.state();
  }

  /**
   * Posts a request and returns the server's response.
   *
   * @throws WorkFailedException if the request fails; the failure is permanent only if the server
   *     rejects the request as invalid
   */
  WorkResult post(String path, JsonNode body, WorkContext job) throws InterruptedException {
    EndpointResponse response = send(path, body, job);
    if (!response.isSuccess()) {
      throw failure(response);
    }
    Optional<String> error = ReportedError.in(response.content());
    if (error.isPresent()) {
      throw error.get().startsWith(LM_STUDIO_NO_ROUTE)
          ? unsupported()
          : WorkFailedException.retryable(
              "the model server answered %s with an error: %s"
                  .formatted(response.status(), error.get()));
    }
    return new WorkResult(response.content());
  }

  /**
   * Checks that Ollama would not shorten a prompt.
   *
   * @throws WorkFailedException if it would, or if the check fails
   */
  void check(OllamaTrial trial, WorkContext job) throws InterruptedException {
    EndpointResponse response = send(trial.path(), trial.body(), job);
    // Other servers imitate Ollama's list of models, but lack its native endpoints.
    if (!response.isSuccess() && !NO_ROUTE.contains(response.status())) {
      throw failure(response);
    }
  }

  private EndpointResponse send(String path, JsonNode body, WorkContext job)
      throws InterruptedException {
    HttpEntity json =
        new ByteArrayEntity(
            JsonMapper.shared().writeValueAsBytes(body), ContentType.create(Content.JSON));
    EndpointResponse response;
    try {
      response = client.send(path, json, job.timeLeft(), it -> EndpointResponse.read(it, job));
    } catch (IOException fault) {
      watch.failed();
      String detail = "the model server " + BoundedHttpClient.describe(fault);
      // A refused connection means that no work was done, and the server may be back soon.
      throw fault instanceof ConnectException
          ? WorkFailedException.deferred(detail)
          : WorkFailedException.retryable(detail);
    }
    if (!response.isSuccess() && response.isRetryable() && !response.isLimit()) {
      watch.failed();
    }
    return response;
  }

  private static WorkFailedException failure(EndpointResponse response) {
    if (KEY_REFUSED.contains(response.status())) {
      // Omit the server's error message, which may quote the API key.
      return retryOnOtherWorker(
          "the model server answered %s: set a valid grapevine.inference.key on this worker"
              .formatted(response.status()));
    }
    JsonNode error = response.json().path("error");
    // An unknown model on a supported endpoint also returns 404, but with an OpenAI-style error
    // body.
    if (NO_ROUTE.contains(response.status())
        && (response.status() != 404 || error.isMissingNode())) {
      return unsupported();
    }
    String message = error.path("message").stringValue(response.error().orElse("without a reason"));
    return response.isRetryable()
        ? response.retry(
            "the model server answered %s: %s".formatted(response.status(), message), false)
        : WorkFailedException.badInput(message);
  }

  private static WorkFailedException unsupported() {
    return retryOnOtherWorker(
        "its model server does not support this endpoint; a different model server might");
  }

  /**
   * Creates a failure that is retried on other workers only, because the request would fail here
   * again.
   */
  private static WorkFailedException retryOnOtherWorker(String detail) {
    return WorkFailedException.unreachable(detail).after(Failure.MAX_RETRY_AFTER);
  }
}
