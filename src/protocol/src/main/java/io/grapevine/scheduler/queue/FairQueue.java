package io.grapevine.scheduler.queue;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Priority;
import io.grapevine.job.PriorityShares;
import io.grapevine.job.WorkType;
import io.grapevine.limits.BoundedMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which waiting job is next, so that no priority starves and no client can crowd out the
 * others.
 *
 * <p>Priorities get their {@link PriorityShares}. Within a priority, the client that has waited
 * longest since its last start is next, with its oldest job. So a job costs a turn only when it is
 * given a slot. For example, Ada has 1 000 jobs waiting when Bob submits three. They alternate with
 * hers, however many others he has cancelled.
 *
 * <p>Turns are counted separately for each thing that jobs compete for: the slots of a kind, the
 * rate limit of a type, and the memory of the requester. So a busy kind does not change the order
 * within another.
 *
 * <p>Each job is in a {@link KindQueue} with the jobs that need the same workers. If the head of
 * one cannot start, the caller can {@link #skip} it, and {@link #next} goes on with the others. A
 * job keeps its {@link Place} when it has to wait again, so a retry does not go to the back.
 */
public final class FairQueue {
  private static final int MAX_CLIENTS = 10_000;

  private static final Comparator<Entry> BY_PLACE =
      Comparator.comparingLong((Entry entry) -> entry.place().since())
          .thenComparingLong(entry -> entry.place().serial());

  private final Map<JobId, Entry> entries = new LinkedHashMap<>();
  private final Map<Kind, KindState> kinds = new LinkedHashMap<>();
  private final Map<WorkType, Turns> turnsOfTypes = new LinkedHashMap<>();
  private final Turns turnsOfAll = new Turns();
  private final Set<KindQueue> skipped = new LinkedHashSet<>();
  private final Set<JobId> passedOver = new LinkedHashSet<>();
  private Set<Kind> touched = new LinkedHashSet<>();

  /** A logical clock, which ticks for each new place and each start. */
  private long clock;

  /**
   * The place of a job, which it keeps when it waits again.
   *
   * @param since when it began to wait, by the queue's logical clock
   * @param serial a serial number that orders jobs with the same {@code since}
   */
  public record Place(Priority priority, long since, long serial) {}

  private record Entry(JobId job, KindQueue queue, Place place, int size) {
    Account account() {
      return new Account(queue.client(), place.priority());
    }
  }

  private record Account(String client, Priority priority) {}

  FairQueue() {}

  /** A place behind all others. */
  public Place newPlace(JobSpec job) {
    clock++;
    return new Place(job.options().priority(), clock, clock);
  }

  /** A place for a job that has waited as long as the one at this place, and comes after it. */
  public Place behind(Place place) {
    return new Place(place.priority(), place.since(), ++clock);
  }

  /**
   * Adds a job, or moves it to another queue or place.
   *
   * @param size the number of slots that it could use: 1 for a job, more for a lane
   */
  public void add(JobId job, KindQueue queue, Place place, int size) {
    Entry entry = new Entry(job, queue, place, size);
    touched.add(queue.kind());
    Entry old = entries.put(job, entry);
    if (entry.equals(old)) {
      return;
    }
    KindState state = kinds.computeIfAbsent(queue.kind(), KindState::new);
    if (old != null) {
      stateOf(old).remove(old);
    } else if (!state.priorities.containsKey(place.priority())) {
      state.turns.shares.joined(place.priority());
    }
    state.add(entry);
  }

  /** Removes a job at any place; does nothing if it does not wait. */
  public void remove(JobId job) {
    Entry entry = entries.remove(job);
    if (entry != null) {
      Kind kind = entry.queue().kind();
      KindState state = stateOf(entry);
      state.remove(entry);
      if (state.queues.isEmpty()) {
        touched.add(kind);
        kinds.remove(kind);
        if (--state.turnsOfType.kinds == 0) {
          turnsOfTypes.remove(kind.type());
        }
      }
    }
  }

  /** Counts the turns of a job that starts, or of so many that a lane stands for. */
  public void countStarts(JobId job, int starts) {
    Entry entry = entries.get(job);
    if (entry != null) {
      KindState state = stateOf(entry);
      clock++;
      for (Turns turns : List.of(state.turns, state.turnsOfType, turnsOfAll)) {
        for (int each = 0; each < starts; each++) {
          turns.shares.started(entry.place().priority());
        }
        turns.lastStarts.putLast(entry.account(), clock);
      }
      state.linesOf(entry.account()).values().forEach(state::reorder);
    }
  }

  /** The next job of these kinds; empty if all their queues are skipped. */
  public Optional<JobId> next(Collection<Kind> among) {
    Map<WorkType, Entry> firsts = new LinkedHashMap<>();
    for (Kind kind : among) {
      KindState state = kinds.get(kind);
      if (state != null) {
        state
            .next()
            .ifPresent(
                first -> firsts.merge(kind.type(), first, BinaryOperator.minBy(state.turnsOfType)));
      }
    }
    return firsts.values().stream().min(turnsOfAll).map(Entry::job);
  }

  /** Skips a queue whose first job cannot start, until {@link #release}. */
  public void skip(KindQueue queue) {
    skipped.add(queue);
    reorder(queue);
  }

  /** Skips one job but not the others of its queue, until {@link #release}. */
  public void passOver(JobId job) {
    passedOver.add(job);
    queueOf(job).ifPresent(this::reorder);
  }

  /** Stops skipping queues and jobs. */
  public void release() {
    List<KindQueue> closed = new ArrayList<>(skipped);
    passedOver.forEach(job -> queueOf(job).ifPresent(closed::add));
    passedOver.clear();
    skipped.clear();
    closed.forEach(this::reorder);
  }

  private void reorder(KindQueue queue) {
    KindState state = kinds.get(queue.kind());
    if (state != null) {
      for (Priority priority : state.priorities.keySet()) {
        Optional.ofNullable(state.linesOf(new Account(queue.client(), priority)).get(queue))
            .ifPresent(state::reorder);
      }
    }
  }

  /** The kinds that have got a job, or have lost their last one, since the previous call. */
  public Set<Kind> takeTouched() {
    Set<Kind> taken = touched;
    touched = new LinkedHashSet<>();
    return taken;
  }

  public boolean has(JobId job) {
    return entries.containsKey(job);
  }

  /** The queue of a waiting job. */
  public Optional<KindQueue> queueOf(JobId job) {
    return Optional.ofNullable(entries.get(job)).map(Entry::queue);
  }

  /** The queues of a kind. */
  public Set<KindQueue> queuesOf(Kind kind) {
    KindState state = kinds.get(kind);
    return state == null ? Set.of() : state.queues.keySet();
  }

  /** The number of waiting jobs of a kind. */
  public int size(Kind kind) {
    KindState state = kinds.get(kind);
    return state == null ? 0 : state.size;
  }

  /**
   * How many of some starts one turn may take. That is an even part, or one while several
   * priorities wait, because their shares hold only for single starts.
   */
  public int partOf(Kind kind, int starts) {
    Collection<Integer> rivals = requireNonNull(kinds.get(kind)).priorities.values();
    return rivals.size() > 1 ? 1 : starts / rivals.iterator().next();
  }

  /** The highest priority among the waiting jobs of a kind. */
  public Priority highestPriority(Kind kind) {
    KindState state = kinds.get(kind);
    return state == null ? Priority.NORMAL : state.priorities.keySet().iterator().next();
  }

  private KindState stateOf(Entry entry) {
    return requireNonNull(kinds.get(entry.queue().kind()));
  }

  /** Orders jobs that compete for one thing, by who has had it lately. */
  private static final class Turns implements Comparator<Entry> {
    final PriorityShares shares = new PriorityShares();
    final BoundedMap<Account, Long> lastStarts = new BoundedMap<>(MAX_CLIENTS);

    /** For the turns of a type, the number of its kinds that wait. */
    int kinds;

    Head headOf(Entry entry) {
      long since = entry.place().since();
      long lastStart = lastStarts.getOrDefault(entry.account(), since);
      return new Head(Math.max(since, lastStart), entry);
    }

    @Override
    public int compare(Entry one, Entry other) {
      int order = shares.compare(one.place().priority(), other.place().priority());
      return order == 0 ? Head.ORDER.compare(headOf(one), headOf(other)) : order;
    }
  }

  /** The first job of a line, and since when its client has waited for a start. */
  private record Head(long since, Entry entry) {
    static final Comparator<Head> ORDER =
        Comparator.comparingLong(Head::since).thenComparing(Head::entry, BY_PLACE);
  }

  /** The jobs of one queue and priority. */
  private static final class Line {
    final SortedSet<Entry> jobs = new TreeSet<>(BY_PLACE);

    /** Absent while the line is skipped. */
    @Nullable Head head;
  }

  /** The waiting jobs of one kind. */
  private final class KindState {
    final Turns turns = new Turns();
    final Turns turnsOfType;
    final Map<Account, Map<KindQueue, Line>> lines = new LinkedHashMap<>();
    final Map<Priority, SortedSet<Head>> heads = new EnumMap<>(Priority.class);

    // The numbers of entries.
    final Map<KindQueue, Integer> queues = new LinkedHashMap<>();
    final Map<Priority, Integer> priorities = new EnumMap<>(Priority.class);

    int size;

    KindState(Kind kind) {
      turnsOfType = turnsOfTypes.computeIfAbsent(kind.type(), _ -> new Turns());
      turnsOfType.kinds++;
    }

    Optional<Entry> next() {
      return heads.values().stream()
          .filter(open -> !open.isEmpty())
          .map(open -> open.first().entry())
          .min(turns);
    }

    Map<KindQueue, Line> linesOf(Account account) {
      return lines.getOrDefault(account, Map.of());
    }

    void add(Entry entry) {
      Line line =
          lines
              .computeIfAbsent(entry.account(), _ -> new LinkedHashMap<>())
              .computeIfAbsent(entry.queue(), _ -> new Line());
      line.jobs.add(entry);
      reorder(line);
      count(entry, 1);
    }

    void remove(Entry entry) {
      Map<KindQueue, Line> own = linesOf(entry.account());
      Line line = requireNonNull(own.get(entry.queue()));
      line.jobs.remove(entry);
      reorder(line);
      if (line.jobs.isEmpty()) {
        own.remove(entry.queue());
      }
      if (own.isEmpty()) {
        lines.remove(entry.account());
      }
      count(entry, -1);
    }

    private void count(Entry entry, int change) {
      size += change * entry.size();
      queues.merge(entry.queue(), change, Integer::sum);
      queues.remove(entry.queue(), 0);
      priorities.merge(entry.place().priority(), change, Integer::sum);
      priorities.remove(entry.place().priority(), 0);
    }

    void reorder(Line line) {
      if (line.head != null) {
        headsBeside(line.head).remove(line.head);
        line.head = null;
      }
      if (line.jobs.isEmpty() || skipped.contains(line.jobs.first().queue())) {
        return;
      }
      for (Entry entry : line.jobs) {
        if (!passedOver.contains(entry.job())) {
          line.head = turns.headOf(entry);
          headsBeside(line.head).add(line.head);
          return;
        }
      }
    }

    private SortedSet<Head> headsBeside(Head head) {
      return heads.computeIfAbsent(head.entry().place().priority(), _ -> new TreeSet<>(Head.ORDER));
    }
  }
}
