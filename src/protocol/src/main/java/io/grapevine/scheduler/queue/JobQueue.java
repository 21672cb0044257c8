package io.grapevine.scheduler.queue;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Priority;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished jobs of a requester, within limits for their number and size. A job enters before
 * its submission is written, which reserves its place. {@link #await} lets it wait for a slot. It
 * is active from its first award until {@link #over}.
 *
 * <p>A batch counts against a separate limit. It waits as long as it has items that can run, and
 * each of its turns starts a share, which is a job.
 */
public final class JobQueue {
  /** The account of resumed and released jobs, which count against no client's quota. */
  private static final String RESUMED = "\n";

  private static final int ENDS_MAX = 128;

  private final JobQueueLimits limits;
  private final Map<JobId, Entry> entries = new LinkedHashMap<>();
  private final FairQueue queue = new FairQueue();

  /** When the latest active jobs ended. */
  private final Deque<Instant> ends = new ArrayDeque<>();

  private final Room unfinished = new Room();

  private final Room active = new Room();
  private final Room batches = new Room();
  private final Map<Priority, Room> waiting = new EnumMap<>(Priority.class);

  /**
   * A job and its place in the queue. {@code room} is the active or waiting count that it is
   * charged to, or null for a batch and for a job that can start at once.
   */
  private record Entry(JobSpec job, FairQueue.Place place, String client, @Nullable Room room) {}

  public JobQueue(JobQueueLimits limits) {
    this.limits = limits;
  }

  /**
   * Reserves room for a job: among the active ones if it can start at once, else among the waiting
   * ones of its priority. Ends with {@link #over}, also if the job is never written.
   *
   * @return false if there is no room
   */
  public boolean enter(JobSpec job, String client) {
    Room all = job.isBatch() ? batches : unfinished;
    if (all.hasRoom(
        size(job), limits.activeMax(), limits.activeBytesMax() / (job.isBatch() ? 2 : 1))) {
      put(new Entry(job, newPlace(job, client), client, null));
    } else if (!job.isBatch()
        && waiting(job).fits(size(job), limits.queueMax(), limits.queueBytesMax())) {
      put(new Entry(job, newPlace(job, client), client, waiting(job)));
    }
    return has(job.id());
  }

  /**
   * Adds a job that was accepted before a restart, or by another requester. No limit applies,
   * because its client has the answer already.
   */
  public void resume(JobSpec job) {
    put(new Entry(job, newPlace(job, job.client()), RESUMED, job.isBatch() ? null : waiting(job)));
  }

  /** Adds a share, which is active at once. If it has to wait again, it does so at the front. */
  public void addShare(JobSpec share) {
    put(new Entry(share, queue.presentPlace(share.options().priority()), RESUMED, active));
  }

  /**
   * Assigns a place. Turns are counted per client and kind, so jobs that no worker can run do not
   * delay their client's other jobs.
   */
  private FairQueue.Place newPlace(JobSpec job, String client) {
    return queue.newPlace(job.options().priority(), client + "\n" + Kind.of(job));
  }

  /** Adds an entry, in place of an earlier one of its job. */
  private void put(Entry entry) {
    count(entries.put(entry.job().id(), entry), -1);
    count(entry, 1);
  }

  private void count(@Nullable Entry entry, int change) {
    if (entry != null) {
      (entry.job().isBatch() ? batches : unfinished).add(change, size(entry.job()));
      if (entry.room() != null) {
        entry.room().add(change, size(entry.job()));
      }
    }
  }

  private static int size(JobSpec job) {
    return job.payload().bytes().heapSize();
  }

  /**
   * Lets a job that has entered wait for a slot, in the place that it had before.
   *
   * @param size 1, or the number of items of a batch that can run
   */
  public void await(JobId job, KindQueue kindQueue, int size) {
    Entry entry = entries.get(job);
    if (entry != null) {
      queue.add(job, kindQueue, entry.place(), size);
    }
  }

  /** The jobs that wait for a slot. They join it with {@link #await}. */
  public FairQueue fairQueue() {
    return queue;
  }

  /**
   * Whether the limits allow this job to become active. They always do if no other job is active.
   */
  public boolean mayStart(JobId job) {
    Entry entry = entries.get(job);
    return entry != null
        && (entry.room() == active
            || active.hasRoom(
                entry.job().isBatch() ? 0 : size(entry.job()),
                limits.activeMax(),
                limits.activeBytesMax()));
  }

  /** The job gets a slot. A batch waits again with {@link #await}, behind other clients. */
  public void start(JobId job) {
    Entry entry = entries.get(job);
    if (entry == null) {
      return;
    }
    queue.start(job);
    put(
        entry.job().isBatch()
            ? new Entry(entry.job(), newPlace(entry.job(), entry.client()), entry.client(), null)
            : new Entry(entry.job(), entry.place(), entry.client(), active));
  }

  /**
   * Removes a job that is over, or that could not be written.
   *
   * @return the client that it entered for; empty if it was resumed or is unknown
   */
  public Optional<String> over(JobId job, Instant now) {
    Entry entry = entries.remove(job);
    if (entry == null) {
      return Optional.empty();
    }
    queue.remove(job);
    count(entry, -1);
    if (entry.room() == active) {
      ends.addLast(now);
      if (ends.size() > ENDS_MAX) {
        ends.removeFirst();
      }
    }
    return Optional.of(entry.client()).filter(client -> !client.equals(RESUMED));
  }

  /**
   * When a rejected client should submit again: after the time in which a tenth of the waiting jobs
   * will end at the current rate.
   */
  public Duration retryAfter(Instant now) {
    int others = (entries.size() - active.jobs - batches.jobs) / 10 + 1;
    Duration seen = ends.isEmpty() ? Duration.ZERO : Duration.between(ends.getFirst(), now);
    Duration estimate = seen.multipliedBy(others).dividedBy(Math.max(1, ends.size()));
    return max(JobQueueLimits.RETRY_AFTER_MIN, min(estimate, JobQueueLimits.RETRY_AFTER_MAX));
  }

  /** Whether this is an unfinished job. */
  public boolean has(JobId job) {
    return entries.containsKey(job);
  }

  /** The number of active jobs, without batches. */
  public int active() {
    return active.jobs;
  }

  /** The number of unfinished jobs. */
  public int size() {
    return entries.size();
  }

  private Room waiting(JobSpec job) {
    return waiting.computeIfAbsent(job.options().priority(), _ -> new Room());
  }

  /** A count of jobs and bytes. */
  private static final class Room {
    private int jobs;
    private long bytes;

    boolean fits(int size, int jobsMax, long bytesMax) {
      return jobs < jobsMax && bytes + size <= bytesMax;
    }

    /**
     * Like {@link #fits}, but a first job is always accepted, since an oversized one could
     * otherwise never run.
     */
    boolean hasRoom(int size, int jobsMax, long bytesMax) {
      return jobs == 0 || fits(size, jobsMax, bytesMax);
    }

    void add(int count, long size) {
      jobs += count;
      bytes += count * size;
    }
  }
}
