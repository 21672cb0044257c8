package io.grapevine.cli.commands;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.job.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** The commands of the service itself, which start a peer and manage its network. */
public enum ServiceCommand implements Command {
  INVITE("", "Prints an invitation for one machine, and starts the peer if needed"),
  JOIN("", "Asks for an invitation, joins its network and starts the peer"),
  START("", "Starts the peer in the background; from a script, in the foreground"),
  STATUS("", "Shows whether the peer runs, what this machine offers, and who is connected"),
  STOP("", "Stops the peer, which then stays off until the next start"),
  MEMBERS("", "Lists the machines of the network"),
  PAUSE("[TIME]", "Stops taking work for a time such as 2h; running work moves elsewhere"),
  APPOINT("MACHINE", "Makes a machine an administrator, which can invite and remove"),
  REMOVE("MACHINE", "Removes a machine from the network"),
  LEAVE("", "Removes this machine from its network, unless it has unfinished jobs"),
  OPEN("", "Opens the web page of your peer in a browser"),
  DOCTOR("", "Finds out what is wrong with the peer, and what to do"),
  FOLDER("", "Prints the folder in which your peer keeps its data"),
  INSTALL("", "Installs the command grapevine for you, with completion for bash, zsh and fish"),
  UNINSTALL("", "Stops the peer and removes the command; asks before it deletes keys and data"),
  VERSION("", "Prints the version"),
  HELP("[COMMAND]", "Lists the commands, or the options of one");

  private final String operands;
  private final String summary;

  ServiceCommand(String operands, String summary) {
    this.operands = operands;
    this.summary = summary;
  }

  @Override
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String operands() {
    return operands;
  }

  @Override
  public String summary() {
    return summary;
  }

  @Override
  public String group() {
    return switch (this) {
      case INVITE, JOIN, MEMBERS, APPOINT, REMOVE, LEAVE -> "Your network";
      case START, STATUS, STOP, PAUSE, OPEN, DOCTOR, FOLDER -> "This machine";
      case INSTALL, UNINSTALL, VERSION, HELP -> "This program";
    };
  }

  @Override
  public List<Option> options() {
    return switch (this) {
      case INVITE -> List.of(ServiceOption.MINE);
      case DOCTOR -> List.of(ServiceOption.SELF_TEST);
      case PAUSE -> List.of(ServiceOption.END_PAUSE);
      case JOIN -> List.of(ServiceOption.YES, ServiceOption.FOREGROUND, ServiceOption.BACKGROUND);
      case START -> List.of(ServiceOption.FOREGROUND, ServiceOption.BACKGROUND);
      case UNINSTALL -> List.of(ServiceOption.DELETE);
      default -> List.of();
    };
  }

  /** Whether it acts otherwise for a person at a terminal, even if stdin or stdout is a pipe. */
  public boolean talksToUser() {
    return this == JOIN || this == INVITE || this == UNINSTALL;
  }

  /** Whether this command starts a peer, in this process or in the background. */
  public boolean startsPeer() {
    return this == START || this == JOIN;
  }

  @Override
  public int run(Arguments arguments, Terminal terminal) throws IOException {
    List<String> given = arguments.operands();
    PeerClient peer = terminal.peer(arguments.settings());
    MemberCommands members = new MemberCommands(peer, terminal.out(), terminal.json());
    boolean isBackground = arguments.has(ServiceOption.BACKGROUND);
    if (isBackground && arguments.has(ServiceOption.FOREGROUND)) {
      throw new UsageException("Choose one of --foreground and --background.");
    }
    switch (this) {
      case START -> {
        if (isBackground) {
          PeerCommands.inFolder(terminal).start(arguments.settings());
        }
      }
      case STATUS -> PeerCommands.ofUser(terminal).status(peer);
      case STOP -> PeerCommands.ofUser(terminal).stop();
      case INVITE -> invite(arguments, terminal, peer);
      case JOIN -> Joining.join(arguments, terminal);
      case MEMBERS -> members.list();
      case LEAVE -> {
        for (CommandSet set : CommandTable.sets()) {
          set.beforePeerLeaves(peer, terminal);
        }
        members.leave();
      }
      case PAUSE -> new PauseCommand(terminal, peer).run(arguments);
      case APPOINT -> members.appoint(String.join(" ", given));
      case REMOVE -> members.remove(String.join(" ", given));
      case OPEN -> Opening.open(peer, terminal);
      case DOCTOR -> {
        if (arguments.has(ServiceOption.SELF_TEST)) {
          SelfTestReport.run(Version.CURRENT, terminal);
        } else {
          members.doctor();
        }
      }
      case FOLDER -> {
        Path folder = new PeerFolders(terminal).find();
        terminal.out().println(folder);
        terminal.json().line("folder").with("path", folder.toAbsolutePath()).print();
      }
      case INSTALL ->
          Installer.install(
              jar(),
              terminal,
              CommandTable.sets().stream().flatMap(set -> set.thinClient().stream()).findFirst());
      case UNINSTALL -> Uninstalling.ofUser(terminal).run(arguments.has(ServiceOption.DELETE));
      case VERSION -> {
        terminal.out().println("Grapevine " + Version.CURRENT);
        terminal.json().line("version").with("version", Version.CURRENT).print();
      }
      case HELP -> Help.print(given, terminal);
    }
    return startsPeer() && !isBackground ? START_PEER : DONE;
  }

  /** A script may call {@code invite} until its own peer is ready, so only a person starts one. */
  private static void invite(Arguments arguments, Terminal terminal, PeerClient named)
      throws IOException {
    boolean starts = terminal.isInteractive() && named.isLocal() && !named.isRunning();
    PeerClient peer =
        starts ? PeerCommands.ofUser(terminal).ensureRunning(arguments.settings()) : named;
    new MemberCommands(peer, terminal.out(), terminal.json())
        .invite(arguments.has(ServiceOption.MINE), terminal.isInteractive());
  }

  private static Path jar() throws CommandException {
    return Installer.jar()
        .orElseThrow(() -> new CommandException("There is no jar. Build it: ./mvnw package"));
  }
}
