package io.grapevine.coordination.peer;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.coordination.loop.DeadlineListener;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Sample;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Announces this peer's work types and load: frequently after startup, then once per {@link
 * Announcement#interval}, and within a second of any change to its work types or code version.
 */
final class Announcer implements DeadlineListener {
  private static final Duration FIRST_INTERVAL = Duration.ofSeconds(1);

  private final Supplier<Announcement> announcement;
  private final Consumer<Announcement> audience;
  private Duration interval = FIRST_INTERVAL;
  private Instant due;
  private Instant announcedAt;
  private boolean isInLargeNetwork;
  private Instant next;
  private SortedSet<WorkType> workTypes = Collections.emptySortedSet();
  private Map<WorkType, String> obstacles = Map.of();
  private Announcement.Code code = Announcement.Code.NONE;

  Announcer(Supplier<Announcement> announcement, Consumer<Announcement> audience, Instant start) {
    this.announcement = announcement;
    this.audience = audience;
    this.due = start;
    this.announcedAt = start;
    this.next = start;
  }

  /**
   * Brings the next announcement forward, because a peer that has just joined does not know this
   * peer yet. Does nothing in a large network.
   */
  void peerJoined(Instant now) {
    if (isInLargeNetwork) {
      return;
    }
    Instant soon = now.plus(FIRST_INTERVAL);
    due = min(soon, due);
    next = min(soon, next);
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return Optional.of(next);
  }

  @Override
  public void deadlineReached(Instant now) {
    Announcement latest = announcement.get();
    isInLargeNetwork = latest.isOfLargeNetwork();
    // If peers have left, the announcement interval may now be shorter.
    due = min(due, announcedAt.plus(latest.interval().multipliedBy(2)));
    if (!now.isBefore(due)) {
      interval = isInLargeNetwork ? jittered(latest, now) : min(interval, latest.interval());
      announcedAt = now;
      due = now.plus(interval);
      interval = interval.multipliedBy(2);
      announce(latest);
    } else if (!latest.workTypes().equals(workTypes)
        || !latest.obstacles().equals(obstacles)
        || !latest.code().equals(code)) {
      announce(latest);
    }
    // Align to the full second, like RecentActivity, so that an idle loop wakes only once for both.
    Instant nextCheck = now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    next = min(nextCheck, due);
  }

  /** Returns 0.5 to 1.5 times the interval, so that peers that started together drift apart. */
  private static Duration jittered(Announcement latest, Instant now) {
    long millis = latest.interval().toMillis();
    long hash = Sample.hash(now.toEpochMilli(), latest.peer());
    return Duration.ofMillis(millis / 2 + Math.floorMod(hash, millis));
  }

  private void announce(Announcement latest) {
    workTypes = latest.workTypes();
    obstacles = latest.obstacles();
    code = latest.code();
    audience.accept(latest);
  }
}
