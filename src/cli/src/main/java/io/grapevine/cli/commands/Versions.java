package io.grapevine.cli.commands;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.job.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Says where the versions of this command, its peer and the other machines differ. */
final class Versions {
  private static final String RESTART = "Restart it with this version: grapevine start";

  private Versions() {}

  /** The version of the peer that has listed these members. */
  static String ofPeer(List<JsonNode> members) {
    return members.stream()
        .filter(member -> member.path("self").asBoolean(false))
        .flatMap(member -> member.path("version").stringValueOpt().stream())
        .findFirst()
        .orElse(Version.CURRENT);
  }

  /** One line for each difference, with its remedy. */
  static List<String> differences(List<JsonNode> members, PeerClient peer) {
    List<String> lines = new ArrayList<>();
    ofCommand(members).ifPresent(line -> lines.add(line + " " + advice(peer)));
    String own = ofPeer(members);
    for (JsonNode member : members) {
      member
          .path("version")
          .stringValueOpt()
          .filter(version -> !version.equals(own))
          .ifPresent(version -> lines.add(between(MemberCommands.name(member), version, own)));
    }
    return lines.stream().map(Terminal::printable).toList();
  }

  /** The line for another machine whose version is not that of this one. */
  static String between(String machine, String theirs, String own) {
    return "Versions differ: %s has Grapevine %s, and this machine has %s. Install the same on both."
        .formatted(machine, theirs, own);
  }

  /** A finding as the peer's doctor gives them, which cannot know the version of the command. */
  static Optional<JsonNode> finding(List<JsonNode> members, PeerClient peer) {
    return ofCommand(members)
        .map(
            message ->
                JsonNodeFactory.instance
                    .objectNode()
                    .put("severity", "WARNING")
                    .put("subject", "version")
                    .put("message", Terminal.printable(message))
                    .put("advice", advice(peer)));
  }

  private static Optional<String> ofCommand(List<JsonNode> members) {
    return Optional.of(ofPeer(members))
        .filter(version -> !version.equals(Version.CURRENT))
        .map(
            version ->
                "This command is Grapevine %s, and the peer runs %s."
                    .formatted(Version.CURRENT, version));
  }

  private static String advice(PeerClient peer) {
    return peer.isLocal() ? RESTART : "Install the same version for both.";
  }
}
