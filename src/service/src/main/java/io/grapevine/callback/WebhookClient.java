package io.grapevine.callback;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.EmptyWebhookSecretException;
import com.standardwebhooks.exceptions.WebhookSigningException;
import io.grapevine.job.Job;
import io.grapevine.job.Outcome;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.ExchangeTimeoutException;
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.NameResolver;
import io.grapevine.work.http.Responses;
import io.grapevine.work.http.TargetAddresses;
import io.grapevine.work.http.TargetPolicy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.NoRouteToHostException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Posts the signed webhook that reports a finished job. Thread-safe.
 *
 * <p>The client chooses the URL, so each request could be a server-side request forgery. The
 * receiver's host name is therefore resolved for each request, and only addresses that the {@link
 * TargetPolicy} allows are dialled, which defeats DNS rebinding. Redirects are not followed, and
 * the client sees only the response's status code.
 */
public final class WebhookClient implements AutoCloseable {
  /** Timeout of one attempt, from the DNS lookup to the response headers. */
  static final Duration TIME_LIMIT = Duration.ofSeconds(15);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /** Timeout of the DNS lookup that validates a callback URL at submission. */
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

  private static final int MAX_URL_LENGTH = 2_048;
  private static final int MAX_ERROR_LENGTH = 500;

  private final TargetAddresses addresses;
  private final BoundedHttpClient http;
  private final UnaryOperator<String> secrets;
  private final InstantSource clock;

  /**
   * @param tls the TLS context that decides which https servers are trusted
   * @param secrets maps a client name to its signing secret, which is Base64 with the prefix {@code
   *     whsec_}
   */
  public WebhookClient(
      TargetPolicy policy,
      NameResolver resolver,
      SSLContext tls,
      UnaryOperator<String> secrets,
      InstantSource clock) {
    this.addresses =
        new TargetAddresses(
            policy, resolver, "To allow it, add it to grapevine.callbacks.allowed-networks.");
    // No connection limit is needed here, because CallbackSender limits the number of concurrent
    // requests.
    this.http = new BoundedHttpClient(tls, CONNECT_TIMEOUT, Integer.MAX_VALUE);
    this.secrets = secrets;
    this.clock = clock;
  }

  /**
   * Returns the reason why the URL cannot be used for callbacks, or empty if it is acceptable. An
   * unresolvable host name is accepted, since the receiver may be up by the time the job finishes.
   */
  Optional<String> validateUrl(String url) throws InterruptedException {
    if (url.length() > MAX_URL_LENGTH) {
      return Optional.of("the URL has more than %s characters".formatted(MAX_URL_LENGTH));
    }
    try {
      HttpUrl target = HttpUrl.parse(url);
      return addresses.refusal(
          target.host(), target.port(), System.nanoTime() + LOOKUP_TIMEOUT.toNanos());
    } catch (WorkFailedException malformed) {
      return Optional.of(String.valueOf(malformed.getMessage()));
    }
  }

  /**
   * Makes one delivery attempt for a finished job that has a callback. Blocks for at most {@link
   * #TIME_LIMIT}.
   */
  DeliveryResult post(Job job) throws InterruptedException {
    long deadline = System.nanoTime() + TIME_LIMIT.toNanos();
    try {
      HttpUrl url = HttpUrl.parse(Objects.requireNonNull(job.spec().options().callback()));
      List<InetAddress> allowed = addresses.of(url.host(), url.port(), url.host(), deadline);
      Duration left = Duration.ofNanos(deadline - System.nanoTime());
      return http.exchange(url, allowed, request(url, job), left, this::result);
    } catch (WorkFailedException unreachable) {
      return failed("The receiver was not called: " + unreachable.getMessage());
    } catch (UncheckedIOException
        | EmptyWebhookSecretException
        | WebhookSigningException unsigned) {
      return failed("The callback cannot be signed: " + unsigned.getMessage());
    } catch (ExchangeTimeoutException late) {
      return failed("The receiver did not answer in %s seconds.".formatted(TIME_LIMIT.toSeconds()));
    } catch (NoRouteToHostException lost) {
      return failed("There is no route to the receiver.");
    } catch (IOException broken) {
      return failed("The receiver %s.".formatted(BoundedHttpClient.describe(broken)));
    }
  }

  /**
   * Creates a failure. The message is truncated, because it may quote a certificate of any length.
   */
  private static DeliveryResult failed(String error) {
    return new DeliveryResult.Failed(
        error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH)));
  }

  private HttpUriRequestBase request(HttpUrl url, Job job)
      throws EmptyWebhookSecretException, WebhookSigningException {
    // A job finishes only once, so its id is a stable message id across attempts and requesters.
    String id = job.id().toString();
    long timestamp = clock.instant().getEpochSecond();
    String body = message(job);
    Webhook signer = new Webhook(secrets.apply(job.spec().client()));

    HttpUriRequestBase request = url.request("POST");
    request.setHeader("User-Agent", "Grapevine");
    request.setHeader("webhook-id", id);
    request.setHeader("webhook-timestamp", Long.toString(timestamp));
    request.setHeader("webhook-signature", signer.sign(id, timestamp, body));
    request.setEntity(
        new ByteArrayEntity(body.getBytes(UTF_8), ContentType.create("application/json")));
    return request;
  }

  /**
   * Builds the body defined by the OpenAPI schema {@code CallbackMessage}. It omits the result and
   * the failure detail, which may quote the job's payload or output.
   */
  private static String message(Job job) {
    ObjectNode message = JsonMapper.shared().createObjectNode();
    message.put("type", job.spec().isBatch() ? "batch.ended" : "job.ended");
    message.put("timestamp", String.valueOf(job.finishedAt()));
    ObjectNode data = message.putObject("data");
    data.put("id", job.id().toString());
    data.put("type", job.spec().type().name());
    data.put("status", job.status().name());
    job.spec().options().labels().forEach(data.putObject("labels")::put);
    Optional.ofNullable(job.outcome())
        .map(Outcome::failure)
        .ifPresent(failure -> data.put("failureCode", failure.code().name()));
    return message.toString();
  }

  private DeliveryResult result(ClassicHttpResponse response) {
    int status = response.getCode();
    if (status / 100 == 2) {
      return new DeliveryResult.Accepted();
    }
    String error = "The receiver answered with status %s.".formatted(status);
    if (status == HttpStatus.SC_GONE) {
      return new DeliveryResult.Rejected(error);
    }
    if (status / 100 == 3) {
      return new DeliveryResult.Failed(error + " Redirects are not followed; use the final URL.");
    }
    Optional<Duration> asked =
        Responses.retryAfter(
            Responses.header(response, "Retry-After"), Responses.header(response, "Date"), clock);
    return new DeliveryResult.Failed(error, asked.orElse(Duration.ZERO));
  }

  @Override
  public void close() {
    http.close();
  }
}
