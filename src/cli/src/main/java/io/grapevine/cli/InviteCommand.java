package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.resources.AddressScope;
import io.grapevine.membership.Invitation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Prints only the invitation to stdout, so that scripts can capture it. */
@Command(name = "invite", description = "Print an invitation for another machine.")
final class InviteCommand extends PeerCommand {
  @Parameters(paramLabel = "TYPE", description = "The work types that the machine may run.")
  List<String> types = new ArrayList<>();

  @Option(
      names = "--pool",
      paramLabel = "NAME",
      description = "Admit any number of such workers, until the pool is removed.")
  @Nullable String pool;

  @Option(names = "--member", description = "Grant full rights instead of specific types.")
  boolean member;

  @Option(
      names = "--children",
      description =
          "Allow it to split jobs, which lets it send any payload to other workers of these types.")
  boolean children;

  InviteCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    if (types.isEmpty() != member) {
      List.of(
              "Specify what the new machine may do:",
              "  grapevine invite TYPE...              a worker that gets only jobs of these types",
              "  grapevine invite --pool NAME TYPE...  any number of such workers",
              "  grapevine invite --member             a machine that may read and run every job")
          .forEach(terminal::note);
      return ExitCode.USAGE;
    }
    JsonNode response =
        peer.call("/network/invitations", Members.withRights("POST", types, pool, children));
    String line = response.path("line").asString("");
    List<Multiaddr> addresses = Invitation.parse(line).addresses();
    terminal.note("On the other machine, add --join to grapevine work or serve, and paste this:");
    terminal.print(line);
    terminal.note(
        pool == null
            ? "It is valid for one machine, and expires in a day. Keep it secret."
            : "It is valid for any number of machines, until you remove the pool. Keep it secret.");
    if (!member) {
      terminal.note(describeChildren(children));
    }
    response
        .path("warning")
        .stringValueOpt()
        .ifPresent(warning -> terminal.note("Warning: " + warning));
    if (addresses.stream().allMatch(InviteCommand::isPrivate)) {
      terminal.note(
          "The invitation has only private addresses. To invite a machine over the internet, set a"
              + " public address in grapevine.network.outside-addresses. On a home network, forward"
              + " a port of your router to this machine first.");
    }
    return ExitCode.OK;
  }

  static String describeChildren(boolean areAllowed) {
    return areAllowed
        ? "The worker may split jobs into children. This means that it can make your other machines"
            + " run these types with payloads of its choice, and read their results."
        : "The worker may not split jobs into children, so it cannot send jobs to other machines."
            + " If its tasks split jobs, add --children.";
  }

  private static boolean isPrivate(Multiaddr address) {
    return address.ip().filter(ip -> !AddressScope.isPublic(ip)).isPresent();
  }
}
