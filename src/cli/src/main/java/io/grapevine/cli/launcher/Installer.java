package io.grapevine.cli.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.cli.client.Terminal;
import io.grapevine.os.BaseDirectory;
import io.grapevine.os.OperatingSystem;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Installs the jar and its launcher in the user's own folders.
 *
 * <p>The launcher is the script {@code grapevine.sh}, and decides how Java starts. The wheel has no
 * launcher of its own: {@link WheelSetup} installs the same one.
 */
public final class Installer {
  static final String MAIN_CLASS = "io.grapevine.GrapevineApplication";

  /** Set by the launcher: the absolute path of the script. */
  static final String LAUNCHER = "io.grapevine.launcher";

  private Installer() {}

  /** The jar that this process runs from; empty in a build's folder of classes. */
  public static Optional<Path> jar() {
    String path = System.getProperty("java.class.path");
    return path.endsWith(".jar") && !path.contains(File.pathSeparator)
        ? Optional.of(Path.of(path).toAbsolutePath())
        : Optional.empty();
  }

  /** The program that runs this process. */
  public static String java() {
    return java(Path.of(System.getProperty("java.home")));
  }

  static String java(Path javaHome) {
    return javaHome.resolve("bin/java").toString();
  }

  /**
   * The words that start this program again, for a service or a background process. If this process
   * came from the installed command, they survive an upgrade and then start the new version. They
   * never lead into a Python environment.
   */
  public static List<String> command() {
    Optional<Path> launcher = launcher();
    if (launcher.isPresent()) {
      return command(launcher.get());
    }
    String classes = jar().map(Path::toString).orElse(System.getProperty("java.class.path"));
    return List.of(
        java(),
        "-XX:+UseSerialGC",
        "-Xms8m",
        "--enable-native-access=ALL-UNNAMED",
        "-cp",
        classes,
        MAIN_CLASS);
  }

  /** The same for a peer, to which {@link JavaOptions} adds its options after {@code -jar}. */
  public static List<String> peerCommand() {
    Optional<Path> jar = jar().filter(_ -> launcher().isEmpty());
    return jar.isPresent() ? List.of(java(), "-jar", jar.get().toString()) : command();
  }

  static List<String> command(Path launcher) {
    return List.of("/bin/sh", launcher.toString());
  }

  /** The launcher that has started this process; empty after {@code java -jar}. */
  static Optional<Path> launcher() {
    return Optional.ofNullable(System.getProperty(LAUNCHER)).map(Path::of);
  }

  /** Installs the command and its completions. The wheel's command adds only the completions. */
  public static void install(Path source, Terminal terminal, Optional<ThinClient> client)
      throws IOException {
    for (Map.Entry<String, Path> file : completions(terminal).entrySet()) {
      ProgramFiles.write(file.getValue(), ProgramFiles.resource(file.getKey()).getBytes(UTF_8));
    }
    PrintStream out = terminal.out();
    Optional<Path> wheel = WheelSetup.folder();
    Path command = commandFile(terminal);
    terminal.json().line("installed").with("path", wheel.orElse(command)).print();
    if (wheel.isPresent()) {
      out.println("Installed completion for bash, zsh and fish.");
    } else {
      installScript(source, program(terminal), command, java(), terminal, client);
      out.printf("Installed %s. Begin with: grapevine help%n", command);
      pathAdvice(terminal).ifPresent(out::println);
    }
    if (terminal.variable("SHELL").orElse("").endsWith("zsh")) {
      out.printf(
          "For completion, add to ~/.zshrc before compinit: fpath+=(%s)%n", quoted(zsh(terminal)));
    }
  }

  /**
   * Copies a jar, and writes the script that starts the copy with this Java, or the thin client.
   */
  static void installScript(
      Path source,
      Path jar,
      Path script,
      String java,
      Terminal terminal,
      Optional<ThinClient> client)
      throws IOException {
    ProgramFiles.copy(source, jar);
    Path modules = jar.resolveSibling("program");
    String python = client.isPresent() ? client.get().install(modules, terminal) : "";
    ProgramFiles.writeScript(
        script,
        ProgramFiles.resource("grapevine.sh")
            .replace("@SCRIPT@", quoted(script))
            .replace("@JAVA@", quoted(java))
            .replace("@JAR@", quoted(jar))
            .replace("@PYTHON@", quoted(python))
            .replace("@MODULES@", quoted(modules))
            .replace("@THIN@", client.map(it -> String.join(" | ", it.commands())).orElse("--none"))
            .replace("@CACHE@", quoted(terminal.cache()))
            // Older versions of macOS lack C.UTF-8, and each one has this locale.
            .replace("@LOCALE@", OperatingSystem.MACOS.isCurrent() ? "en_US.UTF-8" : "C.UTF-8"));
  }

  private static Optional<String> pathAdvice(Terminal terminal) {
    Path bin = bin(terminal);
    String path = terminal.variable("PATH").orElse("");
    String shell = terminal.variable("SHELL").orElse("");
    if (List.of(path.split(File.pathSeparator)).contains(bin.toString())) {
      return Optional.empty();
    }
    String remedy =
        shell.endsWith("fish")
            ? "Run: fish_add_path ~/.local/bin"
            : "Add to ~/.%s: export PATH=\"$HOME/.local/bin:$PATH\""
                .formatted(shell.endsWith("zsh") ? "zshrc" : "bashrc");
    return Optional.of("Your PATH lacks that folder. " + remedy);
  }

  /**
   * Deletes what {@link #install} and the wheel's command have written, and says what is left for
   * the user to do. The data of the peer stays.
   *
   * <p>Call it last, after the peer has stopped: it may delete the Java of this process.
   */
  public static void uninstall(Terminal terminal) throws IOException {
    List<Path> paths = new ArrayList<>(completions(terminal).values());
    paths.addAll(
        List.of(program(terminal), terminal.installation().resolve("program"), terminal.cache()));
    // uv and pip put their command in the same place, and remove it themselves.
    Path command = commandFile(terminal);
    if (Files.isRegularFile(command, NOFOLLOW_LINKS)
        && new String(Files.readAllBytes(command), UTF_8).contains(LAUNCHER)) {
      paths.add(command);
    }
    Optional<Path> wheel = WheelSetup.folder();
    wheel.ifPresent(paths::add);
    for (Path path : paths) {
      if (!ProgramFiles.delete(path)) {
        terminal.out().printf("%s could not be deleted. Delete it yourself.%n", path);
      }
    }
    terminal
        .out()
        .println(
            wheel.isPresent()
                ? "To remove the command, run: uv tool uninstall grapevine-run (or the same with"
                    + " pipx or pip)"
                : "Removed the command grapevine.");
  }

  /** Where {@link #install} and the wheel's command put the program. They need not exist. */
  public static List<Path> programPaths(Terminal terminal) {
    Path own = terminal.installation();
    return List.of(
        own.resolve("grapevine.jar"), own.resolve("program"), own.resolveSibling("grapevine-run"));
  }

  /** The installed jar. */
  private static Path program(Terminal terminal) {
    return terminal.installation().resolve("grapevine.jar");
  }

  private static Path bin(Terminal terminal) {
    return terminal.home().resolve(".local/bin");
  }

  private static Path commandFile(Terminal terminal) {
    return bin(terminal).resolve("grapevine");
  }

  /** The place of each shell's completion, by the name of its resource. */
  private static Map<String, Path> completions(Terminal terminal) {
    return Map.of(
        "complete.bash",
        terminal.installation().resolveSibling("bash-completion/completions/grapevine"),
        "complete.zsh",
        zsh(terminal).resolve("_grapevine"),
        "complete.fish",
        terminal.base(BaseDirectory.CONFIG).resolve("fish/completions/grapevine.fish"));
  }

  private static Path zsh(Terminal terminal) {
    return terminal.installation().resolveSibling("zsh/site-functions");
  }

  /** A text as one word of a shell. */
  public static String quoted(Object value) {
    String text = value.toString();
    return text.matches("[\\w./=:,@%+{}-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
