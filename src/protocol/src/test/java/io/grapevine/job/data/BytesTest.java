package io.grapevine.job.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BytesTest {
  @Test
  void streamTransfersItsRestWithOneWriteForEachPiece() throws IOException {
    byte[] all = new byte[2 * Bytes.MAX_PIECE + 7];
    new Random(1).nextBytes(all);
    InputStream stream = Bytes.of(Bytes.wrap(all)::pieceAt, all.length).stream();
    List<Integer> writes = new ArrayList<>();
    var out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            writes.add(length);
            super.write(bytes, offset, length);
          }
        };

    assertThat(stream.read()).isEqualTo(all[0] & 0xff);
    assertThat(stream.transferTo(out)).isEqualTo(all.length - 1);

    assertThat(out.toByteArray()).isEqualTo(Arrays.copyOfRange(all, 1, all.length));
    assertThat(writes).containsExactly(Bytes.MAX_PIECE - 1, Bytes.MAX_PIECE, 7);
    assertThat(stream.read()).isEqualTo(-1);
  }
}
