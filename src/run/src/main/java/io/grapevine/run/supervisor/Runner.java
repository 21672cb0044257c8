package io.grapevine.run.supervisor;

import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Linux;
import java.nio.file.Path;
import java.util.OptionalLong;

/** The way in which an operating system runs commands. Everything above it is the same for all. */
public enum Runner {
  /** With sandboxes, containers and CPU affinity. */
  LINUX,

  /**
   * For macOS, and for Linux on other processors. It has no sandbox, and reads no {@code /proc}.
   */
  POSIX;

  /** That of this machine. With {@code -Drunner=posix}, Linux behaves like macOS, for tests. */
  public static final Runner HERE = Linux.IS_HERE ? LINUX : POSIX;

  /**
   * The supervisor of a slot.
   *
   * @param mark as {@link Supervisor#newMark} has given it
   * @param process what {@link Supervisor#start} has returned to an earlier peer, or 0
   */
  public Supervisor supervisor(Path folder, long mark, int process) {
    return switch (this) {
      case LINUX -> new LinuxSupervisor(folder, mark, process);
      case POSIX -> new PosixSupervisor(folder, mark, process);
    };
  }

  /** An id that changes whenever all commands are lost, as at a restart of the machine. */
  public String boot() {
    return switch (this) {
      case LINUX -> Processes.boot();
      case POSIX -> Sessions.boot();
    };
  }

  /** Whether the commands will not outlive the peer, which is stopping. */
  public boolean isEndingCommands() {
    String[] query = {"-c", "systemctl is-system-running || true"};
    return switch (this) {
      case LINUX -> InstalledPrograms.ask("sh", query).orElse("").startsWith("stopping");
      case POSIX -> false;
    };
  }

  /**
   * The memory of the machine in bytes, if less than a twentieth of it is available. On macOS
   * little is ever free, since it fills memory with caches, so it never counts as short.
   */
  public OptionalLong memoryIfShort() {
    return switch (this) {
      case LINUX ->
          Processes.isMemoryShort() ? OptionalLong.of(Processes.memory()) : OptionalLong.empty();
      case POSIX -> OptionalLong.empty();
    };
  }

  /** A text that has the path of each mount point. */
  public String mounts() {
    return switch (this) {
      case LINUX -> Linux.read(Path.of("/proc/self/mounts"));
      case POSIX -> InstalledPrograms.ask("mount").orElse("");
    };
  }
}
