package io.grapevine.run.console;

import static io.grapevine.run.console.StandardStream.STDERR;
import static io.grapevine.run.console.StandardStream.STDOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class InlineOutputTest {
  @Test
  void resultKeepsAnyBytesAndTheirOrder() {
    byte[] stdout = "a\0é".getBytes(UTF_8);
    byte[] stderr = {-1};

    JsonNode result = InlineOutput.of(stdout, stderr, order(2, 1)).orElseThrow().toJson();

    assertThat(result.toString().replace('"', '\''))
        .isEqualTo(
            "[{'stream':'stdout','text':'a\\u0000'},{'stream':'stderr','base64':'/w=='},"
                + "{'stream':'stdout','text':'é'}]");
    InlineOutput read = InlineOutput.of(JsonMapper.shared().readTree(result.toString()));
    assertThat(read.bytes(STDOUT)).isEqualTo(stdout);
    assertThat(read.bytes(STDERR)).isEqualTo(stderr);
    assertThat(read.order().toBytes()).isEqualTo(order(2, 1));
  }

  @Test
  void outputWithTooManyBytesOrTurnsDoesNotFit() {
    byte[] half = new byte[InlineOutput.BYTES_MAX / 2];
    long[] ends = LongStream.range(0, InlineOutput.TURNS_MAX).map(i -> i / 2 + 1).toArray();

    assertThat(InlineOutput.of(half, half, order())).isPresent();
    assertThat(InlineOutput.of(half, new byte[half.length + 1], order())).isEmpty();
    assertThat(InlineOutput.of(half, half, order(ends))).isEmpty();
  }

  @Test
  void malformedTurnsAreSkipped() {
    String result =
        "[7,{'stream':'../x','text':'a'},{'stream':'stdout','base64':'?'},"
            + "{'stream':'stdout','text':{}},{'stream':'stdout','text':'b'}]";

    InlineOutput read = InlineOutput.of(JsonMapper.shared().readTree(result.replace('\'', '"')));

    assertThat(read.bytes(STDOUT)).asString().isEqualTo("b");
  }

  private static byte[] order(long... ends) {
    ByteBuffer stored = ByteBuffer.allocate(ends.length * Long.BYTES);
    stored.asLongBuffer().put(ends);
    return stored.array();
  }
}
