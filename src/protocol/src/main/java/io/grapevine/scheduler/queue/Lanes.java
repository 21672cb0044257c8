package io.grapevine.scheduler.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Digest;
import java.nio.ByteBuffer;
import java.util.StringJoiner;

/**
 * Numbers the lanes of the store. A lane holds the due jobs that wait behind each other: they have
 * the same client and priority, and exactly the same workers may run them (see {@link KindQueue}).
 * If the first job of a lane cannot start, none behind it can, so a requester needs to know only
 * the first job and the length of each lane.
 *
 * <p>The number is a hash of 63 bits. Its upper bits name a <em>group</em>, whose lanes are
 * neighbours in an index, so a reader can skip the rest of them. Each client has two groups: one
 * for the jobs that any worker of their type may run, and one for the others, which can have any
 * number of lanes.
 */
public final class Lanes {

  private static final long WITHIN_GROUP = (1L << 40) - 1;

  private Lanes() {}

  /** The lane in which a job begins to wait. It is even, and never negative. */
  public static long of(JobSpec job) {
    KindQueue queue = KindQueue.of(job);
    // Lanes are stored, so the text must not depend on how Java prints a record.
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
   * The lane to which jobs step aside that were too large for all workers, so that they block no
   * others.
   */
  public static long oversized(long lane) {
    return lane | 1;
  }

  /** The highest lane that the group of this lane can have. */
  public static long lastOfGroup(long lane) {
    return lane | WITHIN_GROUP;
  }

  private static long hash(String text) {
    return ByteBuffer.wrap(Digest.of(text.getBytes(UTF_8)).toBytes()).getLong();
  }
}
