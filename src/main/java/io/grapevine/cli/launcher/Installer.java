package io.grapevine.cli.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Puts the jar, the script {@code grapevine} and its completions into the user's own folders. */
public final class Installer {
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
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  /**
   * The words that start another command of this program in the background. The installed script is
   * preferred, since it runs from a copy of the jar that an upgrade does not change.
   */
  public static List<String> command() {
    String script = System.getProperty("grapevine.script");
    if (script != null) {
      return List.of("/bin/sh", script);
    }
    String classes = jar().map(Path::toString).orElse(System.getProperty("java.class.path"));
    return List.of(
        java(),
        "-XX:+UseSerialGC",
        "-Xms8m",
        "--enable-native-access=ALL-UNNAMED",
        "-cp",
        classes,
        "io.grapevine.GrapevineApplication");
  }

  public static void install(Path source, Terminal terminal) throws IOException {
    if (File.separatorChar != '/') {
      throw new CommandException(
          "The command needs Linux or macOS. Here, write java -jar grapevine.jar in its place.");
    }
    Path jar = terminal.installation().resolve("grapevine.jar");
    try (InputStream bytes = Files.newInputStream(source)) {
      replace(jar, bytes, "rw-r--r--");
    }
    Path bin = terminal.home().resolve(".local/bin");
    String script =
        resource("grapevine.sh")
            .replace("@JAVA@", quoted(java()))
            .replace("@JAR@", quoted(jar.toString()))
            .replace("@CACHE@", quoted(terminal.cache().toString()));
    write(bin.resolve("grapevine"), script, "rwxr-xr-x");
    Path shared = terminal.installation().resolveSibling(".").normalize();
    Path zsh = shared.resolve("zsh/site-functions");
    Path fish = terminal.base("XDG_CONFIG_HOME", ".config").resolve("fish/completions");
    write(shared.resolve("bash-completion/completions/grapevine"), resource("complete.bash"));
    write(zsh.resolve("_grapevine"), resource("complete.zsh"));
    write(fish.resolve("grapevine.fish"), resource("complete.fish"));

    terminal.json().line("installed").with("path", bin.resolve("grapevine")).print();
    PrintStream out = terminal.out();
    out.printf("Installed %s. Begin with: grapevine help%n", bin.resolve("grapevine"));
    String shell = terminal.variable("SHELL").orElse("");
    if (!List.of(terminal.variable("PATH").orElse("").split(":")).contains(bin.toString())) {
      out.println(
          shell.endsWith("fish")
              ? "Your PATH lacks that folder. Run: fish_add_path ~/.local/bin"
              : "Your PATH lacks that folder. Add to ~/.%s: export PATH=\"$HOME/.local/bin:$PATH\""
                  .formatted(shell.endsWith("zsh") ? "zshrc" : "bashrc"));
    }
    if (shell.endsWith("zsh")) {
      out.printf("For completion, add to ~/.zshrc before compinit: fpath+=(%s)%n", quoted(zsh));
    }
  }

  /** A text as one word of a shell. */
  public static String quoted(Object value) {
    String text = value.toString();
    return text.matches("[\\w./=:,@%+{}-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }

  private static String resource(String name) throws IOException {
    try (InputStream file = Installer.class.getResourceAsStream("/io/grapevine/cli/" + name)) {
      return new String(Objects.requireNonNull(file).readAllBytes(), UTF_8);
    }
  }

  private static void write(Path file, String text) throws IOException {
    write(file, text, "rw-r--r--");
  }

  private static void write(Path file, String text, String mode) throws IOException {
    replace(file, new ByteArrayInputStream(text.getBytes(UTF_8)), mode);
  }

  /** A peer or a command that runs goes on with the old file. */
  private static void replace(Path file, InputStream content, String mode) throws IOException {
    Files.createDirectories(Objects.requireNonNull(file.getParent()));
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(fresh);
    Files.copy(content, fresh);
    Files.setPosixFilePermissions(fresh, PosixFilePermissions.fromString(mode));
    Files.move(fresh, file, ATOMIC_MOVE);
  }
}
