package io.grapevine.files;

import io.grapevine.job.JobId;
import java.util.function.Predicate;

/** Lets the tests of other packages sweep a {@link FileFolder} without waiting for its timer. */
public final class Sweeps {
  private Sweeps() {}

  /** Ends the pins of all jobs, as if they had left the process a while ago. */
  public static void unpinJobs(FileFolder folder) {
    unpinJobs(folder, _ -> false);
  }

  /** The same for the jobs that are no longer in use. */
  public static void unpinJobs(FileFolder folder, Predicate<JobId> isInUse) {
    for (int sweep = 0; sweep < FileFolder.IDLE_SWEEPS; sweep++) {
      folder.sweep(isInUse);
    }
  }
}
