package io.grapevine.cli.commands;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Settings;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.Words;
import io.grapevine.coordination.machine.LocalHostName;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.coordination.machine.UnsafeFileException;
import io.grapevine.doctor.FailedJoin;
import io.grapevine.job.Version;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.identity.KeyFileException;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MembershipException;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.network.membership.Newcomer;
import io.grapevine.os.OperatingSystem;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The command {@code join}. It stands apart, since it loads the network stack. */
final class Joining {
  private static final boolean HAS_SANDBOX = OperatingSystem.LINUX.isCurrent();

  private Joining() {}

  /**
   * Redeems the invitation, and starts the peer if that is to run in the background. The invitation
   * is the first line of the input. It is no argument, because all users of the machine can read
   * the arguments of a process.
   */
  static void join(Arguments arguments, Terminal terminal) throws IOException {
    if (!arguments.operands().isEmpty()) {
      throw new CommandException(
          "An invitation is secret, and other users of this machine can see arguments. Run"
              + " grapevine join and paste it, or in a script: echo LINE | grapevine join");
    }
    PeerCommands commands = PeerCommands.inFolder(terminal);
    boolean isBackground = arguments.has(ServiceOption.BACKGROUND);
    Settings settings =
        isBackground || arguments.has(ServiceOption.FOREGROUND)
            ? commands.service().settingsWith(arguments.settings())
            : new Settings(arguments.settings(), terminal.environment());
    Invitation invitation = read(terminal);
    boolean isMember =
        Newcomer.isForSameNetwork(invitation, MembershipFile.beside(keyFile(settings)));
    boolean mustStop = hasPeerToReplace(settings, commands, isMember);
    boolean wasService = mustStop && commands.service().manager().isPresent();
    boolean mayRunHere =
        invitation.isForOwnMachine() && (arguments.has(ServiceOption.YES) || ask(terminal));
    if (!invitation.version().equals(Version.CURRENT)) {
      terminal.say(Versions.between("the inviting machine", invitation.version(), Version.CURRENT));
    }
    if (mustStop) {
      requireOtherInviter(invitation, commands.service().peer());
    }
    // Only the question says that there is no sandbox, so -y does not agree to that.
    boolean withoutSandbox = mayRunHere && !HAS_SANDBOX && !arguments.has(ServiceOption.YES);
    try (var _ = mustStop ? commands.service().lockStart() : null) {
      if (mustStop) {
        commands.service().stop();
      }
      store(invitation, mayRunHere, withoutSandbox, settings);
    } catch (CommandException failed) {
      if (wasService) {
        var _ = commands.ensureRunning(List.of());
      }
      throw isMember
          ? new CommandException(failed.getMessage() + " Its membership and lending are unchanged.")
          : failed;
    }
    terminal.json().line("joined").with("inviter", invitation.inviter()).print();
    if (isBackground) {
      commands.startAfterJoin(arguments.settings(), invitation.inviter().toString());
    } else {
      terminal
          .out()
          .println("This machine has joined. Next time, start its peer with: grapevine start");
      if (!mayRunHere && !isMember) {
        terminal
            .out()
            .println("To let another machine run commands here: grapevine lend --to NAME");
      }
    }
  }

  /**
   * Whether a peer runs here that has no network to lose, because it is alone or stays in its
   * network.
   *
   * @throws CommandException if one runs that has
   */
  private static boolean hasPeerToReplace(
      Settings settings, PeerCommands commands, boolean staysMember) throws IOException {
    PeerClient named = new PeerClient(settings);
    PeerClient usual = commands.service().peer();
    if (!named.data().equals(usual.data())) {
      if (named.isRunning()) {
        throw new CommandException("A peer runs with these keys. Stop it, and join again.");
      }
      return false;
    }
    if (!commands.isRunning()) {
      return false;
    }
    MachineReport machine = MachineReport.of(usual);
    if (!staysMember && !machine.isAlone()) {
      throw new CommandException(
          ("This machine is in a network with %s already. The invitation is for another one. To"
                  + " change, first run: grapevine leave. If that cannot work any more: grapevine"
                  + " stop")
              .formatted(Words.some(machine.others().stream().map(MemberCommands::name).toList())));
    }
    return true;
  }

  /** Stopping the inviter would only make its invitation useless. */
  private static void requireOtherInviter(Invitation invitation, PeerClient peer)
      throws IOException {
    String self = peer.call("GET", "/api/v1/network").path("peerId").asString();
    if (self.equals(invitation.inviter().toString())) {
      throw new CommandException("This machine made the invitation. Run join on the other one.");
    }
  }

  private static Invitation read(Terminal terminal) throws IOException {
    if (terminal.isInteractive() && terminal.in().available() == 0) {
      terminal.errors().print("Paste the invitation: ");
      terminal.errors().flush();
    }
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(terminal.in(), StandardCharsets.UTF_8));
    String line = lines.readLine();
    // The line break before it is easily copied, too.
    for (int skipped = 0; line != null && line.isBlank() && skipped < 2; skipped++) {
      line = lines.readLine();
    }
    try {
      return Invitation.parse(line == null ? "" : line);
    } catch (MalformedException wrong) {
      throw new CommandException(
          wrong.getMessage() + " To get one, run on the other machine: grapevine invite --mine");
    }
  }

  private static Path keyFile(Settings settings) {
    return Path.of(settings.find("grapevine.identity.key-file").orElse("data/peer.key"));
  }

  private static void store(
      Invitation invitation, boolean mayRunHere, boolean withoutSandbox, Settings settings)
      throws CommandException {
    try {
      Path keyFile = keyFile(settings);
      PrivateFiles.createDirectoryOf(keyFile);
      redeem(invitation, keyFile);
      if (invitation.isForOwnMachine()) {
        for (CommandSet set : CommandTable.sets()) {
          set.afterJoiningOwnMachines(
              keyFile.toAbsolutePath().resolveSibling(""), mayRunHere, withoutSandbox);
        }
      }
      Optional<String> name = settings.find("grapevine.name");
      if (name.isPresent()) {
        Files.writeString(LocalHostName.givenBeside(keyFile), name.get());
      }
    } catch (CommandException
        | MalformedException
        | MembershipException
        | KeyFileException
        | UnsafeFileException wrong) {
      throw new CommandException(String.valueOf(wrong.getMessage()));
    } catch (IOException unwritable) {
      throw new CommandException(
          "The network cannot be stored: %s. Correct that, and join again with the same line."
              .formatted(unwritable));
    }
  }

  /** Asks before the invitation is used, so that a user who did not expect this can still stop. */
  private static boolean ask(Terminal terminal) throws CommandException {
    terminal.say(
        "This invitation comes from invite --mine: your runs and files will go to the inviter's"
            + " machines without further questions. If these are not yours, press Ctrl+C.");
    String question =
        HAS_SANDBOX
            ? "May your machines run commands here?"
            : "This system has no sandbox: as with SSH, commands can do all that you can, and read"
                + " this peer's keys. May your machines run commands here?";
    return terminal
        .ask(question, HAS_SANDBOX)
        .orElseThrow(
            () ->
                new CommandException(
                    "This line lets those machines run commands here, and there is no terminal to"
                        + " ask you. To agree, use the same line with: grapevine join -y"));
  }

  private static void redeem(Invitation invitation, Path keyFile)
      throws IOException, MembershipException {
    FailedJoin latest = new FailedJoin(keyFile.toAbsolutePath().resolveSibling(""));
    try {
      Newcomer.join(invitation, KeyFile.loadOrCreate(keyFile), MembershipFile.beside(keyFile));
      latest.forget();
    } catch (MembershipException | DialException failed) {
      latest.record(
          String.valueOf(failed.getMessage()),
          failed instanceof DialException ? invitation.addresses() : List.of());
      throw new MembershipException(failure(latest.data()).orElseThrow());
    }
  }

  /** Why the latest join failed, and what to do; empty if it did not. */
  static Optional<String> failure(Path data) {
    return new FailedJoin(data).examine().map(why -> why.message() + " " + why.advice());
  }
}
