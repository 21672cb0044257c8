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
 * Tracks a temporary reduction of an endpoint's concurrency. The endpoint reports it in the {@code
 * Grapevine-Slots} header of any response, for example while it replaces one of its processes. It
 * is then polled with {@code OPTIONS} until it omits the header. Work types with the same URL share
 * one instance. Thread-safe.
 */
public final class EndpointSlots {
  private static final int ALL = Integer.MAX_VALUE;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_BODY_SIZE = 4_096;

  private final HttpEndpoint endpoint;
  private final BoundedHttpClient client;
  private final AtomicInteger slots = new AtomicInteger(ALL);
  private volatile String reason = "the endpoint has no free slot";

  public EndpointSlots(HttpEndpoint endpoint, BoundedHttpClient client) {
    this.endpoint = endpoint;
    this.client = client;
  }

  /** Applies the endpoint's current slot limit to the given readiness. */
  Readiness limit(Readiness usual) {
    int now = slots.get();
    if (now == 0) {
      return Readiness.unavailable(reason);
    }
    return now == ALL || usual.slots() > 0 ? usual : usual.withSlots(now);
  }

  /**
   * Updates the limit from a job's response. Responses can arrive out of order, so they can only
   * lower the limit; only polling raises it.
   */
  void onResponse(ClassicHttpResponse response) {
    int reported = slotsIn(response);
    if (reported < ALL && slots.getAndAccumulate(reported, Math::min) == ALL) {
      Thread.ofVirtual().name("grapevine-slots-" + endpoint.type()).start(this::pollUntilUnlimited);
    }
  }

  private static int slotsIn(ClassicHttpResponse response) {
    String text = Responses.header(response, "Grapevine-Slots");
    return !text.isEmpty() && text.matches("[0-9]{1,6}") ? Integer.parseInt(text) : ALL;
  }

  private void pollUntilUnlimited() {
    try {
      for (int reported = poll(); reported < ALL; reported = poll()) {
        slots.set(reported);
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (IOException | InterruptedException | JacksonException _) {
      // Ignore the failure. The next job or probe will detect whether the endpoint is down.
    } finally {
      slots.set(ALL);
    }
  }

  private int poll() throws IOException, InterruptedException {
    HttpUrl url = endpoint.url();
    HttpUriRequestBase request = url.request("OPTIONS");
    endpoint.headers().forEach(request::setHeader);
    return client.exchange(
        url,
        List.of(InetAddress.getAllByName(url.host())),
        request,
        POLL_TIMEOUT,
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
