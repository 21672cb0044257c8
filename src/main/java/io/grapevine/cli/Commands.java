package io.grapevine.cli;

import io.grapevine.coordination.PrivateFiles;
import io.grapevine.coordination.UnsafeFileException;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.identity.KeyFileException;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MembershipException;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.network.membership.Newcomer;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** The commands; most of them ask the peer on this machine. */
final class Commands {
  private static final String MEMBERS = "/api/v1/network/members";

  private Commands() {}

  static void invite(Settings settings, PrintStream out) throws CommandException {
    JsonNode invitation = new PeerClient(settings).call("POST", "/api/v1/network/invitations");
    out.println("On the new machine, run:");
    out.println();
    out.println(invitation.path("command").asString());
    out.println();
    out.println(
        invitation.path("singleUse").asBoolean()
            ? "The line works for one machine, for a day, while this peer runs. Keep it secret."
            : "The line works for any number of machines. Keep it secret: it is the key.");
    if (!invitation.path("warning").isNull()) {
      out.println("Warning: " + invitation.path("warning").asString());
    }
  }

  /**
   * Redeems the invitation; the peer starts afterwards.
   *
   * @param in has the invitation in its first line. It is no argument, because all users of the
   *     machine can read the arguments of a process.
   */
  static void join(List<String> arguments, Settings settings, InputStream in, PrintStream out)
      throws CommandException {
    if (!arguments.isEmpty()) {
      throw new CommandException(
          "An invitation is secret, and other users of this machine can see arguments. Run this"
              + " instead: echo LINE | java -jar grapevine.jar join");
    }
    if (PeerClient.isRunning(settings)) {
      throw new CommandException("A peer runs in this directory. Stop it first, and join again.");
    }
    if (Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent()) {
      out.println("Paste the line that invite printed:");
    }
    try {
      String line =
          new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine();
      Invitation invitation = Invitation.parse(line == null ? "" : line);
      Path keyFile = Path.of(settings.find("grapevine.identity.key-file").orElse("data/peer.key"));
      PrivateFiles.createDirectoryOf(keyFile);
      Newcomer.join(invitation, KeyFile.loadOrCreate(keyFile), MembershipFile.beside(keyFile));
      out.println("This machine has joined. From now on, start this peer without join.");
    } catch (MalformedException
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

  static void members(Settings settings, PrintStream out) throws CommandException {
    members(new PeerClient(settings)).forEach(member -> print(member, out));
  }

  private static List<JsonNode> members(PeerClient peer) throws CommandException {
    return peer.call("GET", MEMBERS).path("items").valueStream().toList();
  }

  private static void print(JsonNode member, PrintStream out) {
    String role = member.path("administrator").asBoolean() ? "administrator" : "";
    out.printf("%-24s %-14s %-14s %s%n", name(member), state(member), role, id(member));
  }

  private static String id(JsonNode member) {
    return member.path("peerId").asString();
  }

  private static String name(JsonNode member) {
    return member.path("name").asString("?");
  }

  private static String state(JsonNode member) {
    if (member.path("self").asBoolean()) {
      return "this machine";
    }
    return member.path("connected").asBoolean() ? "connected" : "not connected";
  }

  static void appoint(String wanted, Settings settings, PrintStream out) throws CommandException {
    PeerClient peer = new PeerClient(settings);
    String id = peerId(wanted, peer);
    peer.call("PUT", "/api/v1/network/administrators/" + id);
    out.printf("%s is an administrator: it can invite and remove machines.%n", label(wanted, id));
  }

  static void remove(String wanted, Settings settings, PrintStream out) throws CommandException {
    PeerClient peer = new PeerClient(settings);
    String id = peerId(wanted, peer);
    peer.call("DELETE", MEMBERS + "/" + id);
    out.printf(
        "%s is removed. The others close their connections with it, and machines that are off do so"
            + " when they are back.%n",
        label(wanted, id));
    List<JsonNode> invited =
        members(peer).stream()
            .filter(one -> one.path("invitedBy").asString("").equals(id))
            .toList();
    if (!invited.isEmpty()) {
      out.println("It invited these machines, which stay. Remove those that you do not know:");
      invited.forEach(member -> print(member, out));
    }
  }

  private static String label(String wanted, String id) {
    return wanted.equals(id) ? id : "%s (%s)".formatted(wanted, id);
  }

  /**
   * The id of the member with this id or name. Machines choose their names, so a text that has the
   * form of an id is never read as a name.
   */
  private static String peerId(String wanted, PeerClient peer) throws CommandException {
    boolean isId = isPeerId(wanted);
    List<String> found =
        members(peer).stream()
            .filter(member -> wanted.equals(isId ? id(member) : name(member)))
            .map(Commands::id)
            .toList();
    if (found.isEmpty()) {
      throw new CommandException(
          (wanted.isEmpty() ? "Name a member." : "There is no member '%s'.".formatted(wanted))
              + " The members are listed by: java -jar grapevine.jar members");
    }
    if (found.size() > 1) {
      throw new CommandException(
          "Several members have the name %s. Give the peer id instead, one of: %s"
              .formatted(wanted, String.join(", ", found)));
    }
    return found.getFirst();
  }

  private static boolean isPeerId(String text) {
    try {
      PeerId _ = PeerId.parse(text);
      return true;
    } catch (MalformedException name) {
      return false;
    }
  }

  static void doctor(Settings settings, PrintStream out) throws CommandException {
    JsonNode findings = new PeerClient(settings).call("GET", "/api/v1/doctor").path("findings");
    int wrong = 0;
    for (JsonNode finding : findings) {
      String severity = finding.path("severity").asString();
      out.printf(
          "%-8s %s: %s%n",
          severity, finding.path("subject").asString(), finding.path("message").asString());
      if (!finding.path("advice").isNull()) {
        out.printf("         → %s%n", finding.path("advice").asString());
      }
      wrong += severity.equals("OK") ? 0 : 1;
    }
    if (wrong > 0) {
      throw new CommandException(
          wrong == 1 ? "One finding needs you." : wrong + " findings need you.");
    }
  }
}
