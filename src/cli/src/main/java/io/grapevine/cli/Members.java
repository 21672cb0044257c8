package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Request;
import io.grapevine.cli.common.Terminal;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** The members and the pools of the network, as the REST API lists them. */
record Members(List<JsonNode> items) {
  static Members of(PeerClient peer) throws IOException {
    JsonNode all = peer.call("GET", "/network/members");
    return new Members(
        Stream.concat(all.path("items").valueStream(), all.path("pools").valueStream()).toList());
  }

  /**
   * Builds a request that grants a machine the given work types, or full rights if there are none.
   */
  static Request withRights(
      String method, List<String> types, @Nullable String pool, boolean children) {
    ObjectNode body =
        JsonNodeFactory.instance
            .objectNode()
            .put("member", types.isEmpty())
            .put("pool", pool)
            .put("children", children ? true : null)
            .removeNulls();
    types.forEach(body.putArray("types")::add);
    return Request.json(method, body.toString());
  }

  /**
   * Returns the id of the member with the given id or name. Machines choose their own names, so a
   * string that looks like a peer id is never matched against names.
   */
  PeerId find(String wanted) throws IOException {
    String field = PeerId.ofText(wanted).isPresent() ? "peerId" : "name";
    List<String> ids =
        where(field, wanted).items().stream()
            .map(member -> member.path("peerId").asString(""))
            .toList();
    if (ids.isEmpty()) {
      throw new IOException(
          "There is no member '%s'. To list them: grapevine members".formatted(wanted));
    }
    if (ids.size() > 1) {
      throw new IOException(
          "Several members have the name %s. Use the peer id instead, one of: %s"
              .formatted(wanted, String.join(", ", ids)));
    }
    return PeerId.parse(ids.getFirst());
  }

  /** Returns the members whose {@code field} has the given value. */
  Members where(String field, String value) {
    return new Members(
        items.stream()
            .filter(member -> value.equals(member.path(field).stringValue(null)))
            .toList());
  }

  void print(Terminal terminal) {
    terminal.printTable(
        List.of("NAME", "STATE", "ROLE", "VERSION", "PEER ID"),
        items.stream().map(Members::row).toList());
  }

  private static List<String> row(JsonNode member) {
    return List.of(
        member.path("name").stringValueOpt().orElse("(new machine)"),
        state(member),
        role(member),
        member.path("version").asString(""),
        member.path("peerId").asString(""));
  }

  private static String role(JsonNode member) {
    if (member.path("types").isEmpty()) {
      return member.path("administrator").asBoolean(false) ? "administrator" : "member";
    }
    String types =
        member
            .path("types")
            .valueStream()
            .map(JsonNode::asString)
            .collect(Collectors.joining(", "));
    return "worker for "
        + types
        + (member.path("children").asBoolean(false) ? " with children" : "")
        + member.path("pool").stringValueOpt().map(it -> " in pool " + it).orElse("");
  }

  private static String state(JsonNode member) {
    if (!member.has("connected") && member.has("types")) {
      return "pool";
    }
    if (member.path("self").asBoolean(false)) {
      return "this machine";
    }
    if (member.path("connected").asBoolean(false)) {
      return "connected";
    }
    JsonNode seen = member.path("lastSeen");
    return seen.isString() ? "last seen " + Terminal.localTime(seen) : "not connected";
  }
}
