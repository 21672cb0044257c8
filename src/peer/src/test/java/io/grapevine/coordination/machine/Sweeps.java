package io.grapevine.coordination.machine;

/** Lets the tests of other packages sweep a {@link FileFolder} without waiting for its timer. */
public final class Sweeps {
  private Sweeps() {}

  /** Ends the pins of all jobs, as if they had left the process a while ago. */
  public static void unpinJobs(FileFolder folder) {
    for (int sweep = 0; sweep < FileFolder.IDLE_SWEEPS; sweep++) {
      folder.sweep(_ -> false);
    }
  }
}
