package io.grapevine.storage.queue;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.store.JobStore.Ownership;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.queue.Owners.Gone;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews this requester's lease on its unfinished jobs, and takes over the jobs of dead requesters
 * on the same database.
 *
 * <p>Each requester has a row in {@code owners} with an expiry time and an <em>epoch</em>, which is
 * a fencing token. The requester renews the expiry three times per lease. All times come from the
 * database's clock, so the clocks of the peers do not matter. But an expired lease does not prove
 * that its holder is dead: the process may only be paused. Safety therefore rests on the epoch.
 * Every write of a claimed job {@linkplain #fence checks the epoch} under a row lock in its own
 * transaction, and a requester that takes over increments the epoch before it claims any job.
 *
 * <p>For example, with a lease of 15 seconds, requester A freezes at second 0. B finds A's lease
 * expired at second 17, and again, unchanged, at second 22. It increments A's epoch and claims A's
 * jobs in groups with {@code SKIP LOCKED}, so that C can claim others at the same time. At second
 * 40 A wakes up and tries to record an outcome. The check fails, so nothing is written. A suspends
 * its jobs, registers with a new epoch, and resumes the jobs that no other requester has claimed.
 *
 * <p>B waits for a second check because <em>all</em> leases are expired after a database outage. A
 * live requester renews its lease between the two checks, and keeps its jobs. A requester that
 * shuts down gracefully ends its own epoch and sends a {@link #HINT}, so the others take over
 * immediately.
 *
 * <p>A single {@link PeriodicTask} performs the renewals and take-overs, and calls the {@link
 * Ownership}. The SQL is in {@link Owners}.
 */
public final class Lease implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Lease.class);

  /** The notification that makes the other requesters check immediately for jobs to take over. */
  public static final String HINT = "owners";

  private static final int TICKS_PER_LEASE = 3;

  /**
   * The number of ticks between renewals if there is no other requester. A renewal is then only a
   * health check, and each one costs an fsync.
   */
  private static final int TICKS_PER_RENEWAL_ALONE = 12;

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(60);

  private final PeerId self;
  private final Database database;
  private final GroupWriter writer;
  private final Owners owners;

  private final Duration tick;
  private final boolean mayBeShared;
  private final AtomicBoolean lost = new AtomicBoolean();

  /**
   * Other requesters' expired leases, with the {@link System#nanoTime} at which each was first
   * seen.
   */
  private final Map<Gone, Long> suspects = new HashMap<>();

  private volatile long epoch;

  /** Whether the store is not shared and no other requester has left unfinished jobs in it. */
  private volatile boolean isAlone;

  private volatile @Nullable PeriodicTask task;

  /**
   * Whether the {@link Ownership} has been notified that the lease was lost. Accessed only by the
   * renewal task.
   */
  private boolean isLossReported;

  private long ticks;

  /**
   * The {@link System#nanoTime} at which the latest renewal started. Accessed only by the renewal
   * task.
   */
  private long renewedAt = System.nanoTime();

  public Lease(PeerId self, Database database, JobStoreConfig config) {
    this.self = self;
    this.database = database;
    this.writer = database.writer();
    this.owners = new Owners(self, database, config.lease());
    this.mayBeShared = config.mayBeShared();
    this.tick = config.lease().dividedBy(TICKS_PER_LEASE);
  }

  /** Begins a new epoch, which fences any other process that runs with the same identity. */
  public void register() {
    write(batch -> epoch = owners.register(batch, false));
  }

  /** Refuses to share the store with a live peer that has none of these network keys. */
  public void requireOneNetwork(List<String> networkKeys) {
    if (!mayBeShared) {
      return;
    }
    write(batch -> owners.recordNetwork(batch, networkKeys));
    List<String> foreignPeers = owners.inOtherNetworks(networkKeys);
    if (!foreignPeers.isEmpty()) {
      throw new StoreException(
          ("The store %s is in use by peer %s, which is in another network and could not take over"
               + " this peer's jobs. Join both peers to the same network, or give this peer its own"
               + " database.")
              .formatted(database.name(), foreignPeers.getFirst()));
    }
  }

  /**
   * Starts the task that renews the lease, and reports its loss and recovery to {@code ownership}.
   */
  public void startRenewing(Ownership ownership, Claims claims) {
    PeriodicTask renewals =
        new PeriodicTask(
            "store-lease",
            tick,
            () -> {
              try {
                return StoreFailures.read(() -> tick(ownership, claims));
              } catch (StoreException | CompletionException | Owners.EpochOverException failed) {
                throw StoreFailures.accessException(failed);
              }
            });
    database.notifications().subscribe(HINT, renewals::wake);
    task = renewals;
    renewals.start();
  }

  /**
   * Fences the transaction, so that it commits only if this requester's epoch is still current.
   *
   * @throws Owners.EpochOverException if the epoch has ended
   */
  public void fence(WriteBatch batch) throws SQLException {
    if (lost.get()) {
      throw new Owners.EpochOverException();
    }
    owners.hold(
        batch,
        epoch,
        () -> {
          lost.set(true);
          throw new Owners.EpochOverException();
        });
  }

  /**
   * Blocks until all earlier transactions of this requester have finished.
   *
   * @throws Owners.EpochOverException if the epoch has ended
   */
  void awaitEarlierTransactions(WriteBatch batch) throws SQLException {
    fence(batch);
    owners.awaitEarlierTransactions(batch, epoch);
  }

  /** See {@link Owners#isFenced}. */
  boolean isFenced(WriteBatch batch, String peer) throws SQLException {
    return owners.isFenced(batch, peer);
  }

  public boolean isLost() {
    return lost.get();
  }

  private Duration tick(Ownership ownership, Claims claims) {
    if (!lost.get()
        && (!isAlone || !writer.health().works() || ++ticks % TICKS_PER_RENEWAL_ALONE == 0)) {
      renew();
    }
    if (lost.get() && !isLossReported) {
      LOG.warn(
          "Peer {} did not renew its lease in time. Its jobs are suspended until it acquires a new"
              + " lease.",
          self.toShortString());
      claims.markAllBroken();
      ownership.lost();
      isLossReported = true;
    }
    if (isLossReported && regain()) {
      LOG.info("Peer {} has a new lease", self.toShortString());
      lost.set(false);
      isLossReported = false;
      ownership.regained();
      claims.compareSoon();
    }
    return !lost.get() && !isAlone && ownership.mayClaim() && takeOver(claims)
        ? Duration.ZERO
        : tick;
  }

  private void renewIfDue() {
    if (System.nanoTime() - renewedAt >= tick.toNanos()) {
      renew();
    }
  }

  private void renew() {
    renewedAt = System.nanoTime();
    try {
      long current = epoch;
      writeUrgently(
          batch -> {
            owners.renew(batch, current);
            isAlone = !mayBeShared && !owners.hasOthers(batch);
          });
    } catch (Owners.EpochOverException over) {
      lost.set(true);
    }
  }

  private boolean regain() {
    long[] next = new long[1];
    write(batch -> next[0] = owners.register(batch, true));
    if (next[0] == 0) {
      return false;
    }
    epoch = next[0];
    return true;
  }

  /**
   * Takes over a limited number of jobs from dead requesters, so that this lease can be renewed
   * between batches.
   *
   * @return whether there may be more
   */
  private boolean takeOver(Claims claims) {
    List<Gone> gone = new ArrayList<>();
    writeUrgently(
        batch -> {
          gone.clear();
          gone.addAll(owners.gone(batch));
          owners.deleteOld(batch);
        });
    suspects.keySet().retainAll(gone);
    boolean more = false;
    for (Gone other : gone) {
      if (!other.isFenced()) {
        long since = suspects.computeIfAbsent(other, _ -> System.nanoTime());
        if (System.nanoTime() - since < tick.toNanos()) {
          continue;
        }
        LOG.info(
            "The lease of requester {} has expired; its unfinished jobs can be taken over",
            other.peer());
        writeUrgently(batch -> owners.endEpoch(batch, other));
      }
      int taken = claims.takeOver(other.peer(), this::renewIfDue);
      if (taken > 0) {
        LOG.info("Peer {} took {} jobs over from {}", self.toShortString(), taken, other.peer());
        more = true;
      }
    }
    return more;
  }

  private void write(Write write) {
    await(writer.submit(write));
  }

  /**
   * Submits a write that jumps the writer's queue, so that a busy requester does not lose its lease
   * by waiting behind its own job writes.
   */
  private void writeUrgently(Write write) {
    await(writer.submitUrgent(write));
  }

  private static void await(CompletableFuture<Void> write) {
    try {
      write.orTimeout(WRITE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof RuntimeException own ? own : failed;
    }
  }

  /** Releases the lease, so that other requesters can take over the unfinished jobs immediately. */
  @Override
  public void close() {

    Optional.ofNullable(task).ifPresent(PeriodicTask::close);
    try {
      long current = epoch;
      writer
          .submit(batch -> owners.release(batch, current))
          .orTimeout(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          .join();
      database.notifications().publish(HINT);
    } catch (CompletionException unreachable) {
      LOG.debug("The lease could not be released; it will expire", unreachable);
    }
  }
}
