package io.grapevine.service.doctor;

import io.grapevine.coordination.monitoring.FileUsage;
import io.grapevine.coordination.monitoring.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Warns when stored results approach their size limit, and when a backup marker prevents files from
 * being deleted.
 */
record FilesCheck(Supplier<FileUsage> files) implements Finding.Check {
  // The alerts on results use the same thresholds.
  private static final double NEARLY_FULL = 0.8;
  private static final double NEARLY_REFUSING = 0.7;

  @Override
  public List<Finding> examine() {
    FileUsage usage = files.get();
    List<Finding> found = new ArrayList<>();
    String advice =
        "Fetch the results of finished jobs, then release or delete those jobs. Alternatively, free"
            + " some space, or raise grapevine.storage.max-results-size.";
    if (usage.protectedRatio() > NEARLY_REFUSING) {
      found.add(
          Finding.warning(
              "files",
              "Protected jobs take %s MB, which is %s %% of their limit. At 100 %%, the client that stores most cannot submit jobs."
                  .formatted(
                      usage.protectedBytes() >> 20, Math.round(100 * usage.protectedRatio())),
              advice + " To protect jobs for less time, shorten grapevine.storage.kept-at-least."));
    } else if (usage.resultBytes() > NEARLY_FULL * usage.maxResultBytes()) {
      found.add(
          Finding.warning(
              "files",
              "Results and dead jobs take %s MB. Above %s MB, their oldest unprotected files are deleted."
                  .formatted(usage.resultBytes() >> 20, usage.maxResultBytes() >> 20),
              advice));
    }
    if (usage.lost() > 0) {
      found.add(
          Finding.note(
              "files",
              "Since startup, this peer has deleted %s files of results or dead jobs to free disk space. Its log lists the affected jobs."
                  .formatted(usage.lost()),
              advice));
    }
    usage
        .blockingBackup()
        .ifPresent(
            mark ->
                found.add(
                    Finding.warning(
                        "backup",
                        "Unused files are not deleted while the backup marker %s exists."
                            .formatted(mark),
                        "If no backup is running, delete that file.")));
    return found;
  }
}
