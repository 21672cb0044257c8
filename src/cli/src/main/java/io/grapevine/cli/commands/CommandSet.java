package io.grapevine.cli.commands;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.ThinClient;
import io.grapevine.coordination.monitoring.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The commands that a feature adds to the program. {@link java.util.ServiceLoader} finds the
 * implementations, since commands run without Spring.
 */
public interface CommandSet {
  /** The commands, in the order of the help. */
  List<Command> commands();

  /** The first thing to try once two machines are connected, as a command; may be absent. */
  default Optional<String> firstUse() {
    return Optional.empty();
  }

  /**
   * What this machine does for the others, for {@code status} and {@code join}.
   *
   * @return sentences; if it does nothing yet, they say how to change that
   */
  default List<String> describeMachine(PeerClient peer) throws IOException {
    return List.of();
  }

  /** Called before {@code uninstall} stops the peer, to end whatever would outlive it. */
  default void beforeUninstall(PeerClient peer) throws IOException {}

  /**
   * The words that a shell offers for a kind of operand or value, such as {@code RUN}.
   *
   * @return each a word, optionally followed by a tab and a description; empty for an unknown kind
   */
  default List<String> complete(String kind, Terminal terminal) throws IOException {
    return List.of();
  }

  /**
   * Called before the command {@code leave} asks the peer.
   *
   * @throws IOException with the remedy, if the user would lose something by leaving now
   */
  default void beforePeerLeaves(PeerClient peer, Terminal terminal) throws IOException {}

  /**
   * Called when this machine has joined by a line of {@code invite --mine}, before its peer starts.
   *
   * @param data the directory with the identity of the peer
   * @param mayRunHere whether the user lets the other machines run commands here
   * @param withoutSandbox whether the user has agreed to that although this system has no sandbox
   */
  default void afterJoiningOwnMachines(Path data, boolean mayRunHere, boolean withoutSandbox)
      throws IOException {}

  /**
   * Tries what the feature needs of this machine, for {@code doctor --self-test}. It uses no peer,
   * and changes no file of the user.
   */
  default List<Finding> selfTest() {
    return List.of();
  }

  /** The thin client of these commands, if they have one. */
  default Optional<ThinClient> thinClient() {
    return Optional.empty();
  }
}
