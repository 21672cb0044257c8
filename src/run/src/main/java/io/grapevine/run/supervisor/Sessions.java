package io.grapevine.run.supervisor;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Posix;
import io.grapevine.run.system.Signal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * All processes of one run, as far as POSIX can tell: those in the session of its supervisor, and
 * in the sessions that these have started. Safe for use by many threads.
 *
 * <p>A new session is recognized by the parent of its first process, and is then remembered. A
 * daemon that calls {@code setsid} and loses its parent between two looks is therefore missed. The
 * list of processes comes from {@code ps}. If that fails, only the supervisor's group is known.
 */
final class Sessions {
  /** A process in a stuck driver or disk does not end, even after SIGKILL. */
  private static final Duration KILL_LIMIT = Duration.ofSeconds(5);

  private static final Pattern ROW =
      Pattern.compile("(?m)^ *(\\d{1,9}) +(\\d{1,9}) +(\\d{1,15}) +([^Z ]).*$");

  private static final AtomicReference<Table> LATEST = new AtomicReference<>();

  private final int leader;
  private final Set<Integer> sessions = new HashSet<>();
  private final long createdNanos = System.nanoTime();

  /** A process that is no zombie. */
  record Member(int id, int parent, int session, long residentBytes) {}

  private record Table(long begunNanos, List<Member> processes) {}

  private static final class Boot {
    static final String ID = ps("-o", "lstart=", "-p", "1");
  }

  /**
   * @param leader the id of the supervisor, and so of its session and group; 0 for none
   */
  Sessions(int leader) {
    this.leader = leader;
    if (leader > 0) {
      sessions.add(leader);
    }
  }

  /** The time at which the first process of the system began. */
  static String boot() {
    return Boot.ID;
  }

  /** What {@code ps} prints, whatever the owner's language and time zone; empty if it fails. */
  static String ps(String... options) {
    ProcessBuilder ps =
        new ProcessBuilder(InstalledPrograms.find("ps").map(Path::toString).orElse("ps"));
    ps.command().addAll(List.of(options));
    ps.environment().putAll(Map.of("LC_ALL", "C", "TZ", "UTC0"));
    try (InputStream out =
        ps.redirectError(ProcessBuilder.Redirect.DISCARD).start().getInputStream()) {
      return new String(out.readAllBytes(), US_ASCII).strip();
    } catch (IOException failed) {
      return "";
    }
  }

  /**
   * Looks for the processes.
   *
   * @param ageMax all runs share a list of the machine's processes that is no older than this
   */
  synchronized List<Member> members(Duration ageMax) {
    if (sessions.isEmpty()) {
      return List.of();
    }
    List<Member> all = table(ageMax);
    if (all.isEmpty()) {
      return Posix.call("kill", -leader, 0) == 0 ? List.of(new Member(leader, 0, leader, 0)) : all;
    }
    while (true) {
      List<Member> members = all.stream().filter(it -> sessions.contains(it.session())).toList();
      Set<Integer> ids = members.stream().map(Member::id).collect(Collectors.toSet());
      Stream<Member> children = all.stream().filter(it -> ids.contains(it.parent()));
      if (!sessions.addAll(children.map(Member::session).filter(id -> id > 0).toList())) {
        // The id of a session that has ended may be given to any other program.
        sessions.retainAll(
            Stream.concat(members.stream().map(Member::session), Stream.of(leader)).toList());
        return members;
      }
    }
  }

  private List<Member> table(Duration ageMax) {
    long now = System.nanoTime();
    Table table = LATEST.get();
    if (table == null
        || now - table.begunNanos() >= ageMax.toNanos()
        || table.begunNanos() - createdNanos < 0) {
      String rows = ps("-A", "-o", "pid=", "-o", "ppid=", "-o", "rss=", "-o", "stat=");
      table = new Table(now, ROW.matcher(rows).results().map(Sessions::member).toList());
      LATEST.set(table);
    }
    return table.processes();
  }

  private static Member member(MatchResult row) {
    int id = Integer.parseInt(row.group(1));
    int parent = Integer.parseInt(row.group(2));
    return new Member(id, parent, Posix.call("getsid", id), Long.parseLong(row.group(3)) << 10);
  }

  /** As {@link Supervisor#end}. The supervisor's own processes ignore SIGTERM, and end last. */
  boolean end(Duration grace, Runnable reap) {
    long start = System.nanoTime();
    boolean isKilled = false;
    boolean isInterrupted = false;
    List<Member> left = members(Duration.ZERO);
    groupsOf(left).forEach(Signal.TERM::sendToGroup);
    for (long pause = 2; !left.isEmpty(); pause = Math.min(2 * pause, 250)) {
      isInterrupted |= Thread.interrupted();
      LockSupport.parkNanos(pause * 1_000_000);
      reap.run();
      left = members(Duration.ZERO);
      Duration overdue = Duration.ofNanos(System.nanoTime() - start).minus(grace);
      if (overdue.compareTo(KILL_LIMIT) > 0 && isKilled) {
        break;
      } else if (overdue.isPositive() && !left.isEmpty()) {
        isKilled = true;
        groupsOf(left).forEach(Signal.KILL::sendToGroup);
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
    return !isKilled;
  }

  /** A signal to a group also reaches the processes that were forked after the last look. */
  private IntStream groupsOf(List<Member> members) {
    return members.stream()
        .mapToInt(it -> it.id() == leader ? leader : Posix.call("getpgid", it.id()))
        .distinct();
  }
}
