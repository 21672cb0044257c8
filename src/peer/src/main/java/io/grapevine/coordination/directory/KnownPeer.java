package io.grapevine.coordination.directory;

import io.grapevine.job.message.Announcement;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A peer in the directory.
 *
 * @param lastSeen when its latest announcement was received
 * @param self whether it is this peer
 */
public record KnownPeer(Announcement announcement, Instant lastSeen, boolean self) {
  /** When the announced pause ends, by the local clock; empty if the peer is not paused. */
  public Optional<Instant> pausedUntil() {
    return Optional.of(announcement.pausedFor()).filter(Duration::isPositive).map(lastSeen::plus);
  }
}
