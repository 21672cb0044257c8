package io.grapevine.scraper.worker;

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
 * What a worker owes to the sites that it fetches from. It obeys their robots.txt (RFC 9309),
 * leaves an interval between two pages of a site, and stays away for as long as a site asks it to.
 * If a site has a limit, it learns a slower {@link AdaptiveRateLimit}. Safe for use by many
 * threads.
 */
final class PolitenessPolicy {
  /** Sites address this robot in their robots.txt. */
  static final String ROBOT = "grapevine";

  /** RFC 9309 section 2.4 allows a day. */
  private static final Duration RULES_LIFE = Duration.ofHours(1);

  /** A site whose robots.txt fails does not want to be visited (RFC 9309 section 2.3.1.4). */
  private static final Duration DEFERRAL = Duration.ofMinutes(1);

  /** A site that lets no request pass for this time has no limit: it refuses this worker. */
  private static final Duration MAX_LIMIT = Duration.ofMinutes(10);

  private static final int MAX_SITES = 1_000;

  /** Bytes of a robots.txt that are read (RFC 9309 section 2.5). */
  static final int MAX_RULES_SIZE = 500 << 10;

  /** Rules of all sites that are kept; a site can have tens of thousands. */
  private static final int MAX_RULES = 200_000;

  private static final int MAX_WARNINGS = 5;

  /** The client is told of longer waits. */
  private static final Duration WAIT_TOLD = Duration.ofSeconds(1);

  /** Answers to the worker, not about the page: another worker may get the page. */
  private static final Set<Integer> REFUSALS = Set.of(403, 429, 503);

  private static final SimpleRobotRules NO_RULES = new SimpleRobotRules(RobotRulesMode.ALLOW_ALL);

  private final ScrapeConfig.Politeness config;
  private final SiteIntervals intervals = new SiteIntervals(MAX_SITES);
  private final RobotsFile robots;

  /** For backoffs only: a step of the wall clock must not change them. */
  private final InstantSource clock = () -> Instant.EPOCH.plusNanos(System.nanoTime());

  private final BoundedMap<String, CompletableFuture<Rules>> rules = new BoundedMap<>(MAX_SITES);
  private final BoundedMap<String, Instant> closedUntil = new BoundedMap<>(MAX_SITES);

  /** Requests are known by the hashes of their URLs, which may be long. */
  private final BoundedMap<String, AdaptiveRateLimit<Integer>> paces = new BoundedMap<>(MAX_SITES);

  private record Rules(SimpleRobotRules allowed, Instant until) {}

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
   * @param visited the sites that gave a permit for this page; a redirect within a site needs no
   *     other one
   * @throws WorkFailedException if the site does not allow the request, or not now
   */
  void awaitPermit(HttpUrl target, Set<String> visited, WorkContext job)
      throws InterruptedException {
    checkOpen(target);
    String site = target.uri().getRawAuthority();
    SimpleRobotRules allowed = config.robots() ? rules(target).allowed() : NO_RULES;
    if (!allowed.isAllowed(target.toString())) {
      throw WorkFailedException.permanent(
          "The robots.txt of %s does not allow robots to fetch %s".formatted(site, target));
    }
    Duration delay = Duration.ofMillis(Math.max(0, allowed.getCrawlDelay()));
    Duration learned = withPace(target, AdaptiveRateLimit::interval);
    Duration interval = Comparables.max(Comparables.max(config.interval(), delay), learned);
    if (!interval.isZero() && visited.add(site)) {
      awaitPermit(target, interval, job);
    }
    withPace(
        target,
        own -> {
          own.started(target.toString().hashCode(), clock.instant());
          own.advance(clock.instant());
          return own;
        });
  }

  private <T> T withPace(HttpUrl url, Function<AdaptiveRateLimit<Integer>, T> action) {
    String site = url.uri().getRawAuthority();
    synchronized (paces) {
      AdaptiveRateLimit<Integer> known =
          paces.computeIfAbsent(site, _ -> new AdaptiveRateLimit<>(config.interval()));
      paces.putLast(site, known);
      return action.apply(known);
    }
  }

  private void awaitPermit(HttpUrl target, Duration interval, WorkContext job)
      throws InterruptedException {
    String site = target.uri().getRawAuthority();
    Duration wait = intervals.reserve(site, interval, clock.instant());
    if (wait.compareTo(WAIT_TOLD) > 0) {
      job.progress(0, "waits %s s for its turn at %s".formatted(wait.toSeconds(), target.host()));
    }
    if (wait.compareTo(SiteIntervals.MAX_WAIT) > 0) {
      throw WorkFailedException.deferred("the page waits for its turn at " + site)
          .after(wait.minus(SiteIntervals.MAX_WAIT));
    }
    Thread.sleep(wait);
    checkOpen(target);
  }

  /**
   * Checks whether the site of a URL wants to see this worker.
   *
   * @throws WorkFailedException if it has asked for a backoff that is not over
   */
  private void checkOpen(HttpUrl target) {
    String site = target.uri().getRawAuthority();
    Instant now = clock.instant();
    Instant until;
    synchronized (closedUntil) {
      until = closedUntil.getOrDefault(site, now);
    }
    if (now.isBefore(until)) {
      throw WorkFailedException.unreachable(
              site + " has asked this worker to stay away for a while")
          .after(Duration.between(now, until));
    }
    Duration backoff = Duration.between(now, withPace(target, AdaptiveRateLimit::blockedUntil));
    if (backoff.isPositive()) {
      throw WorkFailedException.deferred(site + " has asked this worker to slow down")
          .after(backoff);
    }
  }

  /**
   * Checks whether the site refuses this worker, and remembers for how long.
   *
   * @param seen what the page says, for people
   * @throws WorkFailedException if it does; another worker may be allowed
   */
  void checkRefusal(FetchedPage page, String seen) {
    if (!REFUSALS.contains(page.statusCode())) {
      return;
    }
    Optional<Duration> backoff = retryAfter(page);
    String wish =
        backoff.map(time -> " and asked it to wait for " + time.toSeconds() + " s").orElse("");
    throw refusal(
        page,
        "%s refused this worker with status %s%s%s"
            .formatted(
                page.address(),
                page.statusCode(),
                wish,
                seen.isEmpty() ? "" : ": \"" + seen + "\""));
  }

  /** Remembers a refusal. If it is that of a limit, the page only has to wait. */
  private WorkFailedException refusal(FetchedPage page, String detail) {
    Optional<Duration> backoff = retryAfter(page);
    if (Responses.isLimit(page.statusCode(), backoff)) {
      Instant now = clock.instant();
      int request = page.address().toString().hashCode();
      Duration asked = backoff.orElse(null);
      Duration closedFor =
          withPace(
              page.address(),
              own -> {
                own.refused(request, asked, _ -> true, now);
                return own.closedFor();
              });
      backoff =
          Optional.of(
              Duration.between(now, withPace(page.address(), AdaptiveRateLimit::blockedUntil)));
      if (closedFor.compareTo(MAX_LIMIT) < 0) {
        return WorkFailedException.deferred(detail).after(backoff.get());
      }
    }
    backoff.ifPresent(time -> stayAway(page.address(), time));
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

  private void stayAway(HttpUrl url, Duration backoff) {
    synchronized (closedUntil) {
      closedUntil.putLast(url.uri().getRawAuthority(), clock.instant().plus(backoff));
    }
  }

  /** The rules of a site. Jobs that need them at the same time wait for one fetch. */
  private Rules rules(HttpUrl target) throws InterruptedException {
    String origin = target.uri().getScheme() + "://" + target.uri().getRawAuthority();
    CompletableFuture<Rules> found;
    synchronized (rules) {
      found = rules.get(origin);
      if (found == null || isOutdated(found)) {
        CompletableFuture<Rules> fetch = new CompletableFuture<>();
        rules.putLast(origin, fetch);
        // Not on this job's thread, since the job may be cancelled while others wait.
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
      // A new one, since several jobs may have waited.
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
      forgetRules();
    } catch (WorkFailedException failed) {
      if (failed.failure().code() == FailureCode.UNREACHABLE || failed.failure().code().isLimit()) {
        result.completeExceptionally(failed);
      } else {
        // Too many redirects, for example: as if there were no file.
        result.complete(new Rules(NO_RULES, clock.instant().plus(RULES_LIFE)));
      }
    } catch (InterruptedException | RuntimeException | Error broken) {
      // Jobs wait for it, so it has to end in any case.
      result.completeExceptionally(broken);
    }
  }

  /** Removes the oldest rules while there are too many. */
  private void forgetRules() {
    synchronized (rules) {
      long count = rules.values().stream().mapToLong(PolitenessPolicy::size).sum();
      while (count > MAX_RULES && rules.size() > 1) {
        count -= size(rules.pollFirstEntry().getValue());
      }
    }
  }

  private static int size(CompletableFuture<Rules> found) {
    return found.isDone() && !found.isCompletedExceptionally()
        ? found.join().allowed().getRobotRules().size()
        : 0;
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
      return new Rules(parsed, clock.instant().plus(RULES_LIFE));
    }
    if (page.statusCode() / 100 == 5 || page.statusCode() == 429) {
      if (!Responses.isLimit(page.statusCode(), retryAfter(page))) {
        stayAway(page.address(), DEFERRAL);
      }
      throw refusal(
          page,
          "%s answered with status %s, so its site wants no robots now"
              .formatted(page.address(), page.statusCode()));
    }
    return new Rules(NO_RULES, clock.instant().plus(RULES_LIFE));
  }
}
