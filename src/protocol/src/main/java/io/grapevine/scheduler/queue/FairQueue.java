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
 * <p>Starts are divided among the priorities according to {@link PriorityShares}. Within a
 * priority, the next job is the oldest job of the client that has waited longest since its last
 * start. A client therefore uses up a turn only when one of its jobs gets a slot. For example, Ada
 * has 1 000 jobs waiting when Bob submits three. Bob's jobs alternate with Ada's, no matter how
 * many other jobs he has cancelled.
 *
 * <p>Turns are counted separately for each resource that jobs compete for: the slots of a kind, the
 * rate limit of a type, and the memory of the requester. So heavy use of one kind of job does not
 * change the order of the clients for another kind.
 *
 * <p>Each job is in a {@link KindQueue} with the jobs that need the same workers. If the first job
 * of such a queue cannot start, the caller can {@link #skip} the queue, and {@link #next} continues
 * with the others. A job keeps its {@link Place} when it has to wait again, so a retry does not go
 * to the back.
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
   * A job's position in the queue, which it retains when it has to wait again.
   *
   * @param since when the job started waiting, according to the queue's logical clock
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

  /** Returns a new position at the back of the queue. */
  public Place newPlace(JobSpec job) {
    clock++;
    return new Place(job.options().priority(), clock, clock);
  }

  /** Returns a position directly behind the given one, with the same waiting time. */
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

  /** Removes a job from any position; does nothing if the job is not waiting. */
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

  /**
   * Counts the given number of job starts against the fair shares of a job's or lane's client and
   * priority.
   */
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

  /** The next job among the given kinds; empty if all their queues are skipped. */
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

  /** Returns the kinds that have gained a job, or lost their last job, since the previous call. */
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
   * Returns how many jobs a single queue entry may start in one turn, out of the given total. This
   * is an equal share, or 1 if several priorities are waiting, because the priority shares are
   * accurate only if jobs start one at a time.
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

  /**
   * Orders jobs that compete for one resource, by priority share and then by the least recently
   * served client.
   */
  private static final class Turns implements Comparator<Entry> {
    final PriorityShares shares = new PriorityShares();
    final BoundedMap<Account, Long> lastStarts = new BoundedMap<>(MAX_CLIENTS);

    /** The number of kinds with waiting jobs. Used only for the turns of a work type. */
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

  /**
   * The first job of a {@link Line}, and the logical time since which its client has been waiting
   * for a start.
   */
  private record Head(long since, Entry entry) {
    static final Comparator<Head> ORDER =
        Comparator.comparingLong(Head::since).thenComparing(Head::entry, BY_PLACE);
  }

  /** The waiting jobs that share a {@link KindQueue} and a priority. */
  private static final class Line {
    final SortedSet<Entry> jobs = new TreeSet<>(BY_PLACE);

    /** The first job that is not skipped, or null if there is none. */
    @Nullable Head head;
  }

  /** The waiting jobs of one kind. */
  private final class KindState {
    final Turns turns = new Turns();
    final Turns turnsOfType;
    final Map<Account, Map<KindQueue, Line>> lines = new LinkedHashMap<>();
    final Map<Priority, SortedSet<Head>> heads = new EnumMap<>(Priority.class);

    // Entry counts per queue and per priority.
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
        headsWithPriorityOf(line.head).remove(line.head);
        line.head = null;
      }
      if (line.jobs.isEmpty() || skipped.contains(line.jobs.first().queue())) {
        return;
      }
      for (Entry entry : line.jobs) {
        if (!passedOver.contains(entry.job())) {
          line.head = turns.headOf(entry);
          headsWithPriorityOf(line.head).add(line.head);
          return;
        }
      }
    }

    private SortedSet<Head> headsWithPriorityOf(Head head) {
      return heads.computeIfAbsent(head.entry().place().priority(), _ -> new TreeSet<>(Head.ORDER));
    }
  }
}
