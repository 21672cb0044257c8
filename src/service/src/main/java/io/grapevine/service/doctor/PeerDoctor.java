package io.grapevine.service.doctor;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.doctor.Probes;
import java.util.Comparator;
import java.util.List;

/**
 * Runs all checks of a peer, without caching. Calls that arrive during a run share the next run, so
 * that concurrent calls do not multiply the dials.
 */
final class PeerDoctor implements Finding.Doctor {
  private final List<Finding.Check> checks;
  private List<Finding> latest = List.of();
  private long latestBegan = System.nanoTime();

  /**
   * @param checks the checks, each of which examines one part of the peer
   */
  PeerDoctor(List<Finding.Check> checks) {
    this.checks = List.copyOf(checks);
  }

  @Override
  public List<Finding> examine() {
    long asked = System.nanoTime();
    synchronized (this) {
      if (asked - latestBegan >= 0) {
        latestBegan = System.nanoTime();
        latest =
            Probes.inParallel(checks, Finding.Check::examine).stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparing(Finding::severity).thenComparing(Finding::subject))
                .toList();
      }
      return latest;
    }
  }
}
