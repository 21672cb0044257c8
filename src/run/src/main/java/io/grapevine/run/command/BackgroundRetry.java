package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Installer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs {@code grapevine retry} for a peer whose page has asked for it.
 *
 * <p>The peer cannot repeat items by itself. A retry sends the files as they are now, needs
 * variables that the peer has erased, and must be in the run's record, or its files would never
 * come back. So the peer starts the command itself, as the user that it runs as.
 */
public final class BackgroundRetry {
  /** What the command needs. {@code --env TOKEN} must fail, and not find a secret of the peer. */
  private static final String INHERITED =
      "HOME|PATH|TZ|LANG|LANGUAGE|LC_\\w+|XDG_\\w+_HOME"
          + "|Path|(?i:SystemRoot|USERPROFILE|USERDOMAIN|(LOCAL)?APPDATA|TE?MP)";

  private final Map<String, String> environment;
  private final Path keyFile;

  /**
   * @param environment the variables of the peer, which say where its user's records are
   * @param keyFile the file with the peer's own access key
   */
  public BackgroundRetry(Map<String, String> environment, Path keyFile) {
    this.environment = new HashMap<>(environment);
    this.environment.keySet().removeIf(name -> !name.matches(INHERITED));
    this.keyFile = keyFile;
  }

  /**
   * Returns when the retry is submitted, which takes as long as sending the changed files.
   *
   * @param batch the id of the batch that the caller takes for the run's latest one
   * @throws IOException with a message for the user, if nothing was started
   */
  public void retry(int number, String batch) throws IOException {
    RunRecord run = find(number, batch);
    List<String> command = new ArrayList<>(Installer.command());
    command.addAll(List.of("retry", "--detach", "--json", Integer.toString(number)));
    command.add("--grapevine.access.key-file=" + run.peer);
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(Redirect.DISCARD);
    builder.environment().clear();
    builder.environment().putAll(environment);
    Process process = builder.start();
    process.getOutputStream().close();
    List<String> lines;
    try (var out = process.inputReader(UTF_8)) {
      lines = out.readAllLines();
    }
    int exitCode = process.onExit().join().exitValue();
    if (exitCode != 0) {
      String last = lines.isEmpty() ? "" : lines.getLast();
      throw new CommandException(
          Json.read(last.getBytes(UTF_8))
              .path("message")
              .asString("The command has ended with exit code " + exitCode + "."));
    }
  }

  /** Numbers count for each user and machine, so only the batch proves that it is the same run. */
  private RunRecord find(int number, String batch) throws CommandException {
    PrintStream none = new PrintStream(OutputStream.nullOutputStream());
    Terminal terminal =
        new Terminal(environment, Path.of("/"), InputStream.nullInputStream(), none, none, false);
    try {
      RunRecord run = new Runs(terminal).find(Integer.toString(number));
      if (run.id.equals(batch) && Files.isSameFile(Path.of(run.peer), keyFile)) {
        return run;
      }
    } catch (IOException | InvalidPathException unknown) {
      // The message below covers it.
    }
    throw new CommandException(
        "This run was started by another user or on another machine, or it has been retried"
            + " meanwhile.");
  }
}
