package io.grapevine.scheduler;

import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * Jobs that the same workers may have, so that none of them can start if the first one cannot.
 *
 * @param workers the only ones that may have them; empty for any
 * @param mebibytes size of the payloads, rounded up; some workers accept only small ones
 * @param pausing workers that must not have them yet, because they declined or failed
 */
record Line(Kind kind, Set<PeerId> workers, int mebibytes, Set<PeerId> pausing) {
  static Line of(JobSpec job, Set<PeerId> pausing) {
    return new Line(
        Kind.of(job),
        job.preferences().workers(),
        job.isBatch() ? 1 : Math.ceilDiv(job.payload().size(), 1 << 20),
        pausing);
  }
}
