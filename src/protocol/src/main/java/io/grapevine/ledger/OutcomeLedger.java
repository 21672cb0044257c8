package io.grapevine.ledger;

import io.grapevine.job.JobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/**
 * Stores the outcomes that a peer has received, in the envelopes that their requesters signed.
 * Implementations are thread-safe; queries may block on I/O.
 *
 * <p>If a requester signs several outcomes for one job, the first one counts. A duplicate is not
 * appended again. A different outcome proves that the requester is equivocating, so it is appended
 * and marked as conflicting.
 */
public interface OutcomeLedger extends AutoCloseable {
  /**
   * Appends the new outcomes of an envelope whose signature was checked; never blocks. Outcomes
   * that arrive faster than they can be written are dropped and counted.
   */
  void append(OutcomeEnvelope envelope, Instant receivedAt);

  /** Whether this exact envelope was appended recently, so that it need not be verified again. */
  boolean hasSeen(Bytes envelope);

  /**
   * Registers the subscriber that receives all subsequently appended entries, in order. The
   * subscriber may be called on any thread and must return quickly. Call this method once, before
   * the first {@link #append}.
   */
  void subscribe(Consumer<List<LedgerEntry>> subscriber);

  /** A page of entries, the newest first. */
  OutcomePage page(OutcomeQuery query);

  /** Returns the first outcome that the requester signed for the job. */
  Optional<LedgerEntry> find(PeerId requester, JobId job);

  /**
   * Returns envelopes keyed by number, starting at {@code from}. Numbers increase but may have
   * gaps.
   */
  SortedMap<Long, Bytes> envelopes(long from, int maxCount, int maxBytes);

  /**
   * Returns the number of the first envelope received at or after the given time, or the next
   * number to be assigned if there is none.
   */
  long firstSince(Instant time);

  /**
   * Returns each peer's work totals as reported by the requesters, sorted by descending run time.
   */
  List<WorkTotal> totals(WorkRole role);

  LedgerStats stats();

  /** Flushes the appended outcomes, waiting at most a few seconds. */
  @Override
  void close();
}
