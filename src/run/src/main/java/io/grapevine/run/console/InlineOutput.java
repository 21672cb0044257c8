package io.grapevine.run.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The whole output of a command that wrote little. It travels inside the result, which saves the
 * blocks, the transfer and the fsyncs of a tree. The member {@code console} lists the turns of the
 * two streams in their order, each as text if it is UTF-8 and else in Base64:
 *
 * <pre>{@code [{"stream":"stdout","text":"hello\n"},{"stream":"stderr","base64":"/w=="}]}</pre>
 *
 * <p>Larger output is in the tree {@code outputs} instead. A result never has it in both places,
 * and has neither if the command wrote nothing.
 */
public final class InlineOutput {
  /** The most bytes of both streams together. It is the least room that a file takes on a disk. */
  public static final int BYTES_MAX = 4096;

  /** Each turn adds about 30 bytes of JSON. */
  static final int TURNS_MAX = 64;

  /** For a command that wrote nothing, or too much. */
  public static final InlineOutput NONE = new InlineOutput(List.of());

  @SuppressWarnings("ArrayRecordComponent") // Turns are private, and never compared.
  private record Turn(StandardStream stream, byte[] bytes) {}

  private final List<Turn> turns;

  private InlineOutput(List<Turn> turns) {
    this.turns = turns;
  }

  /**
   * Reads the files of a command that has ended.
   *
   * @param order the stored form of an {@link OutputOrder}
   * @return empty if the output is too large for a result
   */
  public static Optional<InlineOutput> read(Path stdout, Path stderr, byte[] order)
      throws IOException {
    return of(beginning(stdout), beginning(stderr), order);
  }

  private static byte[] beginning(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(BYTES_MAX + 1);
    }
  }

  static Optional<InlineOutput> of(byte[] stdout, byte[] stderr, byte[] order) {
    if (stdout.length + stderr.length > BYTES_MAX) {
      return Optional.empty();
    }
    List<Turn> turns = new ArrayList<>();
    OutputCursor sizes = new OutputCursor(stdout.length, stderr.length);
    OutputCursor at = OutputCursor.START;
    OutputOrder.Reader reader = new OutputOrder(order).reader();
    for (OutputOrder.Turn turn; (turn = reader.next(at, sizes)) != null; ) {
      StandardStream stream = turn.stream();
      byte[] all = stream == StandardStream.STDOUT ? stdout : stderr;
      turns.add(
          new Turn(stream, Arrays.copyOfRange(all, (int) at.offset(stream), (int) turn.end())));
      at = at.with(stream, turn.end());
    }
    return turns.size() > TURNS_MAX ? Optional.empty() : Optional.of(new InlineOutput(turns));
  }

  /**
   * Reads the member {@code console}. The worker is not trusted, but it could have sent any output,
   * so a malformed turn is just skipped.
   */
  @JsonCreator
  public static InlineOutput of(JsonNode console) {
    List<Turn> turns = new ArrayList<>();
    for (JsonNode turn : console) {
      String name = turn.path("stream").stringValue("");
      byte[] bytes = bytesOf(turn);
      for (StandardStream stream : StandardStream.values()) {
        if (stream.fileName().equals(name) && bytes.length > 0) {
          turns.add(new Turn(stream, bytes));
        }
      }
    }
    return new InlineOutput(turns);
  }

  private static byte[] bytesOf(JsonNode turn) {
    try {
      return turn.has("text")
          ? turn.path("text").stringValue("").getBytes(UTF_8)
          : Base64.getDecoder().decode(turn.path("base64").stringValue(""));
    } catch (IllegalArgumentException malformed) {
      return new byte[0];
    }
  }

  /** The value of the member {@code console}. */
  @JsonValue
  JsonNode toJson() {
    ArrayNode array = JsonNodeFactory.instance.arrayNode();
    for (Turn turn : turns) {
      ObjectNode json = array.addObject().put("stream", turn.stream().fileName());
      String text = new String(turn.bytes(), UTF_8);
      if (Arrays.equals(text.getBytes(UTF_8), turn.bytes())) {
        json.put("text", text);
      } else {
        json.put("base64", Base64.getEncoder().encodeToString(turn.bytes()));
      }
    }
    return array;
  }

  public boolean isEmpty() {
    return turns.isEmpty();
  }

  /** All bytes of one stream. */
  public byte[] bytes(StandardStream stream) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Turn turn : turns) {
      if (turn.stream() == stream) {
        all.writeBytes(turn.bytes());
      }
    }
    return all.toByteArray();
  }

  /** The order in which the command wrote the two streams. */
  public OutputOrder order() {
    OutputOrder order = new OutputOrder(new byte[0]);
    OutputCursor at = OutputCursor.START;
    for (Turn turn : turns) {
      if (turn.stream() != order.current()) {
        boolean _ = order.endTurn(at.offset(order.current()));
      }
      at = at.with(turn.stream(), at.offset(turn.stream()) + turn.bytes().length);
    }
    return order;
  }
}
