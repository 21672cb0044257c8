package io.grapevine.job;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.readFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.job.data.Blob;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PackedContentTest {
  private static final Blob SMALL = blob(1_000);
  private static final Blob LARGE = blob(5_000);
  private static final Content VALUE = files(LARGE, SMALL, SMALL, Blob.EMPTY);

  @Test
  void messageHasEachBlobThatFitsOnce() {
    byte[] bytes = PackedContent.pack(VALUE, 4_000);
    PackedContent packed = new PackedContent(bytes);

    assertThat(bytes).hasSizeLessThan(2_000);
    assertThat(packed.size()).isEqualTo(VALUE.size());
    assertThat(packed.has(SMALL.digest(), SMALL.size() - 1)).isFalse();
    Content copy = packed.unpack(Content.JSON, (_, _) -> LARGE.bytes());
    assertThat(copy).isEqualTo(VALUE);
    assertThat(readFiles(copy)).containsExactly(LARGE, SMALL, SMALL, Blob.EMPTY);
  }

  @Test
  void rowHasTheListAndTheBodyButNoFile() {
    PackedContent row = new PackedContent(PackedContent.pack(VALUE));
    assertThat(row.unpack(Content.JSON, Blob.Source.NONE)).isEqualTo(VALUE);
    assertThat(row.has(SMALL.digest(), SMALL.size())).isFalse();
  }

  @Test
  void modifiedBlobFailsTheDigestCheck() {
    byte[] bytes = PackedContent.pack(VALUE, 4_000);
    bytes[bytes.length - 1] ^= 1;
    assertThat(new PackedContent(bytes).has(SMALL.digest(), SMALL.size())).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 40, 80, 88})
  void invalidOrTruncatedSizeFieldIsMalformed(int position) {
    byte[] bytes = PackedContent.pack(VALUE);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new PackedContent(Arrays.copyOf(bytes, position + 1)));
    for (byte highest : new byte[] {Byte.MAX_VALUE, -1}) {
      bytes[position] = highest;
      assertThatIllegalArgumentException().isThrownBy(() -> new PackedContent(bytes));
    }
  }
}
