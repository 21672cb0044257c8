package io.grapevine.work.runner;

import io.grapevine.files.DiskQuota;
import io.grapevine.files.DiskRoom;
import io.grapevine.files.FileFolder;
import io.grapevine.files.Reclaimer;
import io.grapevine.files.Reclaimer.Purpose;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.limits.BoundedMap;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Lets the jobs of a peer's own worker wait for room. Another worker keeps its result until the
 * requester has room, but here a result takes that room as soon as the handler writes it. So the
 * job has to wait before it starts, and the latest result of its type tells how much it will need.
 *
 * <p>That is only a guess, so a job waits only if finished jobs are going to free enough. A run
 * that finds the disk full all the same is handed back, and its job gets more room. It may be
 * writing without end, so it gets that only once, and holds up no other job.
 *
 * <p>Runs that would each fit can still fill the disk together. So a further run of a type starts
 * only if there is space for the payloads and results of all of them. If they fill the disk all the
 * same, the type runs one job at a time until one has succeeded and so has shown its size.
 * Thread-safe.
 */
final class OwnResults {
  private static final int MAX_JOBS = 10_000;

  private final FileFolder folder;
  private final Map<WorkType, Long> latestSizes = new ConcurrentHashMap<>();

  /** The bytes that each job gets which has found the disk full. */
  private final Map<JobId, Long> needs = Collections.synchronizedMap(new BoundedMap<>(MAX_JOBS));

  /** The types whose runs have filled the disk together since their latest success. */
  private final Set<WorkType> crowded = ConcurrentHashMap.newKeySet();

  OwnResults(FileFolder folder) {
    this.folder = folder;
  }

  /** Whether the jobs of this type should wait. Never blocks. */
  boolean mustWait(WorkType type) {
    Long size = latestSizes.get(type);
    return size != null && fitsOnlyLater(size, folder.quota().latestRoom());
  }

  private boolean fitsOnlyLater(long bytes, DiskRoom disk) {
    long lacking =
        bytes
            - disk.aboveReserve()
            - folder.quota().reclaimer().evictableBytes(Purpose.ACCEPTED_JOB);
    return lacking > 0 && lacking <= folder.quota().reclaimer().expiringBytes();
  }

  /**
   * Whether a run has to wait for the other runs of its type.
   *
   * @param runs the number of runs of this type, including the new one
   */
  boolean isOneTooMany(WorkType type, Content payload, LongSupplier runs) {
    long each = latestSizes.getOrDefault(type, 0L) + (payload.hasBlobs() ? payload.size() : 0);
    boolean isCrowded = crowded.contains(type);
    long count = each > 0 || isCrowded ? runs.getAsLong() : 1;
    if (count <= 1) {
      return false;
    }
    DiskQuota quota = folder.quota();
    long space = quota.room().forFiles() + quota.reclaimer().evictableBytes(Purpose.ACCEPTED_JOB);
    return isCrowded || each * count > space;
  }

  /**
   * Makes room for a run, and returns whether it may start. No result is evicted for a mere guess.
   *
   * @param runs the number of runs of this type, including the new one
   */
  boolean admit(JobId job, WorkType type, LongSupplier runs) {
    Long need = needs.get(job);
    if (need != null) {
      DiskRoom disk = reclaim(need, Purpose.ACCEPTED_JOB);
      return disk.aboveReserve() > 0 && !fitsOnlyLater(need, disk);
    }
    Long size = latestSizes.get(type);
    if (size == null) {
      return true;
    }
    long all = size * runs.getAsLong();
    DiskRoom disk = reclaim(all, Purpose.UPLOAD);
    return !fitsOnlyLater(size, disk) && !fitsOnlyLater(all, disk);
  }

  private DiskRoom reclaim(long bytes, Purpose purpose) {
    DiskRoom disk = folder.quota().room();
    if (bytes <= disk.aboveReserve()) {
      return disk;
    }
    folder.quota().reclaimer().reclaim(disk.free() - disk.aboveReserve() + bytes, purpose);
    return folder.quota().room();
  }

  void succeeded(WorkType type, Content result) {
    crowded.remove(type);
    DiskQuota quota = folder.quota();
    // A result that can never fit must not make the next jobs wait for as much.
    if (result.hasBlobs() && quota.spaceLeft() + quota.reclaimer().expiringBytes() >= 0) {
      latestSizes.put(type, result.size());
    } else {
      latestSizes.remove(type);
    }
  }

  /**
   * Like {@link #ranOut}, for a run that had others of its type beside it. These may be the cause,
   * so its job always gets one more run.
   */
  boolean ranOutTogether(JobId job, WorkType type, boolean wasFull) {
    crowded.add(type);
    boolean isFirstTime = !needs.containsKey(job);
    return ranOut(job, wasFull) || isFirstTime;
  }

  /**
   * Notes that a run has failed for lack of room. All disposable files give way to its job, and the
   * others as far as they take more than half of the room, until its own has doubled. Call it once
   * the workspace is deleted.
   *
   * @param wasFull whether this disk was seen full. If not, only disposable files give way
   * @return false if the job will get no more room, so that it has really failed
   */
  boolean ranOut(JobId job, boolean wasFull) {
    Reclaimer store = folder.quota().reclaimer();
    DiskRoom disk = folder.quota().room();
    long disposable = store.evictableBytes(Purpose.UPLOAD);
    long others = store.evictableBytes(Purpose.ACCEPTED_JOB) - disposable + store.expiringBytes();
    // The margin keeps the demand within reach while the database grows.
    long more =
        Math.max(
            disposable - disposable / 20,
            wasFull
                ? Math.min(
                    disk.free(), (disposable + others - Math.max(0, disk.aboveReserve())) / 2)
                : 0);
    if (disk.aboveReserve() > 0 && (needs.containsKey(job) || more < disk.free() / 10)) {
      needs.put(job, 0L);
      return false;
    }
    needs.put(job, Math.max(1, disk.aboveReserve() + more));
    return true;
  }
}
