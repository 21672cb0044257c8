package io.grapevine.run.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The programs of this machine and of its user, and the places that they need to read. */
public final class InstalledPrograms {
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(20);
  private static final Path HOME = Path.of(System.getProperty("user.home"));

  /** Name resolution needs the last ones, which are often links to elsewhere. */
  private static final String OF_SYSTEM =
      "/usr /bin /sbin /lib /lib32 /lib64 /etc /opt /proc /sys /nix/store /gnu/store"
          + " /home/linuxbrew/.linuxbrew /var/cache/fontconfig /etc/resolv.conf /etc/hosts";

  /** Where installers put programs. Not the folders above, which have tokens and histories. */
  private static final String OF_USER =
      "bin .local/bin .local/lib .local/pipx/venvs .local/pipx/shared .local/share/pipx"
          + " .local/share/uv/python .local/share/uv/tools .local/share/mise/installs .pyenv"
          + " .cargo/bin .rustup .nvm/versions .sdkman/candidates go/bin .pixi/bin .pixi/envs"
          + " .conda/envs miniconda3 miniforge3 anaconda3";

  /** The folders of a home that installers such as pip, uv, cargo and go put programs into. */
  private static final String IN_HOME = ".local/bin bin .cargo/bin .pyenv/shims .pixi/bin go/bin";

  /**
   * A service has a short {@code PATH}, so the usual folders are added to the peer's. WSL has
   * {@code nvidia-smi} in the last one.
   */
  private static final List<Path> PATH =
      Stream.of(
              under(HOME, IN_HOME),
              Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                  .filter(folder -> folder.startsWith("/"))
                  .map(Path::of),
              Stream.of(Path.of("/opt/homebrew/bin")).filter(Files::isDirectory),
              under(
                  HOME, "/usr/local/bin /usr/bin /bin" + (Linux.IS_HERE ? "" : " /usr/sbin /sbin")),
              under(HOME, "/usr/local/go/bin /usr/lib/wsl/lib").filter(Files::isDirectory))
          .flatMap(folders -> folders)
          .distinct()
          .toList();

  private InstalledPrograms() {}

  private static Stream<Path> under(Path folder, String names) {
    return Stream.of(names.split(" ", -1)).map(folder::resolve);
  }

  /** What every command in a sandbox may read, and what the owner has added. */
  public static List<Path> readable(List<Path> added) {
    if (!Linux.IS_HERE) {
      return List.of();
    }
    return Stream.concat(under(HOME, OF_SYSTEM + " " + OF_USER), added.stream()).toList();
  }

  /**
   * Whether a command could start a program.
   *
   * @param program a name, or an absolute path
   * @param added further paths that commands may read
   */
  public static boolean isInSandbox(String program, List<Path> added) {
    return candidates(program)
        .map(ReadablePaths::real)
        .anyMatch(
            file -> readable(added).stream().map(ReadablePaths::real).anyMatch(file::startsWith));
  }

  /** Whether an earlier run has installed a program in a home. It may be a link into a sandbox. */
  public static boolean isInHome(String program, Path home) {
    return !program.contains("/")
        && under(home, IN_HOME)
            .anyMatch(folder -> Files.exists(folder.resolve(program), LinkOption.NOFOLLOW_LINKS));
  }

  /** The {@code PATH} of a command with this home. */
  public static String pathWith(String home) {
    return Stream.concat(under(Path.of(home), IN_HOME), PATH.stream())
        .distinct()
        .map(Path::toString)
        .collect(Collectors.joining(":"));
  }

  private static Stream<Path> candidates(String program) {
    return PATH.stream()
        .map(folder -> folder.resolve(program))
        .filter(file -> Files.isExecutable(file) && Files.isRegularFile(file));
  }

  /** The variables with which a command finds programs, although it has another home folder. */
  public static Map<String, String> variables() {
    Map<String, String> variables = new TreeMap<>();
    variables.put("PATH", PATH.stream().map(Path::toString).collect(Collectors.joining(":")));
    variables.put("USER", System.getProperty("user.name"));
    if (!Linux.IS_HERE) {
      // The command has the owner's home. On macOS each user also has a temporary directory.
      Optional.ofNullable(System.getenv("TMPDIR")).ifPresent(it -> variables.put("TMPDIR", it));
      return variables;
    }
    if (Files.isDirectory(HOME.resolve(".local/lib"))) {
      variables.put("PYTHONUSERBASE", HOME.resolve(".local").toString());
    }
    if (Files.isDirectory(HOME.resolve(".rustup"))) {
      variables.put("RUSTUP_HOME", HOME.resolve(".rustup").toString());
    }
    return variables;
  }

  /** The file of a program for the peer's own use. */
  public static Optional<Path> find(String program) {
    return candidates(program).findFirst();
  }

  /** The first 64 KiB that a program prints; empty if it is missing, fails or hangs. */
  public static Optional<String> ask(String program, String... arguments) {
    Optional<Path> file = find(program);
    if (file.isEmpty()) {
      return Optional.empty();
    }
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addFirst(file.get().toString());
    try {
      Process process =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
      CompletableFuture<Boolean> succeeded =
          process
              .onExit()
              .thenApply(ended -> ended.exitValue() == 0)
              .completeOnTimeout(false, ANSWER_LIMIT.toSeconds(), TimeUnit.SECONDS);
      try (InputStream out = process.getInputStream()) {
        return succeeded.join()
            ? Optional.of(new String(out.readNBytes(64 << 10), UTF_8))
            : Optional.empty();
      } finally {
        process.destroyForcibly();
      }
    } catch (IOException failed) {
      return Optional.empty();
    }
  }
}
