package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.Effect;
import io.grapevine.libp2p.gossip.Event;
import io.grapevine.libp2p.gossip.GossipRouter;
import io.grapevine.libp2p.gossip.config.QueueLimits;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop that owns the router. Posting a remote peer's RPC blocks while the mailbox is at
 * its count or byte limit. Local events are always accepted, because their sources are already
 * bounded: validations, streams and waiting callers.
 */
final class RouterLoop {

  private static final Logger LOG = LoggerFactory.getLogger(RouterLoop.class);

  /** How long an idle peer may defer a heartbeat while the router has no work for it. */
  private static final Duration SETTLED_DELAY = Duration.ofSeconds(9);

  /** How long heartbeats stay on schedule after {@link #keepAwake}. */
  private static final Duration AWAKE_TIME = Duration.ofMinutes(1);

  private final GossipRouter router;
  private final InstantSource clock;
  private final Duration callWait;
  private final ToIntFunction<Effect> effects;
  private final Runnable heartbeat;
  private final BlockingQueue<Runnable> mailbox = new LinkedBlockingQueue<>();

  // The semaphores are fair, so that one busy peer cannot starve the others.
  private final Semaphore slots;
  private final Semaphore bytes;
  private final Thread thread;
  private Instant awakeUntil = Instant.MIN;

  /**
   * @param effects a function that carries out an effect on the router's thread; returns the number
   *     of peers for which a message was queued, and 0 for every other effect
   * @param heartbeat a callback that runs on the router's thread after each heartbeat
   */
  RouterLoop(
      GossipRouter router,
      InstantSource clock,
      QueueLimits limits,
      ToIntFunction<Effect> effects,
      Runnable heartbeat,
      String name) {
    this.router = router;
    this.clock = clock;
    this.callWait = limits.callWait();
    this.effects = effects;
    this.heartbeat = heartbeat;
    this.slots = new Semaphore(limits.maxMailboxRpcs(), true);
    this.bytes = new Semaphore(limits.maxMailboxBytes(), true);
    this.thread = Thread.ofVirtual().name("pubsub-router-" + name).unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  void close() {
    thread.interrupt();
  }

  /**
   * Keeps heartbeats on schedule for a while, because the heartbeat callback has work that the
   * router does not know about.
   */
  void keepAwake() {
    mailbox.add(() -> awakeUntil = clock.instant().plus(AWAKE_TIME));
  }

  /** Posts a local event. */
  void post(Event event) {
    mailbox.add(() -> handle(event));
  }

  /** Posts a local event, and an action that runs immediately before the router handles it. */
  void post(Runnable before, Event event) {
    mailbox.add(
        () -> {
          before.run();
          handle(event);
        });
  }

  /**
   * Posts an event from a remote peer, blocking while the mailbox is full. Returns false on
   * timeout.
   */
  boolean postReceived(Event event, int size) throws InterruptedException {
    if (!bytes.tryAcquire(size, callWait.toNanos(), TimeUnit.NANOSECONDS)) {
      return false;
    }
    if (!slots.tryAcquire(callWait.toNanos(), TimeUnit.NANOSECONDS)) {
      bytes.release(size);
      return false;
    }
    mailbox.add(
        () -> {
          slots.release();
          bytes.release(size);
          handle(event);
        });
    return true;
  }

  /**
   * Posts a local event. The future yields the number of peers for which its messages were queued.
   */
  CompletableFuture<Integer> submit(Event event) {
    return query(core -> handle(event));
  }

  /** Runs a query on the router's thread. */
  <T> CompletableFuture<T> query(Function<GossipRouter, T> question) {
    return CompletableFuture.supplyAsync(() -> question.apply(router), mailbox::add);
  }

  /** Each round handles the heartbeat, if it is due, and then everything in the mailbox. */
  private void run() {
    List<Runnable> batch = new ArrayList<>();
    try {
      while (true) {
        long delay = mayDeferHeartbeat() ? SETTLED_DELAY.toNanos() : 0;
        Runnable first = mailbox.poll(timeLeft() + delay, TimeUnit.NANOSECONDS);
        if (timeLeft() <= 0) {
          runSafely(() -> handle(new Event.DeadlineReached()));
          runSafely(heartbeat);
        }
        if (first != null) {
          batch.add(first);
          mailbox.drainTo(batch);
          batch.forEach(RouterLoop::runSafely);
          batch.clear();
        }
      }
    } catch (InterruptedException e) {
      LOG.trace("The router's thread stopped", e);
    }
    // Run the remaining tasks, so that waiting callers get their results.
    mailbox.forEach(RouterLoop::runSafely);
  }

  private boolean mayDeferHeartbeat() {
    return mailbox.isEmpty() && clock.instant().isAfter(awakeUntil) && router.isSettled();
  }

  /** Nanoseconds until the router's next deadline. */
  private long timeLeft() {
    return clock.instant().until(router.nextDeadline().orElseThrow(), ChronoUnit.NANOS);
  }

  /** Runs a task and logs any exception, so that a bug cannot stop the router's thread. */
  private static void runSafely(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      LOG.error("The gossip router failed", e);
    }
  }

  private int handle(Event event) {
    int queued = 0;
    for (Effect effect : router.handle(event, clock.instant())) {
      queued += effects.applyAsInt(effect);
    }
    return queued;
  }
}
