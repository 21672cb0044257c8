package io.grapevine.cli.commands;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Installer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** The commands of the service itself, which start a peer and manage its network. */
public enum ServiceCommand implements Command {
  START("", "Starts a peer"),
  INVITE("", "Prints the line that lets one new machine join"),
  JOIN("", "Reads that line from standard input, joins its network and starts a peer"),
  MEMBERS("", "Lists the machines of the network"),
  PAUSE("[TIME]", "Takes no work for a time such as 2h; what runs here moves to other machines"),
  APPOINT("MACHINE", "Makes a machine an administrator, which can invite and remove"),
  REMOVE("MACHINE", "Removes a machine from the network"),
  LEAVE("", "Hands the jobs of this machine over, and removes it from the network"),
  OPEN("", "Opens the page of your peer, by a link that logs in once"),
  DOCTOR("", "Finds out what is wrong with the peer, and what to do"),
  FOLDER("", "Prints the folder of your peer, which has its data/"),
  INSTALL("", "Installs the command grapevine for you, with completion for bash, zsh and fish"),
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
  public List<Option> options() {
    return switch (this) {
      case INVITE -> List.of(ServiceOption.MINE);
      case JOIN -> List.of(ServiceOption.YES);
      case DOCTOR -> List.of(ServiceOption.SELF_TEST);
      case PAUSE -> List.of(ServiceOption.END_PAUSE);
      default -> List.of();
    };
  }

  /** Whether a peer starts after this command. */
  public boolean startsPeer() {
    return this == START || this == JOIN;
  }

  @Override
  public int run(Arguments arguments, Terminal terminal) throws IOException {
    List<String> given = arguments.operands();
    PeerClient peer = terminal.peer(arguments.settings());
    MemberCommands members = new MemberCommands(peer, terminal.out(), terminal.json());
    switch (this) {
      case START -> {}
      case INVITE -> members.invite(arguments.has(ServiceOption.MINE));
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
          SelfTestReport.run(version(), terminal);
        } else {
          members.doctor();
        }
      }
      case FOLDER -> {
        Path folder = new PeerFolders(terminal).find();
        terminal.out().println(folder);
        terminal.json().line("folder").with("path", folder.toAbsolutePath()).print();
      }
      case INSTALL -> Installer.install(jar(), terminal);
      case VERSION -> {
        terminal.out().println("Grapevine " + version());
        terminal.json().line("version").with("version", version()).print();
      }
      case HELP -> Help.print(given, terminal);
    }
    return startsPeer() ? START_PEER : DONE;
  }

  private static Path jar() throws CommandException {
    return Installer.jar()
        .orElseThrow(() -> new CommandException("There is no jar. Build it: ./mvnw package"));
  }

  private static String version() {
    return Objects.requireNonNullElse(
        ServiceCommand.class.getPackage().getImplementationVersion(), "development");
  }
}
