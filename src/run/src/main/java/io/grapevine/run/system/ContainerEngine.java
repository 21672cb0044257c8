package io.grapevine.run.system;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Docker or Podman.
 *
 * @param isRootless whether root in a container is the user of this process outside
 */
public record ContainerEngine(String program, boolean isRootless) {
  /** The engine would take Ctrl+P, which shells and editors need, as the first key to detach. */
  public static final List<String> CONTAINER_TERMINAL =
      List.of("--tty", "--detach-keys=ctrl-@,ctrl-^,ctrl-_");

  private static final Pattern ROOTLESS = Pattern.compile("(?m)^ *rootless(: true)?$");

  /** The first engine that answers; always empty except on Linux. May take seconds. */
  public static Optional<ContainerEngine> find() {
    return Stream.of("docker", "podman")
        .filter(_ -> Linux.IS_HERE)
        .flatMap(
            program ->
                InstalledPrograms.ask(program, "info").stream()
                    .map(info -> new ContainerEngine(program, ROOTLESS.matcher(info).find())))
        .findFirst();
  }
}
