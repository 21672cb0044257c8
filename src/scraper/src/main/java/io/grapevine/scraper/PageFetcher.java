package io.grapevine.scraper;

import io.grapevine.job.data.WellFormedText;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.ExchangeTimeoutException;
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.NameResolver;
import io.grapevine.work.http.TargetAddresses;
import io.grapevine.work.http.TargetPolicy;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.NoRouteToHostException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.apache.hc.client5.http.ConnectTimeoutException;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.HttpHeaders;

/**
 * Fetches a page. {@link TargetAddresses} checks every target, including redirect targets. An
 * invalid URL or page is a permanent failure. If this worker cannot reach a target or is not
 * allowed to fetch it, another worker may try.
 */
final class PageFetcher implements AutoCloseable {
  private static final int MAX_REDIRECTS = 20;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_REASON_LENGTH = 200;

  private static final int MAX_ROBOTS_REDIRECTS = 5;

  /** The Accept header that browsers send. Some servers reject other values. */
  private static final String ACCEPT =
      "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

  private static final String ACCEPT_LANGUAGE = "en-US,en;q=0.5";

  private final ScrapeConfig config;
  private final TargetAddresses addresses;

  private final BoundedHttpClient client;
  private final PolitenessPolicy politeness;
  private final String userAgent;

  PageFetcher(
      ScrapeConfig config, NameResolver resolver, SSLContext tls, Supplier<Set<InetAddress>> own) {
    this.config = config;
    this.addresses =
        new TargetAddresses(
            new TargetPolicy(config.allowedTargets(), own),
            resolver,
            "To allow it, set grapevine.web-scrape.allowed-networks on the worker.");

    this.client =
        new BoundedHttpClient(
            tls,
            CONNECT_TIMEOUT,
            WebScrapeHandler.CONCURRENCY,
            new LenientParser(),
            LenientParser.LENGTH);
    this.politeness = new PolitenessPolicy(config.politeness(), this::robots);
    String contact = config.politeness().contact();
    this.userAgent =
        "Mozilla/5.0 (compatible; Grapevine%s)".formatted(contact.isEmpty() ? "" : "; +" + contact);
  }

  /**
   * Fetches a page, following redirects as browsers do. Waits until this worker may make a request
   * to the site.
   *
   * @throws WorkFailedException if the page cannot be fetched
   */
  FetchedPage fetch(PageRequest request, WorkContext job) throws InterruptedException {
    Set<String> visited = new HashSet<>();
    return follow(
        request, /* isRobots= */ false, target -> politeness.awaitPermit(target, visited, job));
  }

  /** Waits until a request may be made. */
  @FunctionalInterface
  private interface Gate {
    void pass(HttpUrl target) throws InterruptedException;
  }

  private FetchedPage robots(HttpUrl address) throws InterruptedException {
    return follow(
        new PageRequest(address.toString(), null, PolitenessPolicy.MAX_RULES_SIZE),
        /* isRobots= */ true,
        target -> {});
  }

  private FetchedPage follow(PageRequest request, boolean isRobots, Gate gate)
      throws InterruptedException {
    int maxRedirects = isRobots ? MAX_ROBOTS_REDIRECTS : MAX_REDIRECTS;
    long timeLeft = config.fetchTimeout().toNanos();

    HttpUrl target = HttpUrl.parse(request.url());

    for (int redirects = 0; redirects <= maxRedirects; redirects++) {
      gate.pass(target);
      long start = System.nanoTime();
      FetchedPage page = get(target, request, isRobots, start + timeLeft);
      Optional<HttpUrl> next = redirect(page);
      if (next.isEmpty()) {
        return page;
      }
      target = next.get();
      timeLeft -= System.nanoTime() - start;
    }
    throw WorkFailedException.permanent(
        "%s redirects more than %s times".formatted(request.url(), maxRedirects));
  }

  /**
   * Checks whether the site refuses this worker.
   *
   * @param excerpt the beginning of the page's text, for the error message
   * @throws WorkFailedException if the site refuses this worker; another worker may be allowed
   */
  void checkRefusal(FetchedPage page, String excerpt) {
    politeness.checkRefusal(page, excerpt);
  }

  /** The target of an HTTP redirect; empty for other responses. */
  private static Optional<HttpUrl> redirect(FetchedPage page) {
    try {
      return page.redirect().map(page.address()::resolve);
    } catch (WorkFailedException noPage) {
      throw WorkFailedException.badInput(
          "%s redirects to an invalid URL: %s".formatted(page.address(), noPage.getMessage()));
    }
  }

  /** Sends a single GET request. All requests, including redirects, go through this method. */
  private FetchedPage get(HttpUrl target, PageRequest page, boolean isRobots, long deadline)
      throws InterruptedException {
    List<InetAddress> allowed = addresses.of(target.host(), target.port(), target, deadline);
    HttpUriRequestBase request = target.request("GET");
    request.setHeader(HttpHeaders.USER_AGENT, userAgent);
    request.setHeader(HttpHeaders.ACCEPT, ACCEPT);
    request.setHeader(HttpHeaders.ACCEPT_LANGUAGE, ACCEPT_LANGUAGE);
    request.setHeader(HttpHeaders.ACCEPT_ENCODING, "gzip");
    page.setHeaders(target, request);

    int maxSize = page.maxSize(config);
    Duration time = Duration.ofNanos(Math.max(1, deadline - System.nanoTime()));
    try {
      // Some sites serve robots.txt with the wrong content type, but its rules still apply.
      return client.exchange(
          target,
          allowed,
          request,
          time,
          response -> FetchedPage.read(target, response, maxSize, isRobots));
    } catch (IOException broken) {
      throw failed(target, broken);
    }
  }

  private WorkFailedException failed(HttpUrl target, IOException broken) {
    String why =
        switch (broken) {
          case ExchangeTimeoutException _ ->
              "did not finish loading within " + config.fetchTimeout();
          case ConnectTimeoutException late ->
              "did not accept a connection within " + CONNECT_TIMEOUT;
          case ConnectException refused -> "accepts no connections";
          case NoRouteToHostException lost -> "cannot be reached";
          case SSLException tls -> "failed the TLS handshake: " + tls.getMessage();
          default ->
              "could not be read: "
                  + WellFormedText.shortened(
                      String.valueOf(broken.getMessage()), MAX_REASON_LENGTH);
        };
    return WorkFailedException.unreachable(target + " " + why);
  }

  @Override
  public void close() {
    client.close();
  }
}
