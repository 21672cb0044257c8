package io.grapevine.run.supervisor;

import io.grapevine.run.system.Linux;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cgroup (version 2) of one run. The kernel then enforces its memory, limits its processes and
 * kills them in one step. It is an addition: {@link Processes} works without it.
 *
 * <p>It needs a service with {@code Delegate=yes} and {@code DelegateSubgroup=}, so that the peer
 * is in a subgroup and the runs become its siblings. The peer does not move itself there: systemd
 * could not start the next peer in a cgroup whose children have controllers.
 *
 * @see <a href="https://systemd.io/CGROUP_DELEGATION/">Cgroup delegation</a>
 */
record Cgroup(Path directory) {
  private static final Logger LOG = LoggerFactory.getLogger(Cgroup.class);

  /** Processes and threads of one run. A parallel build has some hundreds. */
  static final int TASKS_MAX = 8192;

  private static final Pattern IN_SUBGROUP_OF_SERVICE =
      Pattern.compile("(?m)^0::/((?:.+/)?(?!user@)[^/\\n]+\\.service)/[^/\\n]+$");
  private static final Pattern OOM_KILL = Pattern.compile("(?m)^oom_kill [1-9]");

  private static final Optional<Path> DELEGATED =
      delegated(Path.of("/sys/fs/cgroup"), Linux.read(Path.of("/proc/self/cgroup")));

  /** The cgroup for a run of this name; empty if systemd has delegated none to this peer. */
  static Optional<Cgroup> of(String name) {
    return DELEGATED.map(parent -> new Cgroup(parent.resolve(name)));
  }

  /**
   * Finds the cgroup of the service.
   *
   * @param membership the text of {@code /proc/self/cgroup}
   */
  static Optional<Path> delegated(Path mount, String membership) {
    return IN_SUBGROUP_OF_SERVICE
        .matcher(membership)
        .results()
        .map(match -> mount.resolve(match.group(1)))
        .filter(service -> Files.isWritable(service.resolve("cgroup.subtree_control")))
        .findFirst();
  }

  /**
   * Creates this cgroup if need be, and moves a process into it. A controller that is missing is
   * left out.
   *
   * @param memoryBytes 0 for no limit
   */
  void add(int process, long memoryBytes) {
    boolean _ = directory.toFile().mkdir();
    write("../cgroup.subtree_control", "+pids");
    write("../cgroup.subtree_control", "+memory");
    write("pids.max", TASKS_MAX);
    if (memoryBytes > 0) {
      write("memory.max", memoryBytes);
      write("memory.swap.max", 0);
      write("memory.oom.group", 1);
    }
    if (!write("cgroup.procs", process)) {
      LOG.warn("A command cannot join the cgroup {}, so the kernel does not limit it.", directory);
    }
  }

  /** Kills all processes at once. Linux can do that from 5.14 on. */
  void kill() {
    write("cgroup.kill", 1);
  }

  /** Whether the kernel has killed a process for lack of memory. */
  boolean hasRunOutOfMemory() {
    return OOM_KILL.matcher(Linux.read(directory.resolve("memory.events"))).find();
  }

  /** Removes this cgroup, which must have no process. */
  void remove() {
    boolean _ = directory.toFile().delete();
  }

  private boolean write(String file, Object value) {
    return Linux.write(directory.resolve(file), value.toString());
  }
}
