package io.grapevine.callback;

import static io.grapevine.limits.Comparables.min;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import io.grapevine.coordination.CallbackAdmission;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.store.CallbackStore;
import io.grapevine.coordination.store.CallbackStore.Entry;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.CallbackStatus.State;
import io.grapevine.job.Job;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the callbacks of finished jobs, each at least once.
 *
 * <p>The store writes a callback in the same transaction as its job's outcome, so a callback cannot
 * be lost. All persistent state is in the store; this class only tracks the requests in flight.
 *
 * <p>Before a request is sent, it is <em>claimed</em>: its attempt is counted, and the next attempt
 * is scheduled for 30 seconds later, like the visibility timeout of a message queue. The result of
 * the request then replaces that schedule. For example, a peer claims a callback at 12:00:00, the
 * receiver accepts it, and the peer is killed before it records that. At 12:00:30 the callback is
 * due again, and the restarted peer, or another one on the same database, sends it with the same
 * {@code webhook-id}. So a crash needs no recovery code, and causes a duplicate at worst.
 *
 * <p>Each request runs on a virtual thread. Concurrency limits per receiver and per client
 * (bulkheads) prevent a hung receiver from delaying the others. The query for due callbacks skips
 * receivers and clients that are at their limit, which avoids head-of-line blocking by their
 * backlog.
 */
public final class CallbackSender implements CallbackAdmission, AutoCloseable {
  static final int REQUESTS_PER_RECEIVER = 8;
  private static final int REQUESTS_PER_CLIENT = 128;
  private static final int MAX_REQUESTS = 512;

  /**
   * Maximum number of pending callbacks per client. Each pending callback prevents its job from
   * being deleted from the store.
   */
  static final int PENDING_PER_CLIENT = 10_000;

  static final Duration CLAIM_TIME = WebhookClient.TIME_LIMIT.multipliedBy(2);

  /**
   * The sender also polls, because it is not always woken when a requester dies or the store
   * recovers.
   */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

  private static final Duration COUNT_INTERVAL = Duration.ofSeconds(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration QUOTA_RETRY_AFTER = Duration.ofMinutes(1);
  private static final int CLAIMS_PER_WRITE = 64;
  private static final Logger LOG = LoggerFactory.getLogger(CallbackSender.class);

  private final CallbackStore store;
  private final WebhookClient webhooks;
  private final InstantSource clock;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("grapevine-callback").factory());
  private final PeriodicTask task =
      new PeriodicTask("grapevine-callbacks", POLL_INTERVAL, this::poll);
  private final Set<Entry> inFlight = ConcurrentHashMap.newKeySet();
  private final Map<State, Long> attemptsByState = new ConcurrentHashMap<>();
  private final AtomicLong minuteOfWarning = new AtomicLong();
  private volatile Map<String, Integer> pendingByClient = Map.of();

  /** The {@link System#nanoTime} at which the pending callbacks are next counted. */
  private long countAt = System.nanoTime();

  /**
   * Creates a sender that sends nothing before {@link #start}.
   *
   * @param webhooks the webhook client, which is closed with the sender
   */
  public CallbackSender(CallbackStore store, WebhookClient webhooks, InstantSource clock) {
    this.store = store;
    this.webhooks = webhooks;
    this.clock = clock;
  }

  /** Starts sending, including callbacks left pending by a previous process. */
  public void start() {
    store.onAdded(task::wake);
    task.start();
  }

  @Override
  public Optional<Submission> refusal(String url, String client) {
    if (pendingByClient.getOrDefault(client, 0) >= PENDING_PER_CLIENT) {
      return Optional.of(
          new Submission.OverQuota(
              "This client has %s undelivered callbacks. Fix the receiver, or submit without a callback."
                  .formatted(PENDING_PER_CLIENT),
              QUOTA_RETRY_AFTER));
    }
    try {
      return webhooks
          .validateUrl(url)
          // Strip the trailing period, because the reason is embedded in another sentence.
          .map(reason -> reason.replaceFirst("\\.$", ""))
          .map(reason -> new Submission.OutOfRange("callback", "cannot be used: " + reason));
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return Optional.empty(); // The address is checked again before each request.
    }
  }

  /**
   * Returns the number of undelivered callbacks, including those in flight. The value may be a few
   * seconds old.
   */
  public int pending() {
    return pendingByClient.values().stream().mapToInt(Integer::intValue).sum();
  }

  /** Returns the number of delivery attempts by this process that resulted in the given state. */
  public long attemptsEndingAs(State state) {
    return attemptsByState.getOrDefault(state, 0L);
  }

  private Duration poll() {
    if (System.nanoTime() - countAt >= 0) {
      pendingByClient = store.pendingByClient();
      countAt = System.nanoTime() + COUNT_INTERVAL.toNanos();
    }
    return sendDue();
  }

  /**
   * Starts requests for a batch of due callbacks.
   *
   * @return the delay until the next poll; adding a callback or finishing a request triggers it
   *     earlier
   */
  private Duration sendDue() {
    List<Entry> busy = new ArrayList<>(inFlight);
    int capacity = Math.min(MAX_REQUESTS - busy.size(), CLAIMS_PER_WRITE);
    List<Entry> next = store.pending(fullReceivers(busy), fullClients(busy), capacity);
    Instant now = clock.instant();
    List<Entry> attempts = new ArrayList<>();
    for (Entry entry : next) {
      if (!dueAt(entry).isAfter(now)
          && !fullReceivers(busy).contains(entry.receiver())
          && !fullClients(busy).contains(entry.client())) {
        attempts.add(entry.with(entry.status().attempted(now, now.plus(CLAIM_TIME))));
        busy.add(entry);
      }
    }
    if (attempts.isEmpty()) {
      return next.isEmpty()
          ? POLL_INTERVAL
          : min(Duration.between(now, dueAt(next.getFirst())), POLL_INTERVAL);
    }
    for (Entry attempt : store.claim(attempts)) {
      inFlight.add(attempt);
      threads.execute(() -> send(attempt));
    }
    return Duration.ZERO;
  }

  private static Instant dueAt(Entry pending) {
    return Objects.requireNonNull(pending.status().nextAttemptAt());
  }

  private static Set<String> fullReceivers(List<Entry> requests) {
    return atLimit(requests, Entry::receiver, REQUESTS_PER_RECEIVER);
  }

  private static Set<String> fullClients(List<Entry> requests) {
    return atLimit(requests, Entry::client, REQUESTS_PER_CLIENT);
  }

  private static Set<String> atLimit(List<Entry> requests, Function<Entry, String> key, int limit) {
    return requests.stream().collect(groupingBy(key, counting())).entrySet().stream()
        .filter(count -> count.getValue() >= limit)
        .map(Map.Entry::getKey)
        .collect(toSet());
  }

  /**
   * A receiver that is down fails every callback, so only the first failure of each minute is
   * logged.
   */
  private boolean isWarningDue() {
    long minute = clock.instant().getEpochSecond() / 60;
    return minuteOfWarning.getAndSet(minute) != minute;
  }

  /**
   * Makes one delivery attempt. If its result is not recorded, the claim expires and the callback
   * is sent again.
   */
  private void send(Entry attempt) {
    try {
      DeliveryResult result = post(attempt);
      double random = ThreadLocalRandom.current().nextDouble();
      CallbackStatus status =
          RetrySchedule.after(attempt.status(), result, clock.instant(), random);
      if (!store.record(attempt.with(status))) {
        return;
      }
      attemptsByState.merge(status.state(), 1L, Long::sum);
      if (status.state() == State.GIVEN_UP) {
        // Log only the receiver, because the full URL may contain a token.
        LOG.warn(
            "Gave up on the callback of job {} to {} after attempt {}. {}",
            attempt.job(),
            attempt.receiver(),
            status.attempts(),
            status.lastError());
      } else if (status.state() == State.PENDING && isWarningDue()) {
        LOG.warn(
            "The callback of job {} to {} failed and will be retried. {}",
            attempt.job(),
            attempt.receiver(),
            status.lastError());
      }
    } catch (StoreAccessException unavailable) {
      LOG.debug(
          "The callback of job {} is delayed because the store is unavailable",
          attempt.job(),
          unavailable);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    } finally {
      inFlight.remove(attempt);
      task.wake();
    }
  }

  private DeliveryResult post(Entry attempt) throws InterruptedException {
    try {
      Optional<Job> job = store.job(attempt.job());
      if (job.isEmpty()) {
        return new DeliveryResult.Rejected("The stored job is corrupt.");
      }
      return webhooks.post(job.get());
    } catch (StoreAccessException unavailable) {
      throw unavailable;
    } catch (RuntimeException defect) {
      // Count it as a failed attempt, so that the callback is not retried forever.
      LOG.error("The callback of job {} could not be sent", attempt.job(), defect);
      return new DeliveryResult.Failed(
          "The peer could not send the request. See its log for the cause.");
    }
  }

  /** Waits up to two seconds for in-flight requests. Unfinished requests are retried later. */
  @Override
  public void close() {
    task.close();
    threads.shutdown();
    awaitThreads();
    threads.shutdownNow();
    // Wait before closing the client. Otherwise a thread would record the closed connection as a
    // failure of the receiver.
    awaitThreads();
    webhooks.close();
  }

  private void awaitThreads() {
    try {
      var _ = threads.awaitTermination(CLOSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
