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
 * The thread that owns the router, and its mailbox. RPCs of remote peers wait outside while the
 * mailbox is full, by number and by bytes. Local events are always accepted, since the cause of
 * each is limited: a validation, a stream, or a waiting caller.
 */
final class RouterLoop {

  private static final Logger LOG = LoggerFactory.getLogger(RouterLoop.class);

  /** An idle peer delays a heartbeat by this time if the router has no need of it. */
  private static final Duration SETTLED_DELAY = Duration.ofSeconds(9);

  /** Heartbeats are punctual for this time after {@link #keepAwake}. */
  private static final Duration AWAKE_TIME = Duration.ofMinutes(1);

  private final GossipRouter router;
  private final InstantSource clock;
  private final Duration callWait;
  private final ToIntFunction<Effect> effects;
  private final Runnable heartbeat;
  private final BlockingQueue<Runnable> mailbox = new LinkedBlockingQueue<>();

  // Fair, or one busy peer could keep the others out.
  private final Semaphore room;
  private final Semaphore bytes;
  private final Thread thread;
  private Instant awakeUntil = Instant.MIN;

  /**
   * @param effects a function that carries out an effect on the router's thread; returns to how
   *     many peers a message was queued, and 0 for every other effect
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
    this.room = new Semaphore(limits.maxMailboxRpcs(), true);
    this.bytes = new Semaphore(limits.maxMailboxBytes(), true);
    this.thread = Thread.ofVirtual().name("pubsub-router-" + name).unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  void close() {
    thread.interrupt();
  }

  /** Keeps heartbeats punctual for a while, for work of theirs that the router does not know. */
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

  /** Posts an event from a remote peer; waits for room, and returns false if there is none. */
  boolean postReceived(Event event, int size) throws InterruptedException {
    if (!bytes.tryAcquire(size, callWait.toNanos(), TimeUnit.NANOSECONDS)) {
      return false;
    }
    if (!room.tryAcquire(callWait.toNanos(), TimeUnit.NANOSECONDS)) {
      bytes.release(size);
      return false;
    }
    mailbox.add(
        () -> {
          room.release();
          bytes.release(size);
          handle(event);
        });
    return true;
  }

  /** Posts a local event; the future holds to how many peers its messages were queued. */
  CompletableFuture<Integer> submit(Event event) {
    return ask(core -> handle(event));
  }

  /** Reads from the router on its thread. */
  <T> CompletableFuture<T> ask(Function<GossipRouter, T> question) {
    return CompletableFuture.supplyAsync(() -> question.apply(router), mailbox::add);
  }

  /** Each round handles the heartbeat, if it is due, and then everything in the mailbox. */
  private void run() {
    List<Runnable> batch = new ArrayList<>();
    try {
      while (true) {
        long delay = mayRest() ? SETTLED_DELAY.toNanos() : 0;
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
      LOG.trace("The router's thread ends", e);
    }
    // Callers that still wait get an answer.
    mailbox.forEach(RouterLoop::runSafely);
  }

  private boolean mayRest() {
    return mailbox.isEmpty() && clock.instant().isAfter(awakeUntil) && router.isSettled();
  }

  /** Nanoseconds until the router's next deadline. */
  private long timeLeft() {
    return clock.instant().until(router.nextDeadline().orElseThrow(), ChronoUnit.NANOS);
  }

  /** A broken invariant must not end the router: it is logged, and the next event is handled. */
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
