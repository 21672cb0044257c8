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
 * Port: the outcomes that one peer has received, in the envelopes that their requesters signed.
 * Safe for use by many threads; queries may block for IO.
 *
 * <p>If a requester states several outcomes for one job, the first one counts. An equal one is not
 * appended again. A different one proves that the requester equivocates: it is appended and marked.
 */
public interface OutcomeLedger extends AutoCloseable {
  /**
   * Appends the new outcomes of an envelope whose signature was checked; never blocks. Outcomes
   * that arrive faster than they can be written are dropped and counted.
   */
  void append(OutcomeEnvelope envelope, Instant receivedAt);

  /** Whether this very envelope was appended lately, so that it need not be checked again. */
  boolean hasSeen(Bytes envelope);

  /**
   * Sets the subscriber to all entries that are appended from now on, in their order. It is called
   * on any thread and must return quickly. To be called once, before the first {@link #append}.
   */
  void subscribe(Consumer<List<LedgerEntry>> subscriber);

  /** A page of entries, the newest first. */
  OutcomePage page(OutcomeQuery query);

  /** The outcome that a requester stated first for a job. */
  Optional<LedgerEntry> find(PeerId requester, JobId job);

  /** Envelopes by their numbers, from this number on. Numbers grow, with gaps. */
  SortedMap<Long, Bytes> envelopes(long from, int maxCount, int maxBytes);

  /** Number of the first envelope that was received at that time or later, or of the next one. */
  long firstSince(Instant time);

  /** The work of each peer, as the requesters state it; the longest run time first. */
  List<WorkTotal> totals(WorkRole role);

  LedgerStats stats();

  /** Writes what was appended, for a few seconds at most. */
  @Override
  void close();
}
