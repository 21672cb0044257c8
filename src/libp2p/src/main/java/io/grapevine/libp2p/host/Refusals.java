package io.grapevine.libp2p.host;

import io.grapevine.libp2p.resources.LimitReached;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Counts and logs the host's refusals. The first refusal for each reason is logged immediately, and
 * later ones are aggregated, so that a flood cannot fill the log.
 */
final class Refusals {
  private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);
  private static final long INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

  private final HostObserver observer;
  private final Map<HostRefusal, Unlogged> unlogged = new EnumMap<>(HostRefusal.class);

  /** When each reason was last logged. */
  private final Map<HostRefusal, Long> loggedAt = new EnumMap<>(HostRefusal.class);

  /**
   * Refusals of one reason that have not been logged yet.
   *
   * @param since when {@link #due} first saw these refusals, or 0 until then
   * @param detail the detail of the latest refusal, which is converted to text only when a line is
   *     logged
   */
  private record Unlogged(long count, long since, Object detail) {}

  /**
   * A log line that summarises the refusals for one reason.
   *
   * @param within the period in which the refusals were counted, at least a second
   */
  record Line(HostRefusal reason, long count, Duration within, Object detail) {}

  Refusals(HostObserver observer) {
    this.observer = observer;
  }

  /** Counts and logs a refusal caused by a resource limit. */
  void refused(LimitReached limit) {
    refused(HostRefusal.of(limit.limit()), limit);
  }

  /**
   * Counts and logs the refusal of an outbound dial or stream, and returns the exception to throw.
   */
  DialException refusedDial(LimitReached limit) {
    refused(limit);
    return new DialException(DialException.Reason.LIMIT, limit.getMessage(), limit);
  }

  /** Counts and logs a refusal. */
  void refused(HostRefusal reason, Object detail) {
    observer.refused(reason);
    synchronized (this) {
      Unlogged before = unlogged.getOrDefault(reason, new Unlogged(0, 0, detail));
      unlogged.put(reason, new Unlogged(before.count() + 1, before.since(), detail));
    }
  }

  /** Counts a failure that is part of normal operation. */
  void failed(HostRefusal reason) {
    observer.refused(reason);
  }

  /** Writes the log lines that are due. */
  void tick(long now) {
    for (Line line : due(now)) {
      Object cause = line.detail() instanceof LimitReached e ? e.getMessage() : line.detail();
      LOG.atLevel(level(line.reason()))
          .log(
              "This peer refused {} connections, dials or streams in the last {} s ({}): {}",
              line.count(),
              line.within().toSeconds(),
              line.reason(),
              cause);
    }
  }

  /** Removes and returns the log lines that are due. */
  synchronized List<Line> due(long now) {
    List<Line> lines = new ArrayList<>();
    new EnumMap<>(unlogged)
        .forEach(
            (reason, refusals) -> {
              long since = refusals.since() == 0 ? now : refusals.since();
              Long last = loggedAt.get(reason);
              if (last != null && now - last < INTERVAL_NANOS) {
                unlogged.put(reason, new Unlogged(refusals.count(), since, refusals.detail()));
                return;
              }
              loggedAt.put(reason, now);
              unlogged.remove(reason);
              Duration within = Duration.ofSeconds(1 + Duration.ofNanos(now - since).toSeconds());
              lines.add(new Line(reason, refusals.count(), within, refusals.detail()));
            });
    return lines;
  }

  private static Level level(HostRefusal reason) {
    return switch (reason) {
      case TRIMMED, GATED, NETWORK_KEY, UNRESPONSIVE -> Level.INFO;
      default -> Level.WARN;
    };
  }
}
