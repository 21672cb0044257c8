package io.grapevine.storage.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits how many due jobs this requester loads into memory. A million jobs may become due at the
 * same moment, so they are released as earlier ones finish.
 *
 * <p>Jobs that would wait behind each other in the queue anyway share a <em>lane</em>, and each
 * lane has its own limit. A backlog that no worker accepts therefore does not block other kinds of
 * job.
 */
final class QueueRoom {
  static final int JOBS_PER_LANE = 1_000;
  private static final long BYTES_PER_LANE = 4L << 20;
  private static final int LANES_WORTH = 10;

  private final Map<String, Use> lanes = new HashMap<>();
  private final Use total = new Use();

  private static final class Use {
    int jobs;
    long bytes;

    boolean isBelow(int lanes) {
      return jobs < lanes * JOBS_PER_LANE && bytes < lanes * BYTES_PER_LANE;
    }
  }

  /** The name of a job's lane. */
  static String laneOf(JobSpec job) {
    JobOptions options = job.options();
    List<Object> queue = List.of(job.client(), options.priority(), Kind.of(job), options.workers());
    return Digest.of(queue.toString().getBytes(UTF_8)).hex().substring(0, 16);
  }

  /** Counts a job that is released. A large payload stays on the disk, unless it is a batch. */
  void add(String lane, long payloadSize, boolean isBatch) {
    for (Use use : List.of(total, lanes.computeIfAbsent(lane, _ -> new Use()))) {
      use.jobs++;
      use.bytes += isBatch || payloadSize <= Bytes.PIECE_MAX ? payloadSize : 0;
    }
  }

  boolean isFull() {
    return !total.isBelow(LANES_WORTH);
  }

  boolean isFull(String lane) {
    return isFull() || !lanes.getOrDefault(lane, new Use()).isBelow(1);
  }
}
