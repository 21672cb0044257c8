package io.grapevine.doctor;

import io.grapevine.coordination.Finding;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

/**
 * Runs all checks of a peer, and keeps the findings for some seconds, so that frequent calls do not
 * make the peer dial all the time.
 */
public final class PeerDoctor implements Finding.Doctor {
  private static final Duration FRESH = Duration.ofSeconds(10);

  private final List<Supplier<List<Finding>>> checks;
  private final InstantSource clock;
  private List<Finding> latest = List.of();
  private Instant examinedAt = Instant.MIN;

  /**
   * @param checks each looks at one part of the peer
   */
  public PeerDoctor(List<Supplier<List<Finding>>> checks, InstantSource clock) {
    this.checks = List.copyOf(checks);
    this.clock = clock;
  }

  @Override
  public synchronized List<Finding> examine() {
    if (clock.instant().isBefore(examinedAt.plus(FRESH))) {
      return latest;
    }
    latest =
        checks.stream()
            .flatMap(check -> check.get().stream())
            .sorted(Comparator.comparing(Finding::severity))
            .toList();
    examinedAt = clock.instant();
    return latest;
  }
}
