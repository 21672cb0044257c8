package io.grapevine.run.sandbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.run.folder.Folders;
import io.grapevine.run.supervisor.LinuxSupervisor;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.Confinement;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Landlock;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.ReadablePaths;
import io.grapevine.run.system.SeccompFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The level {@code isolated}: bubblewrap gives the command its own mounts, processes, IPC and
 * terminals. It shares the network and the host name with the owner.
 *
 * <pre>
 * /usr, /etc, ~/.local/bin, ...  the owner's programs, read-only
 * /home/alice/shop               the workspace, at the requester's path or at /sandbox/project
 * /sandbox/home                  the home of this client, which stays between runs
 * /tmp                           the temporary directory of the run
 * </pre>
 *
 * <p>Bubblewrap follows symlinks when it mounts. Therefore no mount point lies inside the workspace
 * or the home, where an earlier command may have left some, and {@code /tmp} is emptied first.
 *
 * <p>The first process in the PID namespace is bubblewrap's init. When it is killed, the kernel
 * kills all others in one step. It is not tied to the peer, and so survives a restart of it.
 */
final class IsolatedSandbox implements Sandbox {
  static final String PROGRAM = "bwrap";

  private static final Path OWN = Path.of("/sandbox");
  private static final Path FIXED_PROJECT = OWN.resolve("project");
  private static final Path HOME = OWN.resolve("home");
  private static final Path TMP = Path.of("/tmp");
  private static final Path VAR_TMP = Path.of("/var/tmp");
  private static final Path PASSWD = Path.of("/etc/passwd");

  /** Nothing of the owner or the requester is mounted at or below these. */
  private static final List<Path> RESERVED = List.of(OWN, Path.of("/proc"), Path.of("/dev"));

  /** Leaves room below {@code PATH_MAX} for the files of the project. */
  private static final int PATH_BYTES_MAX = 1024;

  private static final int NAME_BYTES_MAX = 255;

  @Override
  public Entrance prepare(Layout layout) throws IOException {
    Path program =
        InstalledPrograms.find(PROGRAM)
            .orElseThrow(() -> new IOException("bubblewrap is not installed"));
    // This fails unless the directory is gone, with all that an earlier start has put into it.
    Folders.deleteOrWarn(layout.temporary());
    Files.createDirectory(layout.temporary());
    Path project = projectPath(layout);
    List<String> wrapper = new ArrayList<>();
    add(wrapper, program, "--unshare-user", "--unshare-pid", "--unshare-ipc", "--cap-drop", "ALL");
    add(wrapper, "--new-session", "--info-fd", LinuxSupervisor.WRAPPER_STATUS_FD, "--chdir", "/");
    add(wrapper, "--proc", "/proc", "--dev", "/dev", "--bind", layout.temporary(), TMP);
    if (Files.isDirectory(Path.of("/proc/sys/fs/mqueue"))) {
      // This shows the POSIX message queues that an item leaves.
      add(wrapper, "--mqueue", "/dev/mqueue");
    }
    // The terminal of the command is none of the sandbox's own, and ttyname has to find it.
    add(wrapper, "--dev-bind-try", layout.attempt().resolve(Supervisor.TERMINAL), "/dev/console");
    addReadable(wrapper, layout);
    layout.devices().forEach(device -> add(wrapper, "--dev-bind", device, device));
    add(wrapper, "--bind", layout.home(), HOME, "--bind", layout.project(), project);
    // A write outside of the project must fail, rather than vanish with the sandbox.
    add(wrapper, "--remount-ro", "/", "--");
    // Abstract sockets, such as that of the display, belong to the network, which is shared.
    Landlock rules = Landlock.VERSION >= Landlock.SCOPED ? Landlock.closingAbstractSockets() : null;
    return new Entrance(
        wrapper,
        project,
        TMP,
        Map.of("HOME", HOME.toString(), "TMPDIR", TMP.toString()),
        new Confinement(SeccompFilter.ISOLATED, rules));
  }

  private static void addReadable(List<String> wrapper, Layout layout) throws IOException {
    ReadablePaths readable = layout.readable();
    for (Path path : readable.paths()) {
      if (isFree(path)) {
        add(wrapper, "--ro-bind-try", path, path);
      }
    }
    for (Map.Entry<Path, Path> link : readable.links().entrySet()) {
      if (isFree(link.getKey())) {
        add(wrapper, "--symlink", link.getValue(), link.getKey());
      }
    }
    if (!readable.overlaps(VAR_TMP)) {
      add(wrapper, "--symlink", TMP, VAR_TMP);
    }
    if (Files.isReadable(PASSWD)) {
      add(wrapper, "--ro-bind", writePasswd(layout.attempt()), ReadablePaths.real(PASSWD));
    }
  }

  /** Java and SSH take the home directory from this file, and ignore {@code HOME}. */
  private static Path writePasswd(Path attempt) throws IOException {
    String user = System.getProperty("user.name");
    String own = "%s:x:%s:%s::%s:/bin/sh\n".formatted(user, Linux.user(), Linux.group(), HOME);
    Path file = Files.writeString(attempt.resolve("passwd"), own);
    // The first line of a user counts.
    return Files.write(file, Files.readAllBytes(PASSWD), StandardOpenOption.APPEND);
  }

  /** The path that the project has at the requester, if it can have that here, or a fixed one. */
  static Path projectPath(Layout layout) {
    return layout
        .requesterPath()
        .flatMap(IsolatedSandbox::plainPath)
        .filter(path -> isFree(path) && !layout.readable().overlaps(path))
        .filter(path -> !overlap(path, VAR_TMP))
        .orElse(FIXED_PROJECT);
  }

  /** Empty unless the text is an absolute path without dots that Linux can create. */
  private static Optional<Path> plainPath(String text) {
    try {
      Path path = Path.of(text);
      boolean isPlain =
          path.isAbsolute()
              && path.equals(path.normalize())
              && text.getBytes(UTF_8).length <= PATH_BYTES_MAX
              && Stream.of(text.split("/"))
                  .allMatch(name -> name.getBytes(UTF_8).length <= NAME_BYTES_MAX);
      return isPlain ? Optional.of(path) : Optional.empty();
    } catch (InvalidPathException unmappable) {
      return Optional.empty();
    }
  }

  private static boolean isFree(Path path) {
    return !path.equals(TMP) && RESERVED.stream().noneMatch(other -> overlap(path, other));
  }

  private static boolean overlap(Path one, Path other) {
    return one.startsWith(other) || other.startsWith(one);
  }

  private static void add(List<String> arguments, Object... words) {
    Stream.of(words).map(String::valueOf).forEach(arguments::add);
  }
}
