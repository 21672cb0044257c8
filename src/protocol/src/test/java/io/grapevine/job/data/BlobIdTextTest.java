package io.grapevine.job.data;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BlobIdTextTest {
  private static final String DIGEST = Digest.of(new byte[0]).hex();

  @ParameterizedTest
  @ValueSource(strings = {"-0", "-4194304", "-549755813888-44"})
  void idIsReadAsItIsWritten(String sizes) {
    assertThat(BlobId.parse(DIGEST + sizes)).hasToString(DIGEST + sizes);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "-",
        "0-1",
        "-01",
        "-+1",
        "--1",
        "-1-",
        "-1-0",
        "-1-1-1",
        "-4194305",
        "-9-4294967297"
      })
  void idWithAnotherSpellingOrRangeIsRefused(String sizes) {
    assertThat(BlobId.ofText(DIGEST + sizes)).isEmpty();
  }
}
