package io.grapevine.files.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.multiformats.MalformedException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Random;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Test;

class PiecesTest {
  private static final byte[] TEXT = "a line of text\n".repeat(10_000).getBytes(UTF_8);

  @Test
  void textIsCompressedOnASlowLink() throws IOException {
    assertThat(sent(TEXT, slow(), true)).isLessThan(TEXT.length / 10);
  }

  @Test
  void textIsNotCompressedBeforeTheLinkIsMeasuredOrForABusyReceiver() throws IOException {
    assertThat(sent(TEXT, new LinkRate(), true)).isGreaterThan(TEXT.length);
    assertThat(sent(TEXT, slow(), false)).isGreaterThan(TEXT.length);
  }

  @Test
  void randomBytesDoNotGrow() throws IOException {
    byte[] noise = new byte[300_000];
    new Random(1).nextBytes(noise);

    assertThat(sent(noise, slow(), true)).isEqualTo(noise.length + 5 * Integer.BYTES);
  }

  @Test
  void linkCountsAsFastAgainAfterSomeMegabytesWithoutAWait() {
    LinkRate rate = slow();

    for (int megabyte = 0; megabyte < 20; megabyte++) {
      rate.sent(1 << 20, 0);
    }

    assertThat(rate.isSlow()).isFalse();
  }

  @Test
  void pieceThatInflatesBeyondItsLimitIsRefused() {
    byte[] bomb = new byte[PieceOutput.PIECE_MAX];
    try (Deflater deflater = new Deflater(Deflater.BEST_COMPRESSION, true)) {
      deflater.setInput(new byte[PieceOutput.PIECE_MAX + 1]);
      deflater.finish();
      ByteBuffer.wrap(bomb).putInt(-deflater.deflate(bomb, Integer.BYTES, 1000));
    }

    assertThatThrownBy(() -> new PieceInput(new ByteArrayInputStream(bomb)).read())
        .isInstanceOf(MalformedException.class);
  }

  private static LinkRate slow() {
    LinkRate rate = new LinkRate();
    rate.sent(1 << 20, Duration.ofSeconds(1).toNanos());
    return rate;
  }

  /** The bytes on the wire, after a check that they are read as they were written. */
  private static int sent(byte[] bytes, LinkRate rate, boolean mayCompress) throws IOException {
    ByteArrayOutputStream wire = new ByteArrayOutputStream();
    try (PieceOutput out = new PieceOutput(wire, rate)) {
      out.mayCompress(mayCompress);
      out.write(bytes);
      out.flush();
    }
    try (PieceInput in = new PieceInput(new ByteArrayInputStream(wire.toByteArray()))) {
      assertThat(in.readNBytes(bytes.length)).isEqualTo(bytes);
    }
    return wire.size();
  }
}
