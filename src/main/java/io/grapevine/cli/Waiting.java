package io.grapevine.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Why a run has no machine, machine by machine.
 *
 * @param text such as "gpu-box is busy, attic is off, nas has no GPU"
 * @param remedy what to do, if no machine will ever take the run as things are; else empty
 * @param exitCode for a run that ends because of it
 */
record Waiting(String text, String remedy, int exitCode) {
  private static final String NO_PROGRAM = "has no program ";
  private static final String NO_WORKER = "is no worker";
  private static final String NOT_LENT = "does not lend to you";
  private static final String NOT_TRUSTED = "is not trusted";
  private static final String TRUST = "To trust it with your files, run here: grapevine trust ";

  /** Asks the peer about its machines. */
  static Waiting of(JsonNode job, List<String> wanted, PeerClient peer) throws IOException {
    JsonNode workers = peer.call("GET", "/api/v1/workers?limit=1000").path("items");
    JsonNode lenders = peer.call("GET", LendCommand.LENDERS);
    boolean isOpen = lenders.path("open").asBoolean() || !wanted.isEmpty();
    List<String> trusted = Json.strings(lenders.path("trusted"));
    return of(
        job, wanted, id -> isOpen || trusted.contains(id), MemberCommands.members(peer), workers);
  }

  /**
   * @param job a job or a batch
   * @param wanted the names or ids of the only machines that count; empty for all
   */
  static Waiting of(
      JsonNode job,
      List<String> wanted,
      Predicate<String> isTrusted,
      List<JsonNode> members,
      JsonNode workers) {
    List<String> parts = new ArrayList<>();
    List<String> obstacles = new ArrayList<>();
    boolean hasHope = false;
    String self = "NAME";
    String untrustedLender = "";
    for (JsonNode member : members) {
      String id = MemberCommands.id(member);
      String name = member.path("name").asString("…" + id.substring(Math.max(0, id.length() - 6)));
      boolean isSelf = member.path("self").asBoolean();
      self = id.equals(job.path("requester").asString("")) ? name : self;
      if (!wanted.isEmpty() && !wanted.contains(name) && !wanted.contains(id)) {
        continue;
      }
      JsonNode refusal = last(job.path("refusals"), "worker", id);
      String obstacle = obstacle(refusal, last(workers, "peerId", id));
      if (!isSelf && !isTrusted.test(id)) {
        parts.add(name + " " + NOT_TRUSTED);
        obstacles.add(NOT_TRUSTED);
        boolean lends = Json.strings(last(workers, "peerId", id).path("workTypes")).contains("run");
        untrustedLender = lends ? name : untrustedLender;
      } else if (!isSelf && !member.path("connected").asBoolean()) {
        parts.add(name + " is off");
        hasHope = true;
      } else if (obstacle.isEmpty()) {
        parts.add(name + passing(refusal, job.path("waitsFor").asString("")));
        hasHope = true;
      } else if (!isSelf || !wanted.isEmpty() || !isUnlent(obstacle)) {
        // Few machines lend to themselves, so that is not worth a word.
        parts.add(name + " " + obstacle);
        obstacles.add(obstacle);
      }
    }
    String text = parts.isEmpty() ? "there is no other machine" : String.join(", ", parts);
    if (hasHope) {
      return new Waiting(text, "", RunRecord.FAILED);
    }
    if (!untrustedLender.isEmpty()) {
      return new Waiting(text, TRUST + untrustedLender, RunRecord.FAILED);
    }
    if (obstacles.stream().anyMatch(it -> it.startsWith(NO_PROGRAM))) {
      String remedy =
          "Install it there, or use --image. One outside the system's folders needs lend --read.";
      return new Waiting(text, remedy, RunRecord.NOT_FOUND);
    }
    return new Waiting(text, remedy(obstacles, self), RunRecord.FAILED);
  }

  private static String remedy(List<String> obstacles, String self) {
    if (obstacles.isEmpty()) {
      return "Add one with grapevine invite, or use this one: grapevine lend --to " + self;
    } else if (obstacles.stream().allMatch(it -> isUnlent(it) || it.equals(NOT_TRUSTED))) {
      return "On the machine that is to do the work, run: grapevine lend --to "
          + self
          + (obstacles.contains(NOT_TRUSTED) ? "\n" + TRUST + "NAME" : "");
    }
    if (obstacles.contains("lends only containers")) {
      return "Add --image NAME, or start that peer as another user than root.";
    }
    return obstacles.stream().anyMatch(it -> it.startsWith("is another"))
        ? "If the command works there too, add --os any."
        : "Ask for less, or lend a machine that has it.";
  }

  private static boolean isUnlent(String obstacle) {
    return obstacle.equals(NOT_LENT) || obstacle.equals(NO_WORKER);
  }

  private static JsonNode last(JsonNode list, String member, String value) {
    JsonNode found = list.path("none");
    for (JsonNode one : list) {
      found = one.path(member).asString("").equals(value) ? one : found;
    }
    return found;
  }

  /** What keeps a machine from the run until a person changes it; else empty. */
  private static String obstacle(JsonNode refusal, JsonNode worker) {
    String detail = refusal.path("detail").asString("");
    String reason = refusal.path("reason").asString("");
    if (refusal.isMissingNode()) {
      // A worker answers for itself. The list of its work types may be older than its consent.
      return worker.path("load").isNull() ? NO_WORKER : "";
    } else if (reason.equals("NOT_ALLOWED") || detail.startsWith(NOT_LENT)) {
      return NOT_LENT;
    } else if (detail.matches("(has no|has neither|lends only) .*")) {
      return detail;
    } else if (!reason.equals("UNSUITABLE")) {
      return "";
    }
    Matcher has = Pattern.compile("(\\S+) is (.+) here").matcher(detail);
    String attribute = has.matches() ? has.group(1) : "";
    return switch (attribute) {
      case "gpus" -> "has too few GPUs";
      case "cpus" -> "has only " + has.group(2) + " CPUs";
      case "memory-mb" -> "has only " + has.group(2) + " MB of memory";
      case "os", "arch" -> "is another system (" + has.group(2) + ")";
      default -> "is not suitable (" + detail + ")";
    };
  }

  private static String passing(JsonNode refusal, String waitsFor) {
    String detail = refusal.path("detail").asString("");
    return switch (refusal.path("reason").asString("")) {
      case "SHUTTING_DOWN" -> " is about to stop";
      case "UNAVAILABLE" ->
          detail.startsWith("has ") ? " " + detail : " is not available (" + detail + ")";
      case "BUSY" -> " is busy";
      default -> waitsFor.contains(" busy") ? " is busy" : " has not answered yet";
    };
  }
}
