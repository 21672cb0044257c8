package io.grapevine.cli.commands;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Words;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * What a peer says about its machine and its network, in words.
 *
 * @param worker the peer's own entry among the workers
 * @param members the machines of the network; without this one if it was removed
 */
record MachineReport(JsonNode worker, List<JsonNode> members) {
  private static final Predicate<JsonNode> IS_SELF = one -> one.path("self").asBoolean(false);
  private static final Predicate<JsonNode> IS_ON = one -> one.path("connected").asBoolean(false);

  static MachineReport of(PeerClient peer) throws IOException {
    JsonNode workers = peer.call("GET", "/api/v1/workers?limit=1000").path("items");
    return new MachineReport(
        workers.valueStream().filter(IS_SELF).findFirst().orElse(MissingNode.getInstance()),
        MemberCommands.members(peer));
  }

  String name() {
    return MemberCommands.name(worker);
  }

  /** When the pause of this machine ends; empty if it has none. */
  Optional<Instant> pauseEnd() {
    return members.stream().filter(IS_SELF).findFirst().flatMap(PauseCommand::endOf);
  }

  /** Whether no other machine would miss this one: it is the only member, or none any more. */
  boolean isAlone() {
    return members.size() == 1 || members.stream().noneMatch(IS_SELF);
  }

  List<JsonNode> others() {
    return members.stream().filter(IS_SELF.negate()).toList();
  }

  List<String> connected() {
    return others().stream().filter(IS_ON).map(MemberCommands::name).toList();
  }

  /** Such as "16 processors, 64 GB, RTX 4070, Ollama"; for another server, "3 language models". */
  String hardware() {
    JsonNode attributes = worker.path("attributes");
    List<String> parts = new ArrayList<>();
    parts.add(Words.count(attributes.path("cpus").asInt(1), "processor"));
    parts.add(Math.max(1, Math.round(attributes.path("memory-mb").asLong(0) / 1024.0)) + " GB");
    int gpus = attributes.path("gpus").asInt(0);
    if (gpus > 0) {
      String model =
          attributes.path("gpu-model").asString("GPU").replaceAll("NVIDIA |GeForce ", "");
      parts.add(gpus == 1 ? model : "%s GPUs (%s)".formatted(gpus, model));
    }
    if (worker.hasNonNull("modelServer")) {
      parts.add(worker.path("modelServer").asString());
    } else if (!worker.path("models").isEmpty()) {
      parts.add(Words.count(worker.path("models").size(), "language model"));
    }
    return String.join(", ", parts);
  }

  /** Which machines are connected, or how to get some. */
  String network() {
    if (members.stream().noneMatch(IS_SELF)) {
      return "This machine has left its network, or was removed. To join one: grapevine join";
    } else if (isAlone()) {
      return "No other machine has joined yet. To add one of yours: grapevine invite --mine";
    }
    List<String> off = others().stream().filter(IS_ON.negate()).map(MemberCommands::name).toList();
    List<String> sentences = new ArrayList<>();
    if (!connected().isEmpty()) {
      sentences.add("Connected: %s.".formatted(Words.some(connected())));
    }
    if (!off.isEmpty()) {
      sentences.add("Not connected: %s. To see why: grapevine doctor".formatted(Words.some(off)));
    }
    return String.join(" ", sentences);
  }

  /** The hardware, followed by what the features say that this machine does for others. */
  String offer(PeerClient peer) throws IOException {
    List<String> sentences = new ArrayList<>(List.of(hardware() + "."));
    for (CommandSet set : CommandTable.sets()) {
      sentences.addAll(set.describeMachine(peer));
    }
    return String.join(" ", sentences);
  }
}
