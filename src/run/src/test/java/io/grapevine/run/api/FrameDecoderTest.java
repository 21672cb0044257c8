package io.grapevine.run.api;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FrameDecoderTest implements FrameDecoder.Listener {
  private final StringBuilder events = new StringBuilder();

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 7, 1000})
  void decoderGivesTheSameEventsHoweverTheBytesAreCut(int step) throws IOException {
    String frames =
        "0285 01020304 6060606064" // the first fragment of a message
            + "8982 01010101 696e" // a ping within it
            + "80fe0002 00000000 6667" // its last fragment, with a length of 16 bits
            + "8a81 00000000 78" // a pong
            + "02ff0000000000000001 01000000 69 8080 00000000" // an empty last fragment
            + "0280 00000000 8080 00000000" // an empty message in two fragments
            + "8880 00000000 8281 00000000 78"; // a close frame, and bytes after it

    decode(frames, step);

    assertThat(events).hasToString("abcde<ping ho>fgh<empty><close>");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "8201 78", // without a mask
        "8181 00000000 78", // text
        "c281 00000000 78", // a reserved bit
        "8081 00000000 78", // a fragment of no message
        "0280 00000000 8280 00000000", // a message within a message
        "0980 00000000", // a fragment of a ping
        "89fe0100 00000000", // a long ping
        "82ff8000000000000000 00000000" // a negative length
      })
  void decoderRefusesAMalformedFrame(String frames) {
    assertThatExceptionOfType(ProtocolException.class).isThrownBy(() -> decode(frames, 1));
    assertThat(events).isEmpty();
  }

  private void decode(String frames, int step) throws IOException {
    byte[] bytes = HexFormat.of().parseHex(frames.replace(" ", ""));
    FrameDecoder decoder = new FrameDecoder(this);
    ByteBuffer input = ByteBuffer.allocate(bytes.length);
    for (int at = 0; at < bytes.length; at += step) {
      if (!decoder.decode(input.put(bytes, at, Math.min(step, bytes.length - at)).flip())) {
        return;
      }
      input.compact();
    }
  }

  @Override
  public void onBytes(byte[] bytes, int offset, int length) {
    events.append(new String(bytes, offset, length, US_ASCII));
  }

  @Override
  public void onEmptyMessage() {
    events.append("<empty>");
  }

  @Override
  public void onPing(byte[] body) {
    events.append("<ping ").append(new String(body, US_ASCII)).append('>');
  }

  @Override
  public void onCloseFrame() {
    events.append("<close>");
  }
}
