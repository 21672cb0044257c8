package io.grapevine.job.message;

import io.grapevine.job.JobOptions;
import io.grapevine.job.Priority;
import io.grapevine.job.Refusal;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A request for slots, covering a requester's waiting jobs that have the same work type and hard
 * requirements. Workers answer with a {@link Bid} or a {@link Refusal}. An offer reveals nothing
 * about the payloads.
 *
 * @param id an id that is unique for this requester, even across restarts
 * @param requester the peer that gets the bids
 * @param jobs the number of waiting jobs, 1 to {@value #MAX_JOBS}
 * @param priority the highest priority among the waiting jobs
 * @param sample the subset of workers that may respond
 * @param requirements the conditions that a worker must meet; at most {@value
 *     Requirements#MAX_COUNT}
 * @param workers the only workers that may answer; empty for any
 */
public record Offer(
    long id,
    WorkType type,
    PeerId requester,
    int jobs,
    Priority priority,
    Sample sample,
    List<Requirement> requirements,
    Set<PeerId> workers) {
  /** The cap on the job count in an offer. More jobs than this may be waiting. */
  public static final int MAX_JOBS = 1_000_000;

  /**
   * Copies the collections.
   *
   * @throws IllegalArgumentException if a number is outside its range
   */
  public Offer {
    requirements = List.copyOf(requirements);
    workers = Collections.unmodifiableSet(new TreeSet<>(workers));
    if (jobs < 1 || jobs > MAX_JOBS) {
      throw new IllegalArgumentException("an offer must be for 1 to %s jobs".formatted(MAX_JOBS));
    }
    if (requirements.size() > Requirements.MAX_COUNT || workers.size() > JobOptions.MAX_WORKERS) {
      throw new IllegalArgumentException("an offer has too many requirements or workers");
    }
  }
}
