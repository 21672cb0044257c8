package io.grapevine.scheduler;

import io.grapevine.job.JobId;
import io.grapevine.job.Kind;
import io.grapevine.job.Priority;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A queue with three priorities. While jobs of all three wait that can start, of ten turns {@value
 * #HIGH} go to HIGH, {@value #NORMAL} to NORMAL and {@value #LOW} to LOW. Within a priority the
 * clients take turns, and the jobs of one client keep their order. Jobs are in lines: a line whose
 * first job cannot start holds up no other one.
 *
 * <p>The shares of the priorities follow stride scheduling (Waldspurger and Weihl, 1995). The turns
 * of clients follow start-time fair queueing (Goyal, Vin and Chen, 1996): each job gets a number
 * that is one above that of the client's job before it, and the lowest number is next.
 */
final class FairQueue {
  static final int HIGH = 6;
  static final int NORMAL = 3;
  static final int LOW = 1;

  /** Divisible by each share. */
  private static final int STRIDE_OF_ONE = HIGH * NORMAL * LOW;

  private final Map<Priority, Band> bands = new EnumMap<>(Priority.class);
  private final Map<JobId, Entry> entries = new LinkedHashMap<>();
  private final Map<Kind, Integer> waiting = new LinkedHashMap<>();

  /** The lines of each kind, with the number of their jobs. */
  private final Map<Kind, Map<Line, Integer>> lines = new LinkedHashMap<>();

  private long position;
  private long order;

  /** The place of a job, which it keeps when it waits again. */
  record Place(Priority priority, long turn, long order) {}

  private record Entry(JobId job, Line line, Place place, int size) {}

  FairQueue() {
    bands.put(Priority.HIGH, new Band(STRIDE_OF_ONE / HIGH));
    bands.put(Priority.NORMAL, new Band(STRIDE_OF_ONE / NORMAL));
    bands.put(Priority.LOW, new Band(STRIDE_OF_ONE / LOW));
  }

  /** A place behind the other jobs of the client. */
  Place newPlace(Priority priority, String client) {
    return new Place(priority, band(priority).nextTurn(client), order++);
  }

  /** A place before the jobs whose turn it is now. */
  Place presentPlace(Priority priority) {
    return new Place(priority, band(priority).turn - 1, order++);
  }

  /**
   * Adds a job, or moves it to another line.
   *
   * @param size for how many jobs it stands; a batch has many items
   */
  void add(JobId job, Line line, Place place, int size) {
    Entry entry = new Entry(job, line, place, size);
    if (entry.equals(entries.get(job))) {
      return;
    }
    remove(job);
    entries.put(job, entry);
    waiting.merge(line.kind(), size, Integer::sum);
    lines.computeIfAbsent(line.kind(), _ -> new LinkedHashMap<>()).merge(line, 1, Integer::sum);
    Band band = band(place.priority());
    if (band.size == 0) {
      band.position = Math.max(band.position, position);
    }
    band.add(entry);
  }

  /** The next job of the lines that are not held; empty if none waits there. */
  Optional<JobId> next() {
    return bands.values().stream()
        .filter(band -> !band.firsts.isEmpty())
        .min(Comparator.comparingLong(band -> band.position))
        .map(band -> band.firsts.first().job());
  }

  /** Leaves out a line whose first job cannot start, until {@link #release}. */
  void hold(Line line) {
    bands.values().forEach(band -> band.hold(line));
  }

  /** Opens all lines. */
  void release() {
    bands.values().forEach(Band::release);
  }

  /** Removes a job that starts, and counts the turn. */
  void start(JobId job) {
    Entry entry = entries.get(job);
    if (entry != null) {
      Band band = band(entry.place().priority());
      band.turn = Math.max(band.turn, entry.place().turn());
      // A priority whose jobs could not start for long gets no more than a few turns back.
      band.position = Math.max(band.position, position - STRIDE_OF_ONE);
      position = Math.max(position, band.position);
      band.position += band.stride;
      remove(job);
    }
  }

  /** Removes a job at any place; does nothing if it does not wait. */
  void remove(JobId job) {
    Entry entry = entries.remove(job);
    if (entry != null) {
      band(entry.place().priority()).remove(entry);
      Kind kind = entry.line().kind();
      waiting.merge(kind, -entry.size(), Integer::sum);
      lines(kind).computeIfPresent(entry.line(), (_, jobs) -> jobs > 1 ? jobs - 1 : null);
      if (lines(kind).isEmpty()) {
        waiting.remove(kind);
        lines.remove(kind);
      }
    }
  }

  boolean has(JobId job) {
    return entries.containsKey(job);
  }

  /** The line of a waiting job. */
  Optional<Line> lineOf(JobId job) {
    return Optional.ofNullable(entries.get(job)).map(Entry::line);
  }

  /** The lines of a kind. */
  Set<Line> linesOf(Kind kind) {
    return lines(kind).keySet();
  }

  private Map<Line, Integer> lines(Kind kind) {
    return lines.getOrDefault(kind, new LinkedHashMap<>());
  }

  /** The number of waiting jobs of a kind, the items of batches included. */
  int size(Kind kind) {
    return waiting.getOrDefault(kind, 0);
  }

  /** The number of jobs of a priority. */
  int size(Priority priority) {
    return band(priority).size;
  }

  private Band band(Priority priority) {
    return Objects.requireNonNull(bands.get(priority));
  }

  /** The jobs of one priority. */
  private static final class Band {
    private static final Comparator<Entry> BY_TURN =
        Comparator.comparingLong((Entry entry) -> entry.place().turn())
            .thenComparingLong(entry -> entry.place().order());

    /** Most clients whose latest turn is remembered until all have had theirs. */
    private static final int CLIENTS_MAX = 10_000;

    private final Map<Line, SortedSet<Entry>> lines = new LinkedHashMap<>();
    private final Set<Line> held = new LinkedHashSet<>();

    /** The first job of each line that is not held. */
    private final SortedSet<Entry> firsts = new TreeSet<>(BY_TURN);

    private final Map<String, Long> latestTurns = new LinkedHashMap<>();
    private final int stride;
    private long position;
    private long turn;
    private int size;

    Band(int stride) {
      this.stride = stride;
    }

    long nextTurn(String client) {
      if (latestTurns.size() >= CLIENTS_MAX) {
        latestTurns.values().removeIf(latest -> latest <= turn);
      }
      long next = Math.max(turn, latestTurns.getOrDefault(client, -1L) + 1);
      latestTurns.put(client, next);
      return next;
    }

    void add(Entry entry) {
      SortedSet<Entry> line = lines.computeIfAbsent(entry.line(), _ -> new TreeSet<>(BY_TURN));
      close(line);
      line.add(entry);
      open(line);
      size++;
    }

    void remove(Entry entry) {
      SortedSet<Entry> line = lines.get(entry.line());
      if (line == null || !line.contains(entry)) {
        throw new IllegalStateException("a waiting job is in its line");
      }
      close(line);
      line.remove(entry);
      open(line);
      if (line.isEmpty()) {
        lines.remove(entry.line());
      }
      size--;
    }

    private void close(SortedSet<Entry> line) {
      if (!line.isEmpty()) {
        firsts.remove(line.first());
      }
    }

    private void open(SortedSet<Entry> line) {
      if (!line.isEmpty() && !held.contains(line.first().line())) {
        firsts.add(line.first());
      }
    }

    void hold(Line line) {
      held.add(line);
      close(lines.getOrDefault(line, Collections.emptySortedSet()));
    }

    void release() {
      List<Line> closed = List.copyOf(held);
      held.clear();
      closed.forEach(line -> open(lines.getOrDefault(line, Collections.emptySortedSet())));
    }
  }
}
