package io.grapevine.work.runner;

import io.grapevine.files.DiskQuota;
import io.grapevine.files.DiskSpace;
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
 * Disk space admission control for jobs that a peer runs on its own worker. A remote worker holds
 * its result until the requester has disk space, but a local result uses that space as soon as the
 * handler writes it. The size of a result is not known in advance, so it is estimated from the
 * latest result of the same work type.
 *
 * <p>Because that is only an estimate, one job of a type may always start. A run that fills the
 * disk is handed back, and only that job waits. It waits for the estimated space if finished jobs
 * will free that much. Otherwise the handler might be writing endlessly, so the job gets only one
 * retry with more space.
 *
 * <p>Runs that would fit individually can still fill the disk together. An additional run of a type
 * therefore starts only if there is space for the payloads and results of all its runs. If they
 * fill the disk anyway, the type runs one job at a time until a result fits and its size is known.
 * Thread-safe.
 */
final class OwnResults {
  private static final int MAX_JOBS = 10_000;

  private final FileFolder folder;
  private final Map<WorkType, Long> latestSizes = new ConcurrentHashMap<>();

  /** For each job that has run out of disk space, the number of bytes to free for its next run. */
  private final Map<JobId, Long> needs = Collections.synchronizedMap(new BoundedMap<>(MAX_JOBS));

  /** The work types whose runs filled the disk, and that have had no result since which fitted. */
  private final Set<WorkType> crowded = ConcurrentHashMap.newKeySet();

  OwnResults(FileFolder folder) {
    this.folder = folder;
  }

  private boolean fitsOnlyLater(long bytes, DiskSpace disk) {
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
  boolean exceedsDiskSpace(WorkType type, Content payload, LongSupplier runs) {
    long each = latestSizes.getOrDefault(type, 0L) + (payload.hasBlobs() ? payload.size() : 0);
    boolean isCrowded = crowded.contains(type);
    long count = each > 0 || isCrowded ? runs.getAsLong() : 1;
    if (count <= 1) {
      return false;
    }
    // The reserve does not count, because the result of a split job is discarded if it lies there.
    return isCrowded || each * count > folder.quota().spaceLeft();
  }

  /**
   * Frees disk space for a run, and returns whether it may start. Only a job that has actually run
   * out of space waits, or evicts stored results.
   *
   * @param runs the number of runs of this type, including the new one
   */
  boolean admit(JobId job, WorkType type, LongSupplier runs) {
    Long need = needs.get(job);
    if (need != null) {
      DiskSpace disk = reclaim(need, Purpose.ACCEPTED_JOB);
      return disk.aboveReserve() > 0 && !fitsOnlyLater(need, disk);
    }
    Long size = latestSizes.get(type);
    if (size != null) {
      var _ = reclaim(size * runs.getAsLong(), Purpose.UPLOAD);
    }
    return true;
  }

  private DiskSpace reclaim(long bytes, Purpose purpose) {
    DiskSpace disk = folder.quota().diskSpace();
    if (bytes <= disk.aboveReserve()) {
      return disk;
    }
    folder.quota().reclaimer().reclaim(disk.free() - disk.aboveReserve() + bytes, purpose);
    return folder.quota().diskSpace();
  }

  void succeeded(WorkType type, Content result) {
    DiskQuota quota = folder.quota();
    if (!result.hasBlobs()) {
      crowded.remove(type);
      latestSizes.remove(type);
    } else if (quota.spaceLeft() + quota.reclaimer().expiringBytes() >= 0) {
      crowded.remove(type);
      latestSizes.put(type, result.size());
    } else {
      // This result may never fit, so later jobs must not wait for that much space.
      crowded.add(type);
      latestSizes.remove(type);
    }
  }

  /**
   * Like {@link #ranOut}, for a run that was concurrent with others of its type. The others may
   * have caused the failure, so the job is always retried at least once.
   */
  boolean ranOutTogether(JobId job, WorkType type, boolean wasFull) {
    crowded.add(type);
    boolean isFirstTime = !needs.containsKey(job);
    return ranOut(job, type, wasFull) || isFirstTime;
  }

  /**
   * Records that a run failed for lack of disk space, and computes how much to free for the next
   * run. The job may evict all disposable files. It may also displace other files until it has half
   * of the usable space, or until its space has doubled. Call this after the workspace has been
   * deleted.
   *
   * @param wasFull whether this disk was observed to be full. If not, only disposable files are
   *     evicted
   * @return false if no more space can be freed for the job, so that the failure stands
   */
  boolean ranOut(JobId job, WorkType type, boolean wasFull) {
    Reclaimer store = folder.quota().reclaimer();
    DiskSpace disk = folder.quota().diskSpace();
    Long estimate = latestSizes.get(type);
    if (estimate != null && fitsOnlyLater(estimate, disk)) {
      needs.put(job, estimate);
      return true;
    }
    long disposable = store.evictableBytes(Purpose.UPLOAD);
    long others = store.evictableBytes(Purpose.ACCEPTED_JOB) - disposable + store.expiringBytes();
    // Leave a 5% margin, so that the target stays reachable while the database grows.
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
