package io.grapevine.run.cli;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.MemberCommands;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Says in {@code status} and {@code join} whose commands run here, or how to allow some. */
final class LendingSummary {
  private LendingSummary() {}

  /**
   * @param lending the peer's answer about its terms of lending
   * @param members the machines of the network, with this one
   */
  static String of(JsonNode lending, List<JsonNode> members) {
    List<String> to = Json.strings(lending.path("to"));
    List<JsonNode> borrowers =
        members.stream().filter(member -> to.contains(MemberCommands.id(member))).toList();
    String level = lending.path("sandbox").path("level").stringValueOpt().orElse("");
    if (borrowers.isEmpty()) {
      return invitationToLend(level, members);
    }
    String who =
        borrowers.stream().allMatch(LendingSummary::isOwn)
            ? "your machines"
            : Words.some(borrowers.stream().map(MemberCommands::name).toList());
    return switch (level) {
      case "" ->
          lending.hasNonNull("containers")
              ? "Commands of %s run here, in containers only.".formatted(who)
              : "Commands of %s cannot run here now. To see why: grapevine lend".formatted(who);
      case "none" -> "Commands of %s run here, without a sandbox.".formatted(who);
      default -> "Commands of %s run here, %s.".formatted(who, level);
    };
  }

  static boolean isOwn(JsonNode member) {
    return member.path("mine").asBoolean(false) || member.path("self").asBoolean(false);
  }

  private static String invitationToLend(String level, List<JsonNode> members) {
    List<String> others =
        members.stream()
            .filter(member -> !member.path("self").asBoolean(false))
            .map(MemberCommands::name)
            .toList();
    // A machine chooses its name, and the user may paste this line into a shell.
    boolean isObvious = others.size() == 1 && others.getFirst().matches("\\w[\\w.-]*");
    String lend = "grapevine lend --to " + (isObvious ? others.getFirst() : "NAME");
    return level.isEmpty() || level.equals("none")
        ? "No commands run here, since this machine has no sandbox. To allow them with all your"
            + " rights: %s --no-sandbox".formatted(lend)
        : "No commands run here. To allow them: " + lend;
  }
}
