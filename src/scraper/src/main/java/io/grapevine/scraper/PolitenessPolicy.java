package io.grapevine.scraper;

import crawlercommons.robots.SimpleRobotRules;
import crawlercommons.robots.SimpleRobotRules.RobotRulesMode;
import crawlercommons.robots.SimpleRobotRulesParser;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.limits.AdaptiveRateLimit;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.Comparables;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.Responses;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.apache.hc.core5.http.HttpHeaders;

/**
 * Limits this worker's load on the sites that it scrapes. It obeys robots.txt (RFC 9309), enforces
 * a minimum interval between requests to a site, and honors {@code Retry-After}. If a site
 * rate-limits the worker, an {@link AdaptiveRateLimit} lowers the request rate. Thread-safe.
 */
final class PolitenessPolicy {
  /** The user-agent token that identifies this crawler in robots.txt. */
  static final String ROBOT = "grapevine";

  /** How long a robots.txt is cached. RFC 9309 section 2.4 allows up to 24 hours. */
  private static final Duration RULES_TTL = Duration.ofHours(1);

  /**
   * How long a site is avoided after its robots.txt returns a server error, which means "disallow
   * all" (RFC 9309 section 2.3.1.4).
   */
  private static final Duration DEFERRAL = Duration.ofMinutes(1);

  /**
   * If a site rejects every request for this duration, it is considered to block this worker rather
   * than rate-limit it.
   */
  private static final Duration MAX_RATE_LIMITED_TIME = Duration.ofMinutes(10);

  private static final int MAX_SITES = 1_000;

  /** Maximum number of bytes read from a robots.txt (RFC 9309 section 2.5). */
  static final int MAX_RULES_SIZE = 500 << 10;

  /** The memory for the cached robots.txt rules of all sites. One can have tens of thousands. */
  private static final int MAX_RULES_BYTES = 20 << 20;

  /** The heap size of a rule without its path. */
  private static final int RULE_BYTES = 80;

  private static final int MAX_WARNINGS = 5;

  /** Waits longer than this are reported to the client as a progress message. */
  private static final Duration MIN_REPORTED_WAIT = Duration.ofSeconds(1);

  /**
   * Status codes that mean that the site is rejecting this worker. They say nothing about the page,
   * so another worker may succeed.
   */
  private static final Set<Integer> REFUSALS = Set.of(403, 429, 503);

  private static final SimpleRobotRules NO_RULES = new SimpleRobotRules(RobotRulesMode.ALLOW_ALL);

  private final ScrapeConfig.Politeness config;
  private final SiteIntervals intervals = new SiteIntervals(MAX_SITES);
  private final RobotsFile robots;

  /** Monotonic clock, so that changes of the wall clock do not affect backoffs. */
  private final InstantSource clock = () -> Instant.EPOCH.plusNanos(System.nanoTime());

  private final BoundedMap<String, CompletableFuture<Rules>> rules = new BoundedMap<>(MAX_SITES);
  private final BoundedMap<String, Instant> closedUntil = new BoundedMap<>(MAX_SITES);

  /**
   * Rate limit per site. Requests are identified by the hash of their URL, because URLs can be
   * long.
   */
  private final BoundedMap<String, AdaptiveRateLimit<Integer>> rateLimits =
      new BoundedMap<>(MAX_SITES);

  private record Rules(SimpleRobotRules allowed, Instant until, int bytes) {}

  /** Fetches a robots.txt. */
  @FunctionalInterface
  interface RobotsFile {
    FetchedPage fetch(HttpUrl address) throws InterruptedException;
  }

  PolitenessPolicy(ScrapeConfig.Politeness config, RobotsFile robots) {
    this.config = config;
    this.robots = robots;
  }

  /**
   * Waits until this worker may make a request to the site of a URL.
   *
   * @param visited the sites for which this fetch already has a permit; a redirect within a site
   *     does not need another one
   * @throws WorkFailedException if the site disallows the request, permanently or temporarily
   */
  void awaitPermit(HttpUrl target, Set<String> visited, WorkContext job)
      throws InterruptedException {
    checkNoBackoff(target);
    String site = target.uri().getRawAuthority();
    SimpleRobotRules allowed = config.robots() ? rules(target).allowed() : NO_RULES;
    if (!allowed.isAllowed(target.toString())) {
      throw WorkFailedException.permanent(
          "The robots.txt of %s does not allow robots to fetch %s".formatted(site, target));
    }
    Duration delay = Duration.ofMillis(Math.max(0, allowed.getCrawlDelay()));
    Duration learned = withRateLimit(target, AdaptiveRateLimit::interval);
    Duration interval = Comparables.max(Comparables.max(config.interval(), delay), learned);
    if (!interval.isZero() && visited.add(site)) {
      awaitPermit(target, interval, job);
    }
    withRateLimit(
        target,
        limit -> {
          limit.started(target.toString().hashCode(), clock.instant());
          limit.advance(clock.instant());
          return limit;
        });
  }

  private <T> T withRateLimit(HttpUrl url, Function<AdaptiveRateLimit<Integer>, T> action) {
    String site = url.uri().getRawAuthority();
    synchronized (rateLimits) {
      AdaptiveRateLimit<Integer> known =
          rateLimits.computeIfAbsent(site, _ -> new AdaptiveRateLimit<>(config.interval()));
      rateLimits.putLast(site, known);
      return action.apply(known);
    }
  }

  private void awaitPermit(HttpUrl target, Duration interval, WorkContext job)
      throws InterruptedException {
    String site = target.uri().getRawAuthority();
    Duration wait = intervals.reserve(site, interval, clock.instant());
    if (wait.compareTo(MIN_REPORTED_WAIT) > 0) {
      job.progress(
          0, "waiting %s s for the rate limit of %s".formatted(wait.toSeconds(), target.host()));
    }
    if (wait.compareTo(SiteIntervals.MAX_WAIT) > 0) {
      throw WorkFailedException.deferred("waiting for the rate limit of " + site)
          .after(wait.minus(SiteIntervals.MAX_WAIT));
    }
    Thread.sleep(wait);
    checkNoBackoff(target);
  }

  /**
   * Checks that no backoff is in effect for the target's site.
   *
   * @throws WorkFailedException if a backoff is in effect
   */
  private void checkNoBackoff(HttpUrl target) {
    String site = target.uri().getRawAuthority();
    Instant now = clock.instant();
    Instant until;
    synchronized (closedUntil) {
      until = closedUntil.getOrDefault(site, now);
    }
    if (now.isBefore(until)) {
      throw WorkFailedException.unreachable(site + " has asked this worker to retry later")
          .after(Duration.between(now, until));
    }
    Duration backoff =
        Duration.between(now, withRateLimit(target, AdaptiveRateLimit::blockedUntil));
    if (backoff.isPositive()) {
      throw WorkFailedException.deferred(site + " has asked this worker to slow down")
          .after(backoff);
    }
  }

  /**
   * Checks whether the site refuses this worker, and records the resulting backoff.
   *
   * @param excerpt the beginning of the page's text, for the error message
   * @throws WorkFailedException if the site refuses this worker; another worker may be allowed
   */
  void checkRefusal(FetchedPage page, String excerpt) {
    if (!REFUSALS.contains(page.statusCode())) {
      return;
    }
    Optional<Duration> backoff = retryAfter(page);
    String requestedWait =
        backoff.map(time -> " and asked it to wait for " + time.toSeconds() + " s").orElse("");
    throw refusal(
        page,
        "%s refused this worker with status %s%s%s"
            .formatted(
                page.address(),
                page.statusCode(),
                requestedWait,
                excerpt.isEmpty() ? "" : ": \"" + excerpt + "\""));
  }

  /**
   * Records a refusal and returns the exception to throw. If the refusal is caused by a rate limit,
   * the job is only deferred.
   */
  private WorkFailedException refusal(FetchedPage page, String detail) {
    Optional<Duration> backoff = retryAfter(page);
    if (Responses.isLimit(page.statusCode(), backoff)) {
      Instant now = clock.instant();
      int request = page.address().toString().hashCode();
      Duration asked = backoff.orElse(null);
      Duration closedFor =
          withRateLimit(
              page.address(),
              limit -> {
                limit.refused(request, asked, _ -> true, now);
                return limit.closedFor();
              });
      backoff =
          Optional.of(
              Duration.between(
                  now, withRateLimit(page.address(), AdaptiveRateLimit::blockedUntil)));
      if (closedFor.compareTo(MAX_RATE_LIMITED_TIME) < 0) {
        return WorkFailedException.deferred(detail).after(backoff.get());
      }
    }
    backoff.ifPresent(time -> backOff(page.address(), time));
    WorkFailedException refused = WorkFailedException.unreachable(detail);
    return backoff.map(refused::after).orElse(refused);
  }

  private Optional<Duration> retryAfter(FetchedPage page) {
    return Responses.retryAfter(
            page.header(HttpHeaders.RETRY_AFTER),
            page.header(HttpHeaders.DATE),
            InstantSource.system())
        .map(backoff -> Comparables.min(backoff, Failure.MAX_RETRY_AFTER));
  }

  private void backOff(HttpUrl url, Duration backoff) {
    synchronized (closedUntil) {
      closedUntil.putLast(url.uri().getRawAuthority(), clock.instant().plus(backoff));
    }
  }

  /** Returns the site's robots.txt rules. Concurrent callers share a single fetch. */
  private Rules rules(HttpUrl target) throws InterruptedException {
    String origin = target.uri().getScheme() + "://" + target.uri().getRawAuthority();
    CompletableFuture<Rules> found;
    synchronized (rules) {
      found = rules.get(origin);
      if (found == null || isOutdated(found)) {
        CompletableFuture<Rules> fetch = new CompletableFuture<>();
        rules.putLast(origin, fetch);
        // Fetch on a separate thread, because this job may be cancelled while others wait for the
        // result.
        Thread.ofVirtual().name("grapevine-robots").start(() -> fetch(origin, fetch));
        found = fetch;
      }
    }
    try {
      return found.get();
    } catch (ExecutionException failed) {
      if (!(failed.getCause() instanceof WorkFailedException cause)) {
        throw WorkFailedException.unreachable(origin + "/robots.txt cannot be read")
            .causedBy(failed);
      }
      // Create a new exception, because several jobs may be waiting for the same fetch and would
      // otherwise throw the same instance.
      String detail = cause.failure().detail();
      WorkFailedException again =
          cause.failure().code().isLimit()
              ? WorkFailedException.deferred(detail)
              : WorkFailedException.unreachable(detail);
      Duration backoff = cause.failure().retryAfter();
      throw backoff == null ? again : again.after(backoff);
    }
  }

  private boolean isOutdated(CompletableFuture<Rules> found) {
    return found.isCompletedExceptionally()
        || (found.isDone() && !clock.instant().isBefore(found.join().until()));
  }

  private void fetch(String origin, CompletableFuture<Rules> result) {
    try {
      result.complete(read(robots.fetch(HttpUrl.parse(origin + "/robots.txt"))));
      evictRules();
    } catch (WorkFailedException failed) {
      if (failed.failure().code() == FailureCode.UNREACHABLE || failed.failure().code().isLimit()) {
        result.completeExceptionally(failed);
      } else {
        // Treat other failures, such as too many redirects, as a missing robots.txt.
        result.complete(new Rules(NO_RULES, clock.instant().plus(RULES_TTL), 0));
      }
    } catch (InterruptedException | RuntimeException | Error broken) {
      // Always complete the future, because jobs are waiting for it.
      result.completeExceptionally(broken);
    }
  }

  /** Evicts the oldest sites until the cached rules are within the limit. */
  private void evictRules() {
    synchronized (rules) {
      long bytes = rules.values().stream().mapToLong(PolitenessPolicy::size).sum();
      while (bytes > MAX_RULES_BYTES && rules.size() > 1) {
        bytes -= size(rules.pollFirstEntry().getValue());
      }
    }
  }

  private static int size(CompletableFuture<Rules> found) {
    return found.isDone() && !found.isCompletedExceptionally() ? found.join().bytes() : 0;
  }

  private Rules read(FetchedPage page) {
    SimpleRobotRulesParser parser = new SimpleRobotRulesParser(Long.MAX_VALUE, MAX_WARNINGS);
    if (page.statusCode() / 100 == 2) {
      SimpleRobotRules parsed =
          parser.parseContent(
              page.address().toString(),
              page.body().bytes(),
              page.header(HttpHeaders.CONTENT_TYPE),
              List.of(ROBOT));
      int bytes = page.body().bytes().length + RULE_BYTES * parsed.getRobotRules().size();
      return new Rules(parsed, clock.instant().plus(RULES_TTL), bytes);
    }
    if (page.statusCode() / 100 == 5 || page.statusCode() == 429) {
      if (!Responses.isLimit(page.statusCode(), retryAfter(page))) {
        backOff(page.address(), DEFERRAL);
      }
      throw refusal(
          page,
          "%s answered with status %s, so the site is temporarily closed to robots"
              .formatted(page.address(), page.statusCode()));
    }
    return new Rules(NO_RULES, clock.instant().plus(RULES_TTL), 0);
  }
}
