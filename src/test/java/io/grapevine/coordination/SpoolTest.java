package io.grapevine.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpoolTest {
  private static final int PIECE = Bytes.PIECE_MAX;

  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(ints = {0, 1, PIECE, PIECE + 1, 2 * PIECE, 3 * PIECE + 5})
  void bytesComeBackAndOnlySmallOnesAreOnTheHeap(int size) throws IOException {
    byte[] sent = random(size);

    Bytes bytes = new Spool(folder).read(new ByteArrayInputStream(sent), Long.MAX_VALUE);

    assertThat(bytes.stream().readAllBytes()).isEqualTo(sent);
    assertThat(bytes.heapSize()).isEqualTo(size > PIECE ? 0 : size);
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void readLeavesWhatFollowsTheLimit() throws IOException {
    InputStream in = new ByteArrayInputStream(random(3 * PIECE));

    assertThat(new Spool(folder).read(in, 2 * PIECE + 1).size()).isEqualTo(2 * PIECE + 1);
    assertThat(in.available()).isEqualTo(PIECE - 1);
  }

  @Test
  void sliceIsReadFromAnyPosition() throws IOException {
    byte[] sent = random(3 * PIECE);
    Bytes bytes = new Spool(folder).read(new ByteArrayInputStream(sent), sent.length);

    InputStream rest = bytes.slice(5, 2 * PIECE + 9).stream();
    rest.skipNBytes(PIECE);

    assertThat(rest.readAllBytes()).isEqualTo(Arrays.copyOfRange(sent, PIECE + 5, 2 * PIECE + 9));
  }

  @Test
  void fullDiskRefusesLargeBytesOnly() throws IOException {
    Spool full = new Spool(folder, () -> 1 << 20);

    assertThat(full.read(new ByteArrayInputStream(random(PIECE)), Long.MAX_VALUE).size())
        .isEqualTo(PIECE);
    assertThatThrownBy(() -> full.read(new ByteArrayInputStream(random(PIECE + 1)), Long.MAX_VALUE))
        .isInstanceOf(Spool.FullException.class);
  }

  private static byte[] random(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }
}
