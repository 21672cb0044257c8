package io.grapevine.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.os.BaseDirectory;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The surroundings of a command.
 *
 * @param environment the variables of the process
 * @param folder the current folder; absolute
 * @param out gets the answers, and the output of runs
 * @param errors gets the lines of Grapevine itself
 * @param isInteractive whether a person reads what goes to {@code errors}
 * @param json gets the answers for programs
 */
public record Terminal(
    Map<String, String> environment,
    Path folder,
    InputStream in,
    PrintStream out,
    PrintStream errors,
    boolean isInteractive,
    JsonLines json) {

  private static final String DEVICE = "/dev/tty";

  /** A terminal that prints text, and no JSON. */
  public Terminal(
      Map<String, String> environment,
      Path folder,
      InputStream in,
      PrintStream out,
      PrintStream errors,
      boolean isInteractive) {
    this(environment, folder, in, out, errors, isInteractive, JsonLines.OFF);
  }

  /** That of this process. */
  public static Terminal ofProcess() {
    return new Terminal(
        userEnvironment(),
        Path.of("").toAbsolutePath(),
        System.in,
        System.out,
        System.err,
        isStderrShown());
  }

  private static boolean isStderrShown() {
    // The script knows, and the console takes long to start.
    return System.getProperty("grapevine.terminal") == null
        ? Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent()
        : Boolean.getBoolean("grapevine.terminal");
  }

  /** The script sets LC_ALL for Java, and passes the user's value as a property. */
  private static Map<String, String> userEnvironment() {
    String locale = System.getProperty("grapevine.locale");
    Map<String, String> environment = ThisProcess.environment();
    if (locale != null) {
      environment.compute("LC_ALL", (_, _) -> locale.isEmpty() ? null : locale);
    }
    return Collections.unmodifiableMap(environment);
  }

  /**
   * The same, but interactive whenever stderr is a terminal. Java has a console only if neither
   * stdin nor stdout is a pipe, so this asks the shell, which takes some milliseconds.
   */
  public Terminal withStderrChecked() {
    try {
      Process test =
          new ProcessBuilder("/bin/sh", "-c", "test -t 2").redirectError(Redirect.INHERIT).start();
      return new Terminal(
          environment, folder, in, out, errors, test.onExit().join().exitValue() == 0, json);
    } catch (IOException noShell) {
      return this;
    }
  }

  /** The same, but stdout gets the JSON lines, and the text for {@link #out} is discarded. */
  public Terminal withJson() {
    PrintStream discarded = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
    return new Terminal(
        environment, folder, in, discarded, errors, isInteractive, new JsonLines(out));
  }

  /** The same, with other streams for the text. */
  public Terminal withOutput(PrintStream newOut, PrintStream newErrors) {
    return new Terminal(environment, folder, in, newOut, newErrors, isInteractive, json);
  }

  /** Prints a line of Grapevine itself. */
  public void say(String line) {
    errors.println("grapevine: " + printable(line));
  }

  /** Asks the person at the terminal; without one, the answer is no. */
  public boolean agrees(String question) {
    return ask(question, false).orElse(false);
  }

  /**
   * Asks for yes or no at the terminal itself, since stdin may be meant for a command.
   *
   * @param usual the meaning of an empty line
   * @return empty if there is no terminal, or it ends without an answer
   */
  public Optional<Boolean> ask(String question, boolean usual) {
    if (!isInteractive || !isOpen()) {
      return Optional.empty();
    }
    errors.print("grapevine: " + printable(question) + (usual ? " [Y/n] " : " [y/N] "));
    errors.flush();
    try {
      return readLine()
          .map(answer -> answer.isBlank() ? usual : answer.strip().matches("(?i)y|yes"));
    } catch (IOException inBackground) {
      errors.println();
      return Optional.empty();
    }
  }

  private static Optional<String> readLine() throws IOException {
    try (BufferedReader answers = Files.newBufferedReader(Path.of(DEVICE))) {
      return Optional.ofNullable(answers.readLine());
    }
  }

  /** Whether this process has a terminal, and still has it. */
  public static boolean isOpen() {
    try (var _ = Files.newInputStream(Path.of(DEVICE))) {
      return true;
    } catch (IOException none) {
      return false;
    }
  }

  /** Other machines choose names and texts, and a terminal obeys control characters. */
  public static String printable(String text) {
    char[] characters = text.toCharArray();
    for (int i = 0; i < characters.length; i++) {
      if (Character.isISOControl(characters[i]) && characters[i] != '\n') {
        characters[i] = '?';
      }
    }
    return new String(characters);
  }

  public Optional<String> variable(String name) {
    String value = environment.get(name);
    return value == null || value.isEmpty() ? Optional.empty() : Optional.of(value);
  }

  public Path home() {
    return Path.of(variable("HOME").orElse(System.getProperty("user.home")));
  }

  /** One of the user's base folders, as the XDG specification names them. */
  public Path base(BaseDirectory kind) {
    return kind.of(home(), environment::get);
  }

  /** Where the command keeps what it must remember. */
  public Path state() {
    return base(BaseDirectory.STATE).resolve("grapevine");
  }

  /** Where the command keeps what makes it faster. */
  public Path cache() {
    return base(BaseDirectory.CACHE).resolve("grapevine");
  }

  /** Where the installed jar is, and the data of a peer that was first started by the command. */
  public Path installation() {
    return base(BaseDirectory.DATA).resolve("grapevine");
  }

  /** The peer that the settings or variables name, or else this user's. */
  public PeerClient peer(List<String> settings) {
    return new PeerClient(new Settings(settings, environment), new PeerFolders(this).find());
  }
}
