package io.grapevine.cli.commands;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.service.PeerService;
import io.grapevine.cli.service.Polling;
import io.grapevine.job.Version;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The commands {@code start}, {@code status} and {@code stop}, for a peer in the background. */
record PeerCommands(Terminal terminal, PeerService service) {
  /** The time for a new member to reach its inviter, and to hear its name. */
  private static final Duration MEETING_LIMIT = Duration.ofSeconds(20);

  /** For the current folder. The launcher changes to that of the user's peer before a start. */
  static PeerCommands inFolder(Terminal terminal) {
    return new PeerCommands(terminal, new PeerService(terminal, terminal.folder()));
  }

  /** For the user's peer, wherever the command is given. */
  static PeerCommands ofUser(Terminal terminal) {
    return new PeerCommands(terminal, new PeerService(terminal, new PeerFolders(terminal).find()));
  }

  /** Starts the peer, or restarts one whose settings or version would change. */
  void start(List<String> settings) throws IOException {
    try (var _ = service.lockStart()) {
      startAlone(settings);
    }
  }

  private void startAlone(List<String> settings) throws IOException {
    PeerClient peer = service.peer();
    if (!isRunning()) {
      print(service.start(settings));
    } else if (!service.wouldChange(settings)
        && Versions.ofPeer(MemberCommands.members(peer)).equals(Version.CURRENT)) {
      print("Grapevine is already running (undo: grapevine stop).");
    } else if (service.manager().isPresent()) {
      noteStop();
      print(service.start(settings));
    } else {
      throw new CommandException(
          "The peer runs in the foreground elsewhere, with another version or other settings. Stop"
              + " it first: grapevine stop");
    }
    MachineReport machine = MachineReport.of(peer);
    print(
        "This machine is %s: %s. To see its page: grapevine open"
            .formatted(machine.name(), machine.hardware()));
    // The other machines are still being dialled, so it is too early to name those that are off.
    print(machine.isAlone() ? machine.network() : nextStep());
    printJson(peer, machine);
  }

  /** Waits for a peer that is starting or stopping just now. */
  boolean isRunning() throws IOException {
    return service.processId().isPresent() ? service.awaitAnswer() : service.peer().isRunning();
  }

  /** Starts the peer unless it runs, and returns its client. */
  PeerClient ensureRunning(List<String> settings) throws IOException {
    try (var _ = service.lockStart()) {
      if (!isRunning()) {
        print(service.start(settings));
      }
    }
    return service.peer();
  }

  /** Starts the peer of a machine that has just joined, and reports what the machine brings. */
  void startAfterJoin(List<String> settings, String inviter) throws IOException {
    try (var _ = service.lockStart()) {
      print(service.start(settings));
    }
    PeerClient peer = service.peer();
    boolean hasMet = Polling.until(() -> nameOf(inviter, peer).isPresent(), MEETING_LIMIT);
    MachineReport machine = MachineReport.of(peer);
    String network = nameOf(inviter, peer).orElse("the network");
    print("Joined %s as %s: %s".formatted(network, machine.name(), machine.offer(peer)));
    print(
        hasMet ? nextStep() : "The other machine is not connected yet. See why: grapevine doctor");
    printJson(peer, machine);
  }

  /** The name of a member, once it is connected and has announced itself. */
  private static Optional<String> nameOf(String id, PeerClient peer) throws IOException {
    return MemberCommands.members(peer).stream()
        .filter(one -> MemberCommands.id(one).equals(id) && one.path("connected").asBoolean(false))
        .flatMap(one -> one.path("name").stringValueOpt().stream())
        .findFirst();
  }

  private static String nextStep() {
    return CommandTable.firstUse()
        .map(use -> "Next, on any of the machines: " + use)
        .orElse("To see the other machines: grapevine members");
  }

  /**
   * Describes a peer.
   *
   * @throws PeerException if it does not run, so that scripts can test the exit code
   */
  void status(PeerClient peer) throws IOException {
    if (peer.isLocal() && !peer.isRunning()) {
      printJson(peer, null);
      if (service.processId().isPresent()) {
        throw off("Your peer is starting or stopping. To watch it: grapevine logs --peer -f");
      } else if (service.manager().isPresent()) {
        throw off(
            "Your peer is not running, although it was not stopped. Start it: grapevine start."
                + " To see how it ended: grapevine logs --peer");
      }
      peer.requireRunning();
    }
    MachineReport machine = MachineReport.of(peer);
    print(
        "%s runs Grapevine %s%s, at %s"
            .formatted(
                machine.name(),
                Versions.ofPeer(machine.members()),
                peer.isLocal() ? how(service.manager()) : "",
                peer.service()));
    print(machine.offer(peer));
    print(machine.network());
    machine.pauseEnd().map(PauseCommand::describe).ifPresent(this::print);
    if (peer.isLocal() && service.manager().isPresent()) {
      print("Log: grapevine logs --peer. Settings: " + service.settingsFile());
    }
    Versions.differences(machine.members(), peer).forEach(this::print);
    printJson(peer, machine);
  }

  private static PeerException off(String message) {
    return new PeerException(PeerException.NO_ANSWER, message);
  }

  private static String how(Optional<String> manager) {
    return switch (manager.orElse("")) {
      case "" -> " in the foreground";
      case "task" -> " in the background, from each sign-in";
      case "process" -> " in the background, until the machine restarts";
      default -> " as a service of " + manager.get();
    };
  }

  private void printJson(PeerClient peer, @Nullable MachineReport machine) throws IOException {
    if (!terminal.json().isOn()) {
      return;
    }
    terminal
        .json()
        .line("status")
        .with("running", machine != null)
        .with("name", machine == null ? null : machine.name())
        .with("version", machine == null ? null : Versions.ofPeer(machine.members()))
        .with("url", machine == null ? null : peer.service())
        .with("connected", machine == null ? null : machine.connected())
        .with("service", peer.isLocal() ? service.manager().orElse(null) : null)
        .with("pid", peer.isLocal() ? service.processId().orElse(null) : null)
        .print();
  }

  void stop() throws IOException {
    noteStop();
    boolean wasOn = service.stop();
    print(
        wasOn
            ? "Grapevine has stopped, and stays off after a restart (undo: grapevine start)."
            : "Grapevine is not running. To start it: grapevine start");
    terminal.json().line("stopped").with("wasRunning", wasOn).print();
  }

  /** Explains why a stop may take a while, and what it does not end. */
  private void noteStop() throws IOException {
    if (service.processId().isPresent()) {
      terminal.say("stopping the peer, which waits a moment for its jobs. Running commands go on.");
    }
  }

  private void print(String line) {
    terminal.out().println(Terminal.printable(line));
  }
}
