package io.grapevine.storage.ledger;

import io.grapevine.job.JobId;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.LedgerStats;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.ledger.OutcomePage;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.ledger.WorkRole;
import io.grapevine.ledger.WorkTotal;
import io.grapevine.ledger.WorkTotals;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.storage.ledger.LedgerTables.Extent;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.Write;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;

/**
 * The SQL implementation of the ledger. Most outcomes belong to other peers' jobs, so storing them
 * must be cheap: an envelope costs one or two queries and at most one commit, on a dedicated
 * thread. While the database is unwritable, envelopes wait in a bounded queue. Envelopes that
 * exceed its limit are dropped and counted.
 *
 * <p>All peers on the store append to the ledger using optimistic concurrency control. A write is
 * applied only if the ledger still has the {@link Extent} for which it was prepared. Otherwise the
 * peer reads the new entries and prepares the write again. It usually finds that another peer has
 * already stored the same outcomes.
 */
public final class SqlOutcomeLedger implements OutcomeLedger {
  private static final Logger LOG = LoggerFactory.getLogger(SqlOutcomeLedger.class);

  private static final int MAX_QUEUE_BYTES = 32 << 20;

  /** The estimated heap size of a decoded outcome, in addition to the bytes of its envelope. */
  private static final int OUTCOME_BYTES = 600;

  private static final int ENVELOPES_PER_WRITE = 64;

  /** The number of entries deleted per transaction. It must exceed the entries of one envelope. */
  private static final int ENTRIES_PER_DELETE = 2_000;

  private static final int MAX_SEEN = 16_384;
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);
  private static final Duration CONFLICT_DELAY = Duration.ofMillis(10);

  /**
   * Maximum number of envelopes appended by other peers that are passed to the subscriber in one
   * catch-up.
   */
  private static final int MAX_CATCH_UP_ENVELOPES = 1_000;

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  /** The sentinel that wakes the ledger's thread on close. */
  private static final Received END =
      new Received(new OutcomeEnvelope(Bytes.wrap(new byte[0]), List.of()), Instant.MAX);

  private final GroupWriter writer;
  private final LedgerTables tables;
  private final long maxEntries;
  private final Predicate<Outcome> isKept;
  private final BlockingQueue<Received> queue = new LinkedBlockingQueue<>();
  private final Semaphore queueBytes = new Semaphore(MAX_QUEUE_BYTES);
  private final Set<Digest> seen =
      Collections.synchronizedSet(Collections.newSetFromMap(new BoundedMap<>(MAX_SEEN)));
  private final LongAdder conflicting = new LongAdder();
  private final LongAdder dropped = new LongAdder();
  private final Thread thread;
  private volatile Consumer<List<LedgerEntry>> listener = _ -> {};
  private WorkTotals totals;
  private volatile Extent extent;
  private volatile boolean closed;

  private record Received(OutcomeEnvelope envelope, Instant at) {}

  private record Key(PeerId requester, JobId job) {}

  private SqlOutcomeLedger(
      Database database, long maxEntries, Predicate<Outcome> isKept, EnvelopeReader reader) {
    this.isKept = isKept;
    this.writer = database.writer();
    this.tables = new LedgerTables(database, reader);
    this.maxEntries = maxEntries;
    this.extent = tables.extent();
    this.totals = tables.totals();
    this.thread = Thread.ofPlatform().name("ledger-writer").daemon().unstarted(this::run);
  }

  /**
   * Opens the ledger.
   *
   * @param maxEntries the number of entries to retain, which may be exceeded temporarily by up to
   *     an eighth
   * @param isKept which outcomes are stored
   * @throws StoreException if the database is unavailable
   */
  public static SqlOutcomeLedger open(
      Database database, long maxEntries, Predicate<Outcome> isKept, EnvelopeReader reader) {
    try {
      SqlOutcomeLedger ledger = new SqlOutcomeLedger(database, maxEntries, isKept, reader);
      ledger.thread.start();
      return ledger;
    } catch (DataAccessException broken) {
      throw new StoreException("The ledger cannot be read: " + broken.getMessage(), broken);
    }
  }

  @Override
  public void append(OutcomeEnvelope envelope, Instant receivedAt) {
    if (envelope.outcomes().stream().noneMatch(isKept)) {
      return;
    }
    if (closed || !queueBytes.tryAcquire(heapSize(envelope))) {
      dropped.add(envelope.outcomes().size());
      return;
    }
    seen.add(Digest.of(envelope.signed().array()));
    queue.add(new Received(envelope, receivedAt));
  }

  private static int heapSize(OutcomeEnvelope envelope) {
    return envelope.signed().heapSize() + OUTCOME_BYTES * envelope.outcomes().size();
  }

  @Override
  public boolean hasSeen(Bytes envelope) {
    return seen.contains(Digest.of(envelope.array()));
  }

  @Override
  public void subscribe(Consumer<List<LedgerEntry>> subscriber) {
    listener = subscriber;
  }

  private void run() {
    try {
      while (!closed || !queue.isEmpty()) {
        List<Received> group = new ArrayList<>(List.of(queue.take()));
        queue.drainTo(group, ENVELOPES_PER_WRITE - 1);
        group.removeIf(END::equals);
        group.forEach(each -> queueBytes.release(heapSize(each.envelope())));
        while (!write(group)) {
          Thread.sleep(CONFLICT_DELAY);
        }
        deleteOldest();
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Writes entries and totals in one transaction, so that each entry is counted once even after a
   * crash.
   *
   * @return false if another peer changed the ledger concurrently
   */
  private boolean write(List<Received> group) throws InterruptedException {
    Map<Key, Outcome> known = new HashMap<>();
    List<LedgerEntry> entries = new ArrayList<>();
    List<Write> writes = new ArrayList<>();
    long number = extent.next();
    for (Received received : group) {
      List<LedgerEntry> added = newEntries(received, number, known);
      if (!added.isEmpty()) {
        entries.addAll(added);
        writes.add(tables.insert(received.envelope(), added));
        // Duplicate outcomes also use disk space, so they count towards the limit.
        number += received.envelope().outcomes().size();
      }
    }
    if (entries.isEmpty()) {
      if (!closed && !retry(tables::extent).equals(extent)) {
        catchUp();
      }
      return true;
    }
    for (WorkRole role : WorkRole.values()) {
      totals.count(role, entries).forEach(total -> writes.add(tables.update(role, total)));
    }
    boolean isWritten = commit(writes, new Extent(extent.first(), number));
    if (isWritten) {
      announce(entries);
    }
    return isWritten;
  }

  /** Applies writes unless another peer has changed the ledger, or is changing it. */
  private boolean commit(List<Write> writes, Extent after) throws InterruptedException {
    GroupWriter.Call<Boolean> ifUnchanged =
        batch -> {
          boolean isUnchanged =
              StoreLock.LEDGER.tryAcquire(batch) && tables.extent(batch).equals(extent);
          if (isUnchanged) {
            Write.all(writes).addTo(batch);
          }
          return isUnchanged;
        };
    boolean isWritten = retry(() -> writer.call(ifUnchanged).join());
    if (isWritten) {
      extent = after;
    } else {
      catchUp();
    }
    return isWritten;
  }

  /**
   * Reloads the in-memory state from the store, and announces the entries that other peers have
   * added.
   */
  private void catchUp() throws InterruptedException {
    Extent stored = retry(tables::extent);
    totals = retry(tables::totals);
    Extent added = new Extent(extent.next(), stored.next());
    extent = stored;
    for (long envelope : retry(() -> tables.latestIn(added, MAX_CATCH_UP_ENVELOPES))) {
      announce(retry(() -> tables.entries(envelope)));
    }
  }

  private void announce(List<LedgerEntry> entries) {
    conflicting.add(entries.stream().filter(LedgerEntry::conflicting).count());
    listener.accept(entries);
  }

  /**
   * Returns the outcomes of an envelope that are new to the ledger. If a job is known but its first
   * outcome was not decoded, the new outcome is assumed to be a duplicate.
   *
   * @param known the first outcome of each job, including unwritten ones; this method adds to it
   */
  private List<LedgerEntry> newEntries(Received received, long number, Map<Key, Outcome> known)
      throws InterruptedException {
    PeerId requester = received.envelope().requester();
    List<Outcome> outcomes = received.envelope().outcomes();
    List<JobId> jobs = outcomes.stream().filter(isKept).map(Outcome::job).toList();
    LedgerTables.Found found = retry(() -> tables.find(requester, jobs));
    for (LedgerEntry stored : found.entries()) {
      known.put(new Key(requester, stored.outcome().job()), stored.outcome());
    }
    List<LedgerEntry> entries = new ArrayList<>();
    for (int place = 0; place < outcomes.size(); place++) {
      Outcome outcome = outcomes.get(place);
      if (!isKept.test(outcome) || found.unread().contains(outcome.job())) {
        continue;
      }
      Outcome first = known.putIfAbsent(new Key(requester, outcome.job()), outcome);
      if (!outcome.equals(first)) {
        entries.add(
            new LedgerEntry(number + place, received.at(), outcome, number, place, first != null));
      }
    }
    return entries;
  }

  /** Deletes the oldest envelopes while the ledger exceeds its size limit. */
  private void deleteOldest() throws InterruptedException {
    while (extent.next() - extent.first() > maxEntries + maxEntries / 8) {
      long oldestKept = Math.min(extent.next() - maxEntries, extent.first() + ENTRIES_PER_DELETE);
      long envelope = retry(() -> tables.envelopeOf(oldestKept)).orElse(extent.first());
      if (envelope == extent.first()) {
        return;
      }
      Map<PeerId, JobId> youngest = retry(() -> tables.youngestBefore(envelope));
      List<Write> writes = new ArrayList<>(List.of(tables.deleteBefore(envelope, youngest)));
      youngest.forEach(
          (requester, job) -> {
            if (totals.dropped(requester, job)) {
              writes.add(tables.updateHorizon(requester, job));
            }
          });
      if (!commit(writes, new Extent(envelope, extent.next()))) {
        return;
      }
    }
  }

  /** Repeats a step until it succeeds, since entries must be written in their order. */
  private static <T> T retry(Supplier<T> step) throws InterruptedException {
    boolean isLogged = false;
    while (true) {
      try {
        return step.get();
      } catch (DataAccessException | CompletionException failed) {
        if (!isLogged) {
          LOG.warn(
              "The ledger cannot access the database; will keep retrying: {}",
              StoreException.reason(failed));
          LOG.debug("Ledger database access failed", failed);
          isLogged = true;
        }
        Thread.sleep(RETRY_DELAY);
      }
    }
  }

  @Override
  public OutcomePage page(OutcomeQuery query) {
    return OutcomePage.of(tables.page(query), query.limit());
  }

  @Override
  public Optional<LedgerEntry> find(PeerId requester, JobId job) {
    return tables.find(requester, List.of(job)).entries().stream().findFirst();
  }

  @Override
  public SortedMap<Long, Bytes> envelopes(long from, int maxCount, int maxBytes) {
    return tables.envelopes(from, maxCount, maxBytes);
  }

  @Override
  public long firstSince(Instant time) {
    return tables.firstSince(time).orElse(extent.next());
  }

  @Override
  public List<WorkTotal> totals(WorkRole role) {
    return tables.totals().all(role);
  }

  @Override
  public LedgerStats stats() {
    return new LedgerStats(extent.next() - extent.first(), conflicting.sum(), dropped.sum());
  }

  @Override
  public void close() {
    closed = true;
    queue.add(END);
    try {
      if (!thread.join(CLOSE_TIMEOUT)) {
        thread.interrupt();
        LOG.warn("{} outcome envelopes were not written before shutdown", queue.size());
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
