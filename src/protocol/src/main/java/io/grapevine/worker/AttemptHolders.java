package io.grapevine.worker;

import io.grapevine.job.AwardCredential;
import io.grapevine.job.AwardToken;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides which requester controls each attempt on this worker. Initially this is the requester
 * that made the award, until another presents the award's secret token together with a higher
 * take-over number.
 *
 * <p>For example, requester A awards a job and freezes. B takes over the job through their shared
 * store, and presents the award with the number 1. From then on the worker sends heartbeats and the
 * result to B. When A wakes up and presents the award with the number 0, it is refused.
 *
 * <p>Tokens are kept in memory only, so after a restart of the worker only the requester that made
 * an award can continue it. Not thread-safe.
 */
public final class AttemptHolders {

  /**
   * The maximum number of remembered attempts that have no stream. It exceeds the number that can
   * run concurrently.
   */
  private static final int MAX_DETACHED = 10_000;

  private final Map<Assignment, Holder> attached = new LinkedHashMap<>();
  private final Map<Assignment, Holder> detached = new BoundedMap<>(MAX_DETACHED);

  private record Holder(PeerId peer, AwardToken token, int takeOver) {}

  /** The result of checking an award that a requester has sent. */
  public enum Verdict {
    /** This requester controls the attempt from now on. */
    HOLDER,
    /**
     * The sender claims to have taken over another requester's award, but the worker has no record
     * of that award.
     */
    UNKNOWN,
    /** The token is wrong, or a later requester has taken over the attempt. */
    REFUSED
  }

  /** Checks a new or resent award, and decides whether its sender controls the attempt. */
  public Verdict present(Assignment assignment, PeerId peer, AwardCredential credential) {
    Holder known = attached.getOrDefault(assignment, detached.get(assignment));
    if (known == null && !peer.equals(assignment.requester())) {
      return Verdict.UNKNOWN;
    }
    if (known != null
        && !(known.token().matches(credential.token())
            && (known.peer().equals(peer) || credential.takeOver() > known.takeOver()))) {
      return Verdict.REFUSED;
    }
    detached.remove(assignment);
    // An older award from the same requester may arrive late. It must not lower the take-over
    // number, which serves as a fencing token.
    int takeOver = Math.max(credential.takeOver(), known == null ? 0 : known.takeOver());
    attached.put(assignment, new Holder(peer, credential.token(), takeOver));
    return Verdict.HOLDER;
  }

  /** Returns the requester that currently controls the attempt. */
  public PeerId of(Assignment assignment) {
    Holder known = attached.getOrDefault(assignment, detached.get(assignment));
    return known == null ? assignment.requester() : known.peer();
  }

  /**
   * Records that the holder's stream no longer carries the attempt.
   *
   * @param isSettled whether the holder acknowledged or cancelled the attempt, in which case no
   *     requester will resend its award
   */
  public void left(Assignment assignment, boolean isSettled) {
    Holder holder = attached.remove(assignment);
    if (holder != null && !isSettled) {
      detached.put(assignment, holder);
    }
  }
}
