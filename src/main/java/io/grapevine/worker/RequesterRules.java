package io.grapevine.worker;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * Which requesters may send work to a worker.
 *
 * @param allowed requesters that may send work; if empty, all that are not denied
 * @param denied requesters that may not, even if allowed
 */
public record RequesterRules(Set<PeerId> allowed, Set<PeerId> denied) {
  /** Copies the sets. */
  public RequesterRules {
    allowed = Set.copyOf(allowed);
    denied = Set.copyOf(denied);
  }

  boolean admits(PeerId requester) {
    return !denied.contains(requester) && (allowed.isEmpty() || allowed.contains(requester));
  }
}
