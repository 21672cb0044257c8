package io.grapevine.rest.replicas;

import io.grapevine.libp2p.peer.PeerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * A list as one replica has sent it. The items stay JSON text, so they take no more memory than
 * their bytes did, and keep members that a newer version has added.
 *
 * @param items each a well-formed JSON object
 * @param others the further replicas that the sender knows
 */
record ReplicaAnswer(List<String> items, @Nullable String nextCursor, List<PeerId> others) {
  /** No list has more items, and no peer knows more replicas. */
  static final int ITEMS_MAX = 1_000;

  /**
   * Parses the body of a response.
   *
   * @throws RuntimeException if it is not a list
   */
  static ReplicaAnswer parse(String text) {
    List<String> items = null;
    String nextCursor = null;
    List<String> others = List.of();
    try (JsonParser parser = JsonMapper.shared().createParser(text)) {
      require(parser.nextToken() == JsonToken.START_OBJECT, "the answer is not an object");
      for (String name = parser.nextName(); name != null; name = parser.nextName()) {
        parser.nextToken();
        switch (name) {
          case "items" -> items = objects(parser, text);
          case "nextCursor" -> nextCursor = parser.getValueAsString();
          case "missingReplicas" -> others = objects(parser, text);
          default -> {}
        }
        parser.skipChildren();
      }
    }
    return new ReplicaAnswer(
        Objects.requireNonNull(items, "the answer has no items"),
        nextCursor,
        others.stream().map(ReplicaAnswer::peer).toList());
  }

  private static List<String> objects(JsonParser parser, String text) {
    require(parser.currentToken() == JsonToken.START_ARRAY, "a list is not an array");
    List<String> objects = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      require(parser.currentToken() == JsonToken.START_OBJECT, "an item is not an object");
      require(objects.size() < ITEMS_MAX, "a list has too many items");
      int begin = (int) parser.currentTokenLocation().getCharOffset();
      parser.skipChildren();
      objects.add(text.substring(begin, (int) parser.currentTokenLocation().getCharOffset() + 1));
    }
    return objects;
  }

  private static PeerId peer(String replica) {
    String id = JsonMapper.shared().readValue(replica, Coverage.MissingReplica.class).peerId();
    return PeerId.ofText(id).orElseThrow();
  }

  static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalArgumentException(otherwise);
    }
  }
}
