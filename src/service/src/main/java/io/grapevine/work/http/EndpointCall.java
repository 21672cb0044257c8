package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.DiskFullException;
import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.limits.Backoff;
import io.grapevine.limits.RetryDelay;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.HttpHeaders;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ContentDisposition;
import tools.jackson.databind.JsonNode;

/**
 * Sends one job to an endpoint and waits for the result. If the endpoint responds with 202 and a
 * {@code Location}, that URL is polled for progress. If the job is aborted before it finishes, a
 * {@code DELETE} is sent to that URL. Not thread-safe.
 */
final class EndpointCall {
  private static final Backoff FIRST_DELAY =
      new Backoff(Duration.ofMillis(100), Duration.ofSeconds(1));

  /**
   * The timeout of the {@code DELETE}. It is shorter than the grace period of an interrupted
   * handler.
   */
  private static final Duration DELETE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Margin added to request timeouts, so that the runner's interrupt at the job's time limit
   * arrives before the request times out. If the interrupt came second, it would abort the {@code
   * DELETE} that follows.
   */
  private static final Duration INTERRUPT_MARGIN = Duration.ofSeconds(1);

  /** Number of consecutive failed polls after which the job is considered lost. */
  private static final int MAX_FAILED_POLLS = 5;

  private static final int MAX_REDIRECTS = 5;

  private final HttpEndpoint endpoint;
  private final BoundedHttpClient client;
  private final EndpointSlots slots;
  private final WorkContext job;
  private Backoff delay = FIRST_DELAY;
  private boolean hasBegun;
  private long sentAt;
  private String trace = "";

  /** The URL for polling the accepted job, or null if no job is pending at the endpoint. */
  private @Nullable HttpUrl accepted;

  EndpointCall(
      HttpEndpoint endpoint, BoundedHttpClient client, EndpointSlots slots, WorkContext job) {
    this.slots = slots;
    this.endpoint = endpoint;
    this.client = client;
    this.job = job;
  }

  /**
   * Waits for the final response, of any status.
   *
   * @throws IOException if the endpoint cannot be reached any more
   */
  EndpointResponse await() throws IOException, InterruptedException {
    try {
      EndpointResponse response =
          send("POST", endpoint.url(), job.timeLeft().plus(INTERRUPT_MARGIN));
      HttpUrl url = endpoint.url();
      int redirects = 0;
      while (isPending(response) && redirects <= MAX_REDIRECTS) {
        hasBegun = true;
        url = next(url, response);
        report(response.json());
        if (response.status() == EndpointResponse.ACCEPTED) {
          accepted = url;
          Thread.sleep(response.retryAfter().filter(Duration::isPositive).orElseGet(this::delay));
        } else {
          redirects++;
        }
        response = poll(url);
        // The work has already begun, so a 429 only delays the next poll.
        while (response.status() == EndpointResponse.TOO_MANY_REQUESTS) {
          Thread.sleep(response.retryAfter().filter(Duration::isPositive).orElse(RetryDelay.FIRST));
          response = poll(url);
        }
      }
      accepted = null;
      return response;
    } finally {
      if (accepted != null) {
        cancel(accepted);
      }
    }
  }

  /**
   * Returns the stack trace of the aborted work, as reported in the response to the {@code DELETE}.
   * May be empty.
   */
  String trace() {
    return trace;
  }

  /**
   * Whether the endpoint has accepted the job, in which case later responses describe the outcome
   * of the work.
   */
  boolean hasBegun() {
    return hasBegun;
  }

  /**
   * Whether the result is still to be fetched. After the first 202, an endpoint need not repeat the
   * {@code Location} header.
   */
  private boolean isPending(EndpointResponse response) {
    return switch (response.status()) {
      case EndpointResponse.ACCEPTED -> response.location().isPresent() || accepted != null;
      case EndpointResponse.SEE_OTHER -> response.location().isPresent();
      default -> false;
    };
  }

  /**
   * Resolves the URL to poll next. A {@code Location} on another origin is refused, because that
   * server would see the job's id and the configured headers.
   */
  private HttpUrl next(HttpUrl url, EndpointResponse response) {
    if (response.location().isEmpty()) {
      return url;
    }
    String fault = "is not a URL";
    try {
      HttpUrl next = url.resolve(response.location().get());
      if (next.hasOriginOf(endpoint.url())) {
        return next;
      }
      fault = "points to another host";
    } catch (WorkFailedException malformed) {
      // The exception's message would blame the client's input, so throw the one below instead.
    }
    throw WorkFailedException.retryable(
        "%s answered %s with a Location that %s; it has to be a path"
            .formatted(endpoint, response.status(), fault));
  }

  private EndpointResponse poll(HttpUrl url) throws IOException, InterruptedException {
    for (int failures = 1; ; failures++) {
      try {
        return send("GET", url, job.timeLeft().plus(INTERRUPT_MARGIN));
      } catch (BodyTooLargeException | ExchangeTimeoutException | DiskFullException unrecoverable) {
        throw unrecoverable;
      } catch (IOException broken) {
        if (failures == MAX_FAILED_POLLS) {
          throw broken;
        }
        Thread.sleep(delay());
      }
    }
  }

  /** The delay counts from the start of the last request, so an endpoint can use long polling. */
  private Duration delay() {
    Duration left = delay.delay().minusNanos(System.nanoTime() - sentAt);
    delay = delay.next();
    return left.isNegative() ? Duration.ZERO : left;
  }

  private void cancel(HttpUrl url) {
    try {
      JsonNode last = send("DELETE", url, DELETE_TIMEOUT).json();
      job.log(last.path("log").stringValue(""));
      trace = last.path("trace").stringValue("");
    } catch (IOException ignored) {
      // Cancelling is best effort, and the endpoint need not support DELETE.
    } catch (InterruptedException again) {
      Thread.currentThread().interrupt();
    }
  }

  private EndpointResponse send(String method, HttpUrl url, Duration limit)
      throws IOException, InterruptedException {
    sentAt = System.nanoTime();
    HttpUriRequestBase request = url.request(method);
    endpoint.headers().forEach(request::setHeader);
    request.setHeader("Grapevine-Job", job.attempt().job());
    request.setHeader("Grapevine-Attempt", job.attempt().number());
    request.setHeader("Grapevine-Time-Left", job.timeLeft().toMillis());
    job.trace().ifPresent(trace -> request.setHeader("traceparent", trace.text()));
    if ("POST".equals(method)) {
      setBody(request);
      if (job.isPiped()) {
        request.setHeader("Grapevine-Piped", true);
      }
    }
    return client.exchange(
        url,
        List.of(InetAddress.getAllByName(url.host())),
        request,
        limit,
        response -> {
          slots.onResponse(response);
          return EndpointResponse.read(response, job);
        });
  }

  private void setBody(HttpUriRequestBase request) {
    Content payload = job.payload();
    Supplier<Stream<Bytes>> pieces;
    if (FormWriter.isNeededFor(payload)) {
      FormWriter form = new FormWriter(payload);
      request.setHeader(HttpHeaders.CONTENT_TYPE, form.mediaType());
      pieces = () -> form.pieces(job::payloadTree);
    } else {
      boolean isPresentable = EndpointResponse.isValidHeaderValue(payload.mediaType());
      request.setHeader(
          HttpHeaders.CONTENT_TYPE, isPresentable ? payload.mediaType() : Content.JSON);
      payload
          .fileName()
          .ifPresent(
              name ->
                  request.setHeader(
                      "Content-Disposition",
                      ContentDisposition.attachment().filename(name, UTF_8).build()));
      pieces = () -> Stream.of(payload.bytes());
    }
    request.setEntity(
        new EntityTemplate(
            pieces.get().mapToLong(Bytes::size).sum(),
            null,
            null,
            out -> {
              for (Iterator<Bytes> each = pieces.get().iterator(); each.hasNext(); ) {
                each.next().stream().transferTo(out);
              }
            }));
  }

  /**
   * Reports the progress and log output from a body such as {@code {"percent": 40, "message": "page
   * 4", "log": "new lines\n"}}.
   */
  private void report(JsonNode update) {
    job.log(update.path("log").stringValue(""));
    if (update.has("percent") || update.has("message")) {
      job.progress((int) update.path("percent").asDouble(0), update.path("message").asString(""));
    }
  }
}
