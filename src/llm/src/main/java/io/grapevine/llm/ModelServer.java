package io.grapevine.llm;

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
import org.apache.hc.core5.http.HttpEntity;
import tools.jackson.databind.JsonNode;

/**
 * A model server of this machine. It turns the server's errors into failures of jobs. Thread-safe.
 */
final class ModelServer {
  private static final Set<Integer> KEY_REFUSED = Set.of(401, 403);

  /** The statuses with which an HTTP server refuses a path or method that it does not know. */
  private static final Set<Integer> NO_ROUTE = Set.of(404, 405, 501);

  /** The number of requests in progress, for all models together. */
  final AtomicInteger running = new AtomicInteger();

  private final ServerClient client;
  private final ServerWatch watch;

  /**
   * @param background the executor that runs the blocking probes of the server
   */
  ModelServer(ServerClient client, Executor background) {
    this.client = client;
    this.watch =
        new ServerWatch(
            client.toString(), client::look, client::abortAll, background, System::nanoTime);
  }

  /** What the server offers; empty if it is not there. Never waits. */
  Optional<ServerState> state() {
    return watch.state();
  }

  /**
   * Posts a request, and returns the server's answer.
   *
   * @throws WorkFailedException if there is none; it is final only if the server rejects the
   *     request
   */
  WorkResult post(String path, HttpEntity body, WorkContext job) throws InterruptedException {
    EndpointResponse response;
    try {
      response = client.send(path, body, job.timeLeft(), it -> EndpointResponse.read(it, job));
    } catch (ServerClient.HangException silent) {
      throw WorkFailedException.retryable("the model server has stopped answering");
    } catch (IOException fault) {
      watch.failed();
      String detail = "the model server " + BoundedHttpClient.describe(fault);
      // A server that refuses the connection has done nothing, and may be back soon.
      throw fault instanceof ConnectException
          ? WorkFailedException.deferred(detail)
          : WorkFailedException.retryable(detail);
    }
    if (!response.isSuccess()) {
      if (response.isRetryable() && !response.isLimit()) {
        watch.failed();
      }
      throw failure(response);
    }
    if (!response.content().isJson()) {
      throw WorkFailedException.retryable("the model server sent no JSON");
    }
    return new WorkResult(response.content());
  }

  private static WorkFailedException failure(EndpointResponse response) {
    if (KEY_REFUSED.contains(response.status())) {
      // The server's text may quote the key.
      return onlyElsewhere(
          "the model server answered %s: it needs another grapevine.inference.key at this worker"
              .formatted(response.status()));
    }
    JsonNode error = response.json().path("error");
    // A known call for an unknown model gives 404 too, but with an error in the form of the API.
    if (NO_ROUTE.contains(response.status()) && error.isMissingNode()) {
      return onlyElsewhere("its model server does not have this call; another kind of server may");
    }
    String message = error.path("message").stringValue(response.error().orElse("without a reason"));
    return response.isRetryable()
        ? response.retry(
            "the model server answered %s: %s".formatted(response.status(), message), false)
        : WorkFailedException.badInput(message);
  }

  /** The same request would fail here again, so only other machines get it. */
  private static WorkFailedException onlyElsewhere(String detail) {
    return WorkFailedException.unreachable(detail).after(Failure.MAX_RETRY_AFTER);
  }
}
