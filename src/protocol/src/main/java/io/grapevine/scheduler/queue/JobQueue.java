package io.grapevine.scheduler.queue;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished jobs that a requester has in memory, within limits for their number and size. A
 * job enters when it is accepted or claimed, is queued for a slot by {@link #await}, and is active
 * while it has a worker.
 */
public final class JobQueue {

  private final Map<JobId, Entry> entries = new LinkedHashMap<>();
  private final FairQueue queue = new FairQueue();
  private final Quota active;
  private final Quota waiting;

  /** The number of active jobs of each work type that has any. */
  private final Map<WorkType, Integer> activeByType = new LinkedHashMap<>();

  /** A job, its position in the queue, and the quota that it counts against. */
  private record Entry(JobSpec job, FairQueue.Place place, Quota quota) {}

  public JobQueue(JobQueueLimits limits) {
    this.active = new Quota(limits.maxActive(), limits.maxActiveBytes());

    this.waiting = new Quota(limits.maxWaiting(), limits.maxWaitingBytes());
  }

  /**
   * Whether another waiting job can be added. The last job that is admitted may exceed the byte
   * limit.
   */
  public boolean hasCapacity() {
    return waiting.isBelow(1);
  }

  /** Whether the waiting jobs use less than half of their limits. */
  public boolean isLessThanHalfFull() {
    return waiting.isBelow(2);
  }

  /** Adds a job behind its client's other jobs. Must be paired with {@link #leave}. */
  public void enter(JobSpec job) {
    enter(job, queue.newPlace(job));
  }

  /** Adds a job at a position that was reserved for it. */
  public void enter(JobSpec job, FairQueue.Place place) {
    put(new Entry(job, place, waiting));
  }

  /** Adds an entry, replacing any earlier entry for the same job. */
  private void put(Entry entry) {
    count(entries.put(entry.job().id(), entry), -1);
    count(entry, 1);
  }

  private void count(@Nullable Entry entry, int change) {
    if (entry != null) {
      count(entry.quota(), entry.job().type(), change, entry.job().payload().bytes().heapSize());
    }
  }

  private void count(Quota quota, WorkType type, int change, long size) {
    quota.add(change, size);
    if (quota == active) {
      activeByType.merge(type, change, Integer::sum);
      activeByType.remove(type, 0);
    }
  }

  /** Queues a previously added job for a slot, at its original position. */
  public void await(JobId job, KindQueue kindQueue) {
    Entry entry = entries.get(job);
    if (entry != null) {
      queue.add(job, kindQueue, entry.place(), 1);
    }
  }

  /**
   * Returns the queue of jobs that are waiting for a slot. Jobs are added to it with {@link
   * #await}.
   */
  public FairQueue fairQueue() {
    return queue;
  }

  /** Whether the limits allow this job to have a worker. */
  public boolean mayStart(JobId job, JobSpec spec) {
    Entry entry = entries.get(job);
    return remainingActiveCapacity(spec) > 0 || (entry != null && entry.quota() == active);
  }

  /**
   * Returns how many more jobs like the given one may become active. The last one may exceed the
   * byte limit. A work type without an active job may always start one, so that jobs which are
   * stuck on the workers of one type do not stop all others.
   */
  public int remainingActiveCapacity(JobSpec like) {
    long fitting = Math.ceilDiv(active.maxBytes - active.bytes, expectedBytes(like));
    int remaining = (int) Math.min(active.maxJobs - (long) active.jobs, fitting);
    return activeByType.containsKey(like.type()) || active.maxJobs == 0
        ? remaining
        : Math.max(1, remaining);
  }

  /**
   * Counts jobs as active while they are being claimed from the store. A negative count undoes
   * this.
   */
  public void expect(JobSpec like, int count) {
    count(active, like.type(), count, expectedBytes(like));
  }

  /** Estimates a job's memory use. At most one chunk of a large payload is in memory. */
  private static long expectedBytes(JobSpec job) {
    return Math.clamp(job.payload().size(), 1, Bytes.MAX_PIECE);
  }

  /** Marks a job as active, because it has been given a slot. */
  public void start(JobId job) {
    Entry entry = entries.get(job);
    if (entry != null) {
      queue.countStarts(job, 1);
      queue.remove(job);
      put(new Entry(entry.job(), entry.place(), active));
    }
  }

  /** Marks a job as waiting again, because it has lost its worker. */
  public void stop(JobId job) {
    Entry entry = entries.get(job);
    if (entry != null && entry.quota() == active) {
      put(new Entry(entry.job(), entry.place(), waiting));
    }
  }

  /** Removes a job that has finished, was returned to the store, or could not be written. */
  public void leave(JobId job) {
    queue.remove(job);
    count(entries.remove(job), -1);
  }

  /** Whether the job is in memory. */
  public boolean has(JobId job) {
    return entries.containsKey(job);
  }

  /** The number of active jobs. */
  public int active() {
    return active.jobs;
  }

  /** The number of jobs in memory. */
  public int size() {
    return entries.size();
  }

  /** A count of jobs and bytes, with a limit for each. */
  private static final class Quota {
    private final int maxJobs;
    private final long maxBytes;
    private int jobs;
    private long bytes;

    Quota(int maxJobs, long maxBytes) {
      this.maxJobs = maxJobs;
      this.maxBytes = maxBytes;
    }

    /** Whether usage is below {@code 1/parts} of both limits. */
    boolean isBelow(int parts) {
      return (long) jobs * parts < maxJobs && bytes * parts < maxBytes;
    }

    void add(int count, long size) {
      jobs += count;
      bytes += count * size;
    }
  }
}
