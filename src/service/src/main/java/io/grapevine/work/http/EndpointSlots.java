package io.grapevine.work.http;

import io.grapevine.job.Content;
import io.grapevine.job.selection.Readiness;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpHeaders;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * How many jobs an endpoint can run at once, while that is fewer than usual. The endpoint says so
 * with the header {@code Grapevine-Slots} on any response, for example while it replaces one of its
 * processes. It is then asked with {@code OPTIONS} until it leaves the header out. Work types with
 * the same URL share one instance. Thread-safe.
 */
public final class EndpointSlots {
  private static final int ALL = Integer.MAX_VALUE;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration POLL_LIMIT = Duration.ofSeconds(5);
  private static final int MAX_BODY_SIZE = 4_096;

  private final HttpEndpoint endpoint;
  private final BoundedHttpClient client;
  private final AtomicInteger slots = new AtomicInteger(ALL);
  private volatile String reason = "the endpoint has no slot ready";

  public EndpointSlots(HttpEndpoint endpoint, BoundedHttpClient client) {
    this.endpoint = endpoint;
    this.client = client;
  }

  /** Applies the endpoint's present limit to a readiness. */
  Readiness limit(Readiness usual) {
    int now = slots.get();
    if (now == 0) {
      return Readiness.unavailable(reason);
    }
    return now == ALL || usual.slots() > 0 ? usual : usual.withSlots(now);
  }

  /** Responses may overtake each other, so one of a job can only lower the limit. */
  void heard(ClassicHttpResponse response) {
    int said = slotsIn(response);
    if (said < ALL && slots.getAndAccumulate(said, Math::min) == ALL) {
      Thread.ofVirtual()
          .name("grapevine-slots-" + endpoint.type())
          .start(this::pollUntilAllAreBack);
    }
  }

  private static int slotsIn(ClassicHttpResponse response) {
    String text = Responses.header(response, "Grapevine-Slots");
    return !text.isEmpty() && text.matches("[0-9]{1,6}") ? Integer.parseInt(text) : ALL;
  }

  private void pollUntilAllAreBack() {
    try {
      for (int said = ask(); said < ALL; said = ask()) {
        slots.set(said);
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (IOException | InterruptedException | JacksonException _) {
      // The next job or probe finds out whether the endpoint is down.
    } finally {
      slots.set(ALL);
    }
  }

  private int ask() throws IOException, InterruptedException {
    HttpUrl url = endpoint.url();
    HttpUriRequestBase request = url.request("OPTIONS");
    endpoint.headers().forEach(request::setHeader);
    return client.exchange(
        url,
        List.of(InetAddress.getAllByName(url.host())),
        request,
        POLL_LIMIT,
        response -> {
          if (Content.isJson(Responses.header(response, HttpHeaders.CONTENT_TYPE))) {
            reason =
                JsonMapper.shared()
                    .readTree(Responses.body(response, MAX_BODY_SIZE))
                    .path("error")
                    .stringValue(reason);
          }
          return slotsIn(response);
        });
  }
}
