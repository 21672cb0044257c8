package io.grapevine.run.sandbox;

import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.Confinement;
import io.grapevine.run.system.Landlock;
import io.grapevine.run.system.SeccompFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The level {@code restricted}: the command lives among the files and processes of the owner, and
 * Landlock and seccomp deny it their use. It has the paths that the peer has.
 */
final class RestrictedSandbox implements Sandbox {
  /**
   * Not the cameras and disks. Python's multiprocessing needs {@code shm}. A pseudo-terminal needs
   * {@code pts}, which has the owner's terminals too: a rule cannot name a file that is yet to
   * come.
   */
  private static final List<String> DEVICES =
      List.of("null", "zero", "full", "random", "urandom", "tty", "ptmx", "pts", "shm");

  @Override
  public Entrance prepare(Layout layout) throws IOException {
    List<Path> written = new ArrayList<>(layout.devices());
    written.addAll(List.of(layout.project(), layout.temporary(), layout.home()));
    DEVICES.forEach(name -> written.add(Path.of("/dev", name)));
    if (!layout.devices().isEmpty()) {
      // CUDA names its threads through /proc.
      written.add(Path.of("/proc"));
    }
    Landlock rules = Landlock.closingEverything();
    try {
      for (Path path : layout.readable().paths()) {
        rules.allowReading(path);
      }
      for (Path path : written) {
        rules.allowWriting(path);
      }
    } catch (IOException refused) {
      rules.close();
      throw refused;
    }
    Path temporary = shortTemporary(layout);
    return new Entrance(
        Supervisor.Launch.NEW_SESSION,
        layout.project(),
        temporary,
        variables(layout.home(), temporary),
        new Confinement(SeccompFilter.RESTRICTED, rules));
  }

  /** Java ignores {@code HOME} and {@code TMPDIR}, and would use directories that are closed. */
  private static Map<String, String> variables(Path home, Path temporary) {
    return Map.of(
        "HOME",
        home.toString(),
        "TMPDIR",
        temporary.toString(),
        JAVA_OPTIONS,
        "-Duser.home=\"%s\" -Djava.io.tmpdir=\"%s\"".formatted(home, temporary));
  }

  /**
   * A symlink to the temporary directory. The path of a Unix socket has at most 107 bytes, of which
   * Chromium needs 46 below {@code TMPDIR}. The files stay on the disk that the peer watches.
   */
  static Path shortTemporary(Layout layout) {
    Supervisor.removeLink(layout.name());
    try {
      return Files.createSymbolicLink(Supervisor.link(layout.name()), layout.temporary());
    } catch (IOException readOnly) {
      return layout.temporary();
    }
  }
}
