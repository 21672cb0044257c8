package io.grapevine.scheduler.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Digest;
import java.nio.ByteBuffer;
import java.util.StringJoiner;

/**
 * Computes the numbers that identify the store's lanes. A lane is a FIFO queue of due jobs that
 * have the same client and priority, and that exactly the same workers may run (see {@link
 * KindQueue}). If the first job of a lane cannot start, none behind it can, so a requester needs to
 * know only the first job and the length of each lane.
 *
 * <p>The number is a 63-bit hash. Its upper bits identify a <em>group</em>, whose lanes are
 * adjacent in the database index, so a scan can skip the rest of a group. Each client has two
 * groups: one for jobs that any worker of their type may run, and one for all other jobs, which can
 * span any number of lanes.
 */
public final class Lanes {

  private static final long WITHIN_GROUP = (1L << 40) - 1;

  private Lanes() {}

  /**
   * Returns the number of the lane that a job is initially queued in. It is even and non-negative.
   */
  public static long of(JobSpec job) {
    KindQueue queue = KindQueue.of(job);
    // Lane numbers are persisted, so the hashed string must not depend on a record's toString().
    StringJoiner alike = new StringJoiner("\n");
    alike
        .add(job.options().priority().name() + " " + job.type().name() + " " + queue.kibibytes())
        .add(job.client());
    queue.workers().forEach(worker -> alike.add(worker.toString()));
    queue
        .kind()
        .requirements()
        .forEach(it -> alike.add(it.comparison().name()).add(it.attribute()).add(it.value()));
    boolean isForAny = queue.kind().requirements().isEmpty() && queue.workers().isEmpty();
    return ((hash(isForAny + " " + job.client()) & ~WITHIN_GROUP)
            | (hash(alike.toString()) & WITHIN_GROUP))
        & (Long.MAX_VALUE - 1);
  }

  /**
   * Returns the lane to which jobs are moved if they are too large for all workers, so that they do
   * not block other jobs.
   */
  public static long oversized(long lane) {
    return lane | 1;
  }

  /** Returns the highest possible lane number in the given lane's group. */
  public static long lastOfGroup(long lane) {
    return lane | WITHIN_GROUP;
  }

  private static long hash(String text) {
    return ByteBuffer.wrap(Digest.of(text.getBytes(UTF_8)).toBytes()).getLong();
  }
}
