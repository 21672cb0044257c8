package io.grapevine.scheduler;

import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * Jobs that the same workers may have, so that none of them can start if the first one cannot.
 *
 * @param workers the only ones that may have them; empty for any
 * @param client that submitted them; a worker may refuse one client and not another
 * @param kibibytes size of the payloads, rounded up; some workers accept only small ones
 * @param pausing workers that must not have them yet, because they declined or failed
 */
record Line(Kind kind, Set<PeerId> workers, String client, int kibibytes, Set<PeerId> pausing) {
  static Line of(JobSpec job, Set<PeerId> pausing) {
    return new Line(
        Kind.of(job),
        job.options().workers(),
        job.client(),
        job.isBatch()
            ? 1
            : rounded(Math.clamp(Math.ceilDiv(job.payload().size(), 1_024), 0, 1 << 28)),
        pausing);
  }

  /** Up to a usual limit: a power of two, or whole mebibytes. */
  private static int rounded(int kibibytes) {
    int powerOfTwo = Integer.highestOneBit(2 * Math.max(1, kibibytes) - 1);
    return Math.min(powerOfTwo, 1_024 * Math.ceilDiv(kibibytes, 1_024));
  }
}
