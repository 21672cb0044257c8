package io.grapevine.service.doctor;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.WorkType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Checks the store, the disk and the work types of this peer.
 *
 * @param data the peer's data directory, which must exist
 * @param offDuty the reason why the machine's settings currently allow no work, if any
 * @param obstacles the work types that are currently unavailable, each with the reason
 */
record MachineCheck(
    Supplier<JobStore.Health> store,
    Path data,
    Supplier<Optional<String>> offDuty,
    Supplier<Map<WorkType, String>> obstacles)
    implements Finding.Check {
  /**
   * Free disk space below which a warning is reported. Jobs and results can fill this much within
   * hours.
   */
  static final long MIN_FREE_BYTES = 1L << 30;

  /**
   * Free disk space below which the disk is reported as full. Even a single large job needs more
   * than this.
   */
  private static final long FULL_BYTES = 16L << 20;

  @Override
  public List<Finding> examine() {
    List<Finding> found = new ArrayList<>();
    JobStore.Health health = store.get();
    found.add(
        health.works()
            ? Finding.ok("store", "Jobs can be stored.")
            : Finding.error("store", "Jobs cannot be stored.", health.detail()));
    found.add(disk());
    offDuty
        .get()
        .ifPresent(
            why ->
                found.add(
                    Finding.note(
                        "off duty",
                        "This worker is not accepting jobs: %s.".formatted(why),
                        "To change that, set grapevine.worker.hours.")));
    obstacles
        .get()
        .forEach(
            (type, why) ->
                found.add(
                    Finding.error(
                        "work type " + type.name(),
                        "This worker is not accepting %s jobs: %s.".formatted(type.name(), why),
                        "If this is unexpected, fix the cause.")));
    return found;
  }

  private Finding disk() {
    try {
      long free = Files.getFileStore(data).getUsableSpace();
      String message =
          String.format(Locale.ROOT, "%s has %.1f GB of free disk space.", data, free / 1e9);
      String advice =
          "Free some space, or keep fewer jobs: grapevine.storage.kept-for, max-kept-size and"
              + " max-results-size.";
      if (free < FULL_BYTES) {
        return Finding.error("disk", "The disk of %s is full.".formatted(data), advice);
      }
      return free < MIN_FREE_BYTES
          ? Finding.warning("disk", message, advice)
          : Finding.ok("disk", message);
    } catch (IOException unreadable) {
      return Finding.warning(
          "disk",
          "The free space of %s cannot be read: %s.".formatted(data, unreadable.getMessage()),
          "Check that the directory of grapevine.identity.key-file can be read.");
    }
  }
}
