package io.grapevine.ledger;

import io.grapevine.job.JobId;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.libp2p.peer.PeerId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The work totals of a ledger, for at most {@link #MAX_PEERS} peers in each role. Anyone can
 * generate peer ids cheaply, so peers that appear after the limit is reached are not counted.
 * Thread-safe.
 */
public final class WorkTotals {
  /** The maximum number of peers that are counted in each role. */
  public static final int MAX_PEERS = 10_000;

  private final Map<WorkRole, Map<PeerId, WorkTotal>> totals = new EnumMap<>(WorkRole.class);

  /** For each requester, the newest job whose entry was dropped from the ledger. */
  private final Map<PeerId, JobId> dropped = new LinkedHashMap<>();

  /** Restores a total that was loaded from the store. */
  public synchronized void restore(WorkRole role, WorkTotal total) {
    totals(role).put(total.peer(), total);
  }

  /**
   * Records that an entry was dropped from the ledger. A replay of its outcome would now look new
   * and be counted twice. To prevent that, this job and all older jobs of the same requester are no
   * longer added to the totals.
   *
   * @return whether this is the requester's newest dropped job, in which case the caller must
   *     persist it
   */
  public synchronized boolean dropped(PeerId requester, JobId job) {
    if (!totals(WorkRole.REQUESTER).containsKey(requester) || mayBeDropped(requester, job)) {
      return false;
    }
    dropped.put(requester, job);
    return true;
  }

  private boolean mayBeDropped(PeerId requester, JobId job) {
    JobId youngest = dropped.get(requester);
    return youngest != null && job.compareTo(youngest) <= 0;
  }

  /**
   * Adds the work in new entries to the totals of a role.
   *
   * @return the totals that changed
   */
  public synchronized List<WorkTotal> count(WorkRole role, List<LedgerEntry> entries) {
    Map<PeerId, WorkTotal> ofRole = totals(role);
    Map<PeerId, WorkTotal> changed = new LinkedHashMap<>();
    for (LedgerEntry entry : entries) {
      Outcome outcome = entry.outcome();
      Receipt receipt = outcome.receipt();
      if (receipt == null
          || entry.conflicting()
          || mayBeDropped(outcome.requester(), outcome.job())) {
        continue;
      }
      PeerId peer = role.of(receipt);
      if (ofRole.containsKey(peer) || ofRole.size() < MAX_PEERS) {
        WorkTotal total = ofRole.getOrDefault(peer, WorkTotal.none(peer)).plus(receipt.usage());
        ofRole.put(peer, total);
        changed.put(peer, total);
      }
    }
    return List.copyOf(changed.values());
  }

  /** All totals, the longest run time first. */
  public synchronized List<WorkTotal> all(WorkRole role) {
    List<WorkTotal> all = new ArrayList<>(totals(role).values());
    all.sort(Comparator.comparing(WorkTotal::runTime).reversed().thenComparing(WorkTotal::peer));
    return all;
  }

  private Map<PeerId, WorkTotal> totals(WorkRole role) {
    return totals.computeIfAbsent(role, _ -> new LinkedHashMap<>());
  }
}
