package io.grapevine.cli.commands;

import io.grapevine.cli.client.Terminal;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Decides whether {@code start} and {@code join} go to the background. They do for a person at a
 * terminal. For a script, a container and {@code java -jar} without a command, this process becomes
 * the peer, so that whatever has started it can read its log and signal it.
 */
public final class StartMode {
  private static final String BACKGROUND = ServiceOption.BACKGROUND.word();
  private static final String FOREGROUND = ServiceOption.FOREGROUND.word();

  private StartMode() {}

  /**
   * Adds {@code --background} where it is implied.
   *
   * @param words those of a command that starts a peer
   * @param hasTerminal is asked only if the words leave it open
   */
  public static List<String> choose(List<String> words, BooleanSupplier hasTerminal) {
    int command =
        Math.max(
            words.indexOf(ServiceCommand.START.word()), words.indexOf(ServiceCommand.JOIN.word()));
    if (command < 0
        || isBackground(words)
        || words.contains(FOREGROUND)
        || !hasTerminal.getAsBoolean()) {
      return words;
    }
    List<String> chosen = new ArrayList<>(words);
    chosen.add(command + 1, BACKGROUND);
    return chosen;
  }

  /** Whether the peer is to run in another process. */
  public static boolean isBackground(List<String> words) {
    return words.contains(BACKGROUND);
  }

  /** Whether this process is to run the peer as the service does. */
  public static boolean usesKeptSettings(List<String> words) {
    return words.contains(FOREGROUND);
  }

  /** Whether a person reads the output of this process, and the process may end. */
  public static boolean hasTerminal(Terminal terminal) {
    // A script in a terminal may redirect only stdout, where it expects the log.
    ProcessBuilder test = new ProcessBuilder("/bin/sh", "-c", "test -t 1 && test -t 2");
    try {
      Process shell = test.redirectOutput(Redirect.INHERIT).redirectError(Redirect.INHERIT).start();
      return shell.onExit().join().exitValue() == 0 && !isContainersMainProcess();
    } catch (IOException noShell) {
      return false;
    }
  }

  /** With {@code docker run -it} there is a terminal, but the container ends with this process. */
  private static boolean isContainersMainProcess() {
    ProcessHandle self = ProcessHandle.current();
    return self.pid() == 1
        || self.parent()
            .flatMap(parent -> parent.info().command())
            .filter(program -> program.matches(".*/(tini|catatonit|\\w+-init)"))
            .isPresent();
  }
}
