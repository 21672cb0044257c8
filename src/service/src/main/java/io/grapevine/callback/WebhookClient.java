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
 * Posts the signed message that a job has ended. Safe for use by many threads.
 *
 * <p>A client chooses the URL, so each request could be a server-side request forgery. The name of
 * the receiver is therefore resolved anew for each request, and only addresses that the {@link
 * TargetPolicy} allows are dialled, which defeats DNS rebinding. Redirects are not followed, and
 * nothing of the response but its status reaches the client.
 */
public final class WebhookClient implements AutoCloseable {
  /** Longest time for one attempt, from the name lookup to the headers of the response. */
  static final Duration TIME_LIMIT = Duration.ofSeconds(15);

  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

  /** Longest time that a submission waits for the name server. */
  private static final Duration CHECK_LIMIT = Duration.ofSeconds(2);

  private static final int MAX_URL_LENGTH = 2_048;
  private static final int MAX_ERROR_LENGTH = 500;

  private final TargetAddresses addresses;
  private final BoundedHttpClient http;
  private final UnaryOperator<String> secrets;
  private final InstantSource clock;

  /**
   * @param tls the TLS context that decides which https servers are trusted
   * @param secrets a function that gives the signing secret for the name of a client, as {@code
   *     whsec_} and Base64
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
    // The sender limits the number of requests.
    this.http = new BoundedHttpClient(tls, CONNECT_LIMIT, Integer.MAX_VALUE);
    this.secrets = secrets;
    this.clock = clock;
  }

  /**
   * Why no callback could be sent to this URL; empty if one probably can. A name that cannot be
   * resolved is accepted, since the receiver may be up by the time the job ends.
   */
  Optional<String> objection(String url) throws InterruptedException {
    if (url.length() > MAX_URL_LENGTH) {
      return Optional.of("the URL has more than %s characters".formatted(MAX_URL_LENGTH));
    }
    try {
      HttpUrl target = HttpUrl.parse(url);
      return addresses.refusal(
          target.host(), target.port(), System.nanoTime() + CHECK_LIMIT.toNanos());
    } catch (WorkFailedException malformed) {
      return Optional.of(String.valueOf(malformed.getMessage()));
    }
  }

  /**
   * Makes one attempt for a finished job that has a callback. Takes {@link #TIME_LIMIT} at most.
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

  /** Creates a failure with a truncated message, which may quote a certificate of any length. */
  private static DeliveryResult failed(String error) {
    return new DeliveryResult.Failed(
        error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH)));
  }

  private HttpUriRequestBase request(HttpUrl url, Job job)
      throws EmptyWebhookSecretException, WebhookSigningException {
    // A job ends once, so its id identifies the message in all attempts and at all requesters.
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
   * Builds the body, as the schema {@code CallbackMessage} of the OpenAPI contract defines it. The
   * detail of a failure is left out along with the result, since it may quote the payload or the
   * output of the job.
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
      return new DeliveryResult.Failed(error + " Callbacks follow no redirect; use the final URL.");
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
