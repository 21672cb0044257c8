package io.grapevine.cli.commands;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.JsonLines;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.Words;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/** The commands for the network and its members. */
public record MemberCommands(PeerClient peer, PrintStream out, JsonLines json) {
  private static final String MEMBERS = "/api/v1/network/members";

  void invite(boolean isForOwnMachine, boolean isForPerson) throws IOException {
    JsonNode invitation =
        peer.call("POST", "/api/v1/network/invitations" + (isForOwnMachine ? "?mine=true" : ""));
    json.line("invitation")
        .with("line", invitation.path("line"))
        .with("singleUse", invitation.path("singleUse"))
        .with("warning", invitation.path("warning"))
        .print();
    String line = invitation.path("line").asString();
    if (isForPerson) {
      // What is pasted at the question stays out of the shell's history.
      out.println("On the other machine, install Grapevine, run grapevine join, and paste this:");
      // No empty line follows: pasted along, it would answer the next question.
      out.println(line);
    } else {
      out.printf("On the new machine, run:%n%necho %s | grapevine join%n%n", line);
    }
    if (isForOwnMachine) {
      out.println(
          "It works once, for 15 minutes. Keep it secret: its holder can run commands on your"
              + " machines, and gets your runs.");
    } else if (invitation.path("singleUse").asBoolean()) {
      out.println("It works for one machine, for a day, while this peer runs. Keep it secret.");
    } else {
      out.println("It works for any number of machines. Keep it secret: it is the key.");
    }
    if (!invitation.path("warning").isNull()) {
      out.println("Warning: " + invitation.path("warning").asString());
    }
  }

  public void list() throws IOException {
    List<JsonNode> members = members(peer);
    members.forEach(this::print);
    Versions.differences(members, peer).forEach(out::println);
  }

  public static List<JsonNode> members(PeerClient peer) throws IOException {
    return peer.call("GET", MEMBERS).path("items").valueStream().toList();
  }

  private void print(JsonNode member) {
    JsonLines.Line line = json.line("member");
    for (String name :
        List.of(
            "peerId",
            "name",
            "self",
            "connected",
            "lastSeen",
            "pausedUntil",
            "administrator",
            "mine",
            "invitedBy",
            "version")) {
      line.with(name, member.path(name));
    }
    line.print();
    String role = member.path("administrator").asBoolean() ? "administrator" : "";
    if (member.path("mine").asBoolean()) {
      role = role.isEmpty() ? "yours" : "yours, " + role;
    }
    out.printf("%-24s %-29s %-20s %s%n", name(member), state(member), role, id(member));
  }

  public static String id(JsonNode member) {
    return member.path("peerId").asString();
  }

  public static String name(JsonNode member) {
    return member.path("name").asString("(new machine)");
  }

  static String state(JsonNode member) {
    Optional<String> pause = PauseCommand.endOf(member).map(PauseCommand::state);
    if (member.path("self").asBoolean()) {
      return "this machine" + pause.map(", "::concat).orElse("");
    }
    if (member.path("connected").asBoolean()) {
      return pause.orElse("connected");
    }
    JsonNode seen = member.path("lastSeen");
    return seen.isString()
        ? String.format(
            Locale.ROOT, "last seen %tF %<tR", Instant.parse(seen.asString()).toEpochMilli())
        : "not connected";
  }

  void appoint(String wanted) throws IOException {
    String id = peerId(wanted, peer);
    peer.call("PUT", "/api/v1/network/administrators/" + id);
    json.line("appointed").with("peerId", id).print();
    out.printf("%s is an administrator: it can invite and remove machines.%n", label(wanted, id));
  }

  void leave() throws IOException {
    peer.call("POST", "/api/v1/network/leave");
    json.line("left").print();
    out.println("This machine has left its network. Now run: grapevine stop");
  }

  public void remove(String wanted) throws IOException {
    String id = peerId(wanted, peer);
    peer.call("DELETE", MEMBERS + "/" + id);
    json.line("removed").with("peerId", id).print();
    out.printf(
        "%s is removed. The others disconnect it, end its commands, and neither lend to it nor"
            + " trust it any more. Machines that are off do so when they are back.%n",
        label(wanted, id));
    List<JsonNode> invited =
        members(peer).stream()
            .filter(one -> one.path("invitedBy").asString("").equals(id))
            .toList();
    if (!invited.isEmpty()) {
      out.println("It invited these machines, which stay. Remove those that you do not know:");
      invited.forEach(this::print);
    }
  }

  private static String label(String wanted, String id) {
    return wanted.equals(id) ? id : "%s (%s)".formatted(wanted, id);
  }

  /**
   * The id of the member with this id or name. Machines choose their names, so a text that has the
   * form of an id is never read as a name.
   */
  public static String peerId(String wanted, PeerClient peer) throws IOException {
    Map<String, String> names = new LinkedHashMap<>();
    members(peer).forEach(member -> names.put(id(member), name(member)));
    return peerId(wanted, names);
  }

  /** The same among the members whose names are given by their ids. */
  public static String peerId(String wanted, Map<String, String> names) throws CommandException {
    boolean isId = PeerId.ofText(wanted).isPresent();
    List<String> found =
        names.keySet().stream().filter(id -> wanted.equals(isId ? id : names.get(id))).toList();
    if (found.isEmpty()) {
      throw new CommandException(
          (wanted.isEmpty()
                  ? "Name a member. "
                  : "There is no member '%s'. ".formatted(wanted)
                      + Words.didYouMean(wanted, names.values()))
              + "The members are listed by: grapevine members");
    }
    if (found.size() > 1) {
      throw new CommandException(
          "Several members have the name %s. Give the peer id instead, one of: %s"
              .formatted(wanted, String.join(", ", found)));
    }
    return found.getFirst();
  }

  /** The names of machines, with commas between them; the id of one whose name is unknown. */
  public static String names(List<String> ids, PeerClient peer) throws IOException {
    Map<String, String> known = new HashMap<>();
    for (JsonNode member : members(peer)) {
      known.put(id(member), Terminal.printable(member.path("name").asString(id(member))));
    }
    return String.join(", ", ids.stream().map(id -> known.getOrDefault(id, id)).toList());
  }

  /** Whether an id or a name is that of a removed machine, and of no member. */
  public static boolean isRemoved(String wanted, PeerClient peer) throws IOException {
    JsonNode all = peer.call("GET", MEMBERS);
    Predicate<JsonNode> isWanted = one -> wanted.equals(id(one)) || wanted.equals(name(one));
    return all.path("removed").valueStream().anyMatch(isWanted)
        && all.path("items").valueStream().noneMatch(isWanted);
  }

  void doctor() throws IOException {
    JsonNode findings;
    try {
      findings = peer.call("GET", "/api/v1/doctor").path("findings");
    } catch (PeerException off) {
      throw Joining.failure(peer.data())
          .filter(_ -> off.status() == PeerException.NO_ANSWER)
          .map(why -> new PeerException(off.status(), why))
          .orElse(off);
    }
    List<JsonNode> all = new ArrayList<>(findings.valueStream().toList());
    Versions.finding(members(peer), peer).ifPresent(all::addFirst);
    int wrong = 0;
    for (JsonNode finding : all) {
      String severity = finding.path("severity").asString();
      json.line("finding")
          .with("severity", severity)
          .with("subject", finding.path("subject"))
          .with("message", finding.path("message"))
          .with("advice", finding.path("advice"))
          .print();
      out.printf(
          "%-8s %s: %s%n",
          severity, finding.path("subject").asString(), finding.path("message").asString());
      if (!finding.path("advice").isNull()) {
        out.printf("         → %s%n", finding.path("advice").asString());
      }
      wrong += severity.matches("ERROR|WARNING") ? 1 : 0;
    }
    if (wrong > 0) {
      throw new CommandException(
          "Found %s, marked ERROR or WARNING above.".formatted(Words.count(wrong, "problem")));
    }
  }
}
