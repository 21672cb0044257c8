package io.grapevine.coordination.peer;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.coordination.loop.DeadlineListener;
import io.grapevine.job.Announcement;
import io.grapevine.job.Variant;
import io.grapevine.job.WorkType;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Announces the work types and the load of this peer: often at the start, later once per interval,
 * and within a second after a change of the work types or variants.
 */
final class Announcer implements DeadlineListener {
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration LOOK_INTERVAL = Duration.ofSeconds(1);

  private final Supplier<Announcement> announcement;
  private final Consumer<Announcement> audience;
  private final Duration interval;
  private Duration pause = FIRST_PAUSE;
  private Instant due;
  private Instant next;
  private SortedSet<WorkType> workTypes = Collections.emptySortedSet();
  private List<Variant> variants = List.of();

  Announcer(
      Supplier<Announcement> announcement,
      Consumer<Announcement> audience,
      Duration interval,
      Instant start) {
    this.announcement = announcement;
    this.audience = audience;
    this.interval = interval;
    this.due = start;
    this.next = start;
  }

  /** Announces soon, since a new peer does not know this one yet. */
  void peerJoined(Instant now) {
    Instant soon = now.plus(FIRST_PAUSE);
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
    if (!now.isBefore(due)) {
      pause = min(pause, interval);
      due = now.plus(pause);
      pause = pause.multipliedBy(2);
      announce(latest);
    } else if (!latest.workTypes().equals(workTypes) || !latest.variants().equals(variants)) {
      announce(latest);
    }
    Instant look = now.plus(LOOK_INTERVAL);
    next = min(look, due);
  }

  private void announce(Announcement latest) {
    workTypes = latest.workTypes();
    variants = latest.variants();
    audience.accept(latest);
  }
}
