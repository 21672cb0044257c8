package io.grapevine.scheduler.queue;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished jobs that a requester has in memory, within limits for their number and size. A
 * job enters when it is accepted or claimed, {@link #await} lets it wait for a slot, and it is
 * active while it has a worker.
 */
public final class JobQueue {

  private final Map<JobId, Entry> entries = new LinkedHashMap<>();
  private final FairQueue queue = new FairQueue();
  private final Room active;
  private final Room waiting;

  /** A job, its place in the queue, and the room in which it is counted. */
  private record Entry(JobSpec job, FairQueue.Place place, Room room) {}

  public JobQueue(JobQueueLimits limits) {
    this.active = new Room(limits.maxActive(), limits.maxActiveBytes());

    this.waiting = new Room(limits.maxWaiting(), limits.maxWaitingBytes());
  }

  /** Whether one more job can wait here. The last one that fits may exceed the bytes. */
  public boolean hasRoom() {
    return waiting.isBelow(1);
  }

  /** Whether the waiting jobs use less than half of their limits. */
  public boolean hasRoomToSpare() {
    return waiting.isBelow(2);
  }

  /** Adds a job behind the others of its client. Ends with {@link #leave}. */
  public void enter(JobSpec job) {
    enter(job, queue.newPlace(job));
  }

  /** Adds a job at a place that was reserved for it. */
  public void enter(JobSpec job, FairQueue.Place place) {
    put(new Entry(job, place, waiting));
  }

  /** Adds an entry, in place of an earlier one of its job. */
  private void put(Entry entry) {
    count(entries.put(entry.job().id(), entry), -1);
    count(entry, 1);
  }

  private void count(@Nullable Entry entry, int change) {
    if (entry != null) {
      entry.room().add(change, entry.job().payload().bytes().heapSize());
    }
  }

  /** Lets a job that has entered wait for a slot, in the place that it had before. */
  public void await(JobId job, KindQueue kindQueue) {
    Entry entry = entries.get(job);
    if (entry != null) {
      queue.add(job, kindQueue, entry.place(), 1);
    }
  }

  /** The jobs that wait for a slot. They join it with {@link #await}. */
  public FairQueue fairQueue() {
    return queue;
  }

  /** Whether the limits allow this job to have a worker. */
  public boolean mayStart(JobId job) {
    Entry entry = entries.get(job);
    return active.isBelow(1) || (entry != null && entry.room() == active);
  }

  /** How many more jobs like this one may become active. The last one may exceed the bytes. */
  public int roomForActive(JobSpec like) {
    long fitting = Math.ceilDiv(active.maxBytes - active.bytes, expectedBytes(like));
    return (int) Math.min(active.maxJobs - (long) active.jobs, fitting);
  }

  /**
   * Counts jobs as active while they are on their way from the store. A negative count undoes that.
   */
  public void expect(JobSpec like, int count) {
    active.add(count, expectedBytes(like));
  }

  /** Of a larger payload, only a piece is in memory. */
  private static long expectedBytes(JobSpec job) {
    return Math.clamp(job.payload().size(), 1, Bytes.MAX_PIECE);
  }

  /** The job gets a slot. */
  public void start(JobId job) {
    Entry entry = entries.get(job);
    if (entry != null) {
      queue.countStarts(job, 1);
      queue.remove(job);
      put(new Entry(entry.job(), entry.place(), active));
    }
  }

  /** The job has lost its worker, so it no longer counts as active. */
  public void stop(JobId job) {
    Entry entry = entries.get(job);
    if (entry != null && entry.room() == active) {
      put(new Entry(entry.job(), entry.place(), waiting));
    }
  }

  /** Removes a job that is over, has returned to the store, or could not be written. */
  public void leave(JobId job) {
    queue.remove(job);
    count(entries.remove(job), -1);
  }

  /** Whether this job has entered and not left. */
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

  /** A count of jobs and bytes, with its limits. */
  private static final class Room {
    private final int maxJobs;
    private final long maxBytes;
    private int jobs;
    private long bytes;

    Room(int maxJobs, long maxBytes) {
      this.maxJobs = maxJobs;
      this.maxBytes = maxBytes;
    }

    /** Whether less than one of so many equal parts is used. */
    boolean isBelow(int parts) {
      return (long) jobs * parts < maxJobs && bytes * parts < maxBytes;
    }

    void add(int count, long size) {
      jobs += count;
      bytes += count * size;
    }
  }
}
