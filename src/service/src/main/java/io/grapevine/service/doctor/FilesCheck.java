package io.grapevine.service.doctor;

import io.grapevine.coordination.monitoring.FileUsage;
import io.grapevine.coordination.monitoring.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Warns before results are deleted for their size, and of a backup that keeps files from being
 * deleted.
 */
record FilesCheck(Supplier<FileUsage> files) implements Finding.Check {
  /** The alert GrapevineResultsNearLimit has the same threshold. */
  private static final double NEARLY_FULL = 0.8;

  @Override
  public List<Finding> examine() {
    FileUsage usage = files.get();
    List<Finding> found = new ArrayList<>();
    String advice =
        "Fetch and release or delete finished jobs, free some space, or raise"
            + " grapevine.storage.max-results-size.";
    if (usage.resultBytes() > NEARLY_FULL * usage.maxResultBytes()) {
      found.add(
          Finding.warning(
              "files",
              "The files of results and dead jobs take %s MB. Above %s MB, the oldest are deleted."
                  .formatted(usage.resultBytes() >> 20, usage.maxResultBytes() >> 20),
              advice));
    }
    if (usage.lost() > 0) {
      found.add(
          Finding.note(
              "files",
              "Since its start, this peer has deleted %s files of results or dead jobs for lack of room. Its log names the jobs."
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
                        "Unused files are not deleted while %s marks a backup.".formatted(mark),
                        "If no backup is running, delete that file.")));
    return found;
  }
}
