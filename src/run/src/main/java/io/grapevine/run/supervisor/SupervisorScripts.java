package io.grapevine.run.supervisor;

import java.util.ArrayList;
import java.util.List;

/**
 * The shell scripts between a {@link LinuxSupervisor} and its command, in the order in which they
 * run.
 */
final class SupervisorScripts {
  /**
   * The supervisor. Its first argument is "input", "terminal" or empty, and the others are the
   * wrapper. A shell can name ten file descriptors, and this one starts with all of them:
   *
   * <ul>
   *   <li>0 is the FIFO with the input, which 9 keeps open while no peer does.
   *   <li>1 and 2 are the files of the outputs. The command writes to the pipes 6 and 8 instead,
   *       because {@code >/dev/stdout} would truncate a file. 5 and 7 are their other ends. With a
   *       terminal, 5 is its master and 6 its slave.
   *   <li>3 gets the exit status of the command and of both copies, which fail on a full disk.
   *       Reading a master always ends with an error, so another cat does the writing then.
   *   <li>4 brings a first line that starts the command, and a second one that ends its input.
   * </ul>
   *
   * <p>The shell's own word for a signal, such as "Terminated", is no output of the command.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT QUIT TERM
      cd / && read -r _ <&4 || exit
      cat <&7 >&2 5<&- 6>&- 7<&- 8>&- 9>&- & err=$!
      exec 7<&-
      if [ "$1" = terminal ]; then
        cat <&9 >&5 2>/dev/null 6>&- 8>&- & keys=$!
        cat <&5 2>/dev/null 6>&- 8>&- | cat 6>&- 8>&- & out=$!
      else
        cat <&5 6>&- 8>&- 9>&- & out=$!
      fi
      exec 5<&- 7>&2 >/dev/null 2>&1
      run() {
        shift
        (trap - HUP INT QUIT TERM; exec "$@") 2>&7 4>&3 7>&-
        echo "exit $?" >&3
      }
      if [ "$1" = input ]; then read -r _ <&4 & fi
      exec 4<&- 9>&-
      case $1 in
        input) cat | run "$@" ;;
        terminal) run "$@" </dev/null; kill -KILL $keys; wait $keys ;;
        *) run "$@" ;;
      esac
      exec 6>&- 8>&-
      wait $out; echo "copy $?" >&3
      wait $err; echo "copy $?" >&3
      """;

  /** Runs inside the sandbox, and opens the session whose controlling terminal is the slave. */
  private static final String TERMINAL_SCRIPT = "exec setsid -c \"$@\" <&6";

  /**
   * Runs inside the sandbox, and becomes the command. Only here do the requester's directory and
   * variables take effect, so neither a symlink nor {@code LD_PRELOAD} can mislead the wrapper. And
   * only here do the pipes become the outputs: the init of bubblewrap keeps its own open while any
   * process lives, and would make each daemon look like a writer.
   *
   * <p>Its arguments are the directory, the descriptor for errors, and the loader of the command.
   */
  private static final String INNER_SCRIPT =
      """
      echo "group $$" >&3
      exec >&6 2>&"$2" 3>&- 4>&- 6>&- 8>&-
      cd "$1" || exit
      eval "$3"
      exec "$@"
      """;

  private SupervisorScripts() {}

  /** The command line of the supervisor. */
  static List<String> arguments(Supervisor.Launch launch) {
    List<String> arguments = new ArrayList<>(List.of("sh", "-c", SCRIPT, "grapevine"));
    if (launch.terminal().isEmpty()) {
      arguments.add(launch.hasInput() ? "input" : "");
      arguments.addAll(launch.wrapper());
    } else {
      arguments.add("terminal");
      // In the leader of a session, setsid would fork and lose the exit status.
      if (!launch.wrapper().equals(Supervisor.Launch.NEW_SESSION)) {
        arguments.addAll(launch.wrapper());
      }
      arguments.addAll(List.of("/bin/sh", "-c", TERMINAL_SCRIPT, "grapevine"));
    }
    arguments.addAll(List.of("/bin/sh", "-c", INNER_SCRIPT, "grapevine", launch.directory()));
    arguments.add(launch.mergesErrors() ? "6" : "8");
    arguments.add(launch.command().loader());
    return arguments;
  }
}
