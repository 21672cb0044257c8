package io.grapevine.run.supervisor;

import io.grapevine.os.Kernel32;
import io.grapevine.run.system.Signal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends Ctrl+C or Ctrl+Break to the console of a command on Windows. Only a process that is
 * attached to a console can do that, and the event reaches that process too. So this class runs as
 * a program of its own, and the peer keeps its console.
 */
final class ConsoleSignal {
  private static final int CTRL_C_EVENT = 0;
  private static final int CTRL_BREAK_EVENT = 1;
  private static final Duration LIMIT = Duration.ofSeconds(20);

  /** The exit code of this program if it has sent nothing. */
  private static final int NOT_SENT = 1;

  private ConsoleSignal() {}

  /**
   * Sends Ctrl+C for SIGINT, and Ctrl+Break for each other signal. Takes the start of a small JVM.
   *
   * @param process any that is attached to the console
   * @return false if the event was not sent
   */
  static boolean send(int process, Signal signal) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java.exe").toString());
    command.addAll(List.of("-Xrs", "-Xmx16m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.add("--enable-native-access=ALL-UNNAMED");
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), ConsoleSignal.class.getName()));
    command.addAll(
        List.of("" + process, "" + (signal == Signal.INT ? CTRL_C_EVENT : CTRL_BREAK_EVENT)));
    try {
      Process sender =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      try {
        return sender.waitFor(LIMIT) && sender.exitValue() != NOT_SENT;
      } finally {
        sender.destroyForcibly();
      }
    } catch (IOException failed) {
      return false;
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** The arguments are the id of the process and the number of the event. */
  static void main(String[] arguments) throws IOException {
    Kernel32.call("FreeConsole");
    Kernel32.require("AttachConsole", Integer.parseInt(arguments[0]));
    Kernel32.require("GenerateConsoleCtrlEvent", Integer.parseInt(arguments[1]), 0);
  }
}
