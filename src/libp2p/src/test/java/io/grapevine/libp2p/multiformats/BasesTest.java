package io.grapevine.libp2p.multiformats;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.testing.Randomised;
import io.grapevine.testing.Vectors;
import java.math.BigInteger;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class BasesTest {

  @Test
  void basesMatchThePublicVectors() throws Exception {
    for (String[] row : Vectors.rows(BasesTest.class, "bases.txt")) {
      byte[] bytes = HexFormat.of().parseHex(row[0]);
      assertThat(PositionalBase.BASE58.encode(bytes)).isEqualTo(row[1]);
      assertThat(PositionalBase.BASE58.decode(row[1])).isEqualTo(bytes);
      assertThat(Cids.base32(bytes)).isEqualTo(row[2]);
      assertThat(Base32.decode(row[2])).isEqualTo(bytes);
      assertThat(PositionalBase.BASE36.encode(bytes)).isEqualTo(row[3]);
      assertThat(PositionalBase.BASE36.decode(row[3])).isEqualTo(bytes);
    }
  }

  /** RFC 4648, section 10, without padding. */
  @Test
  void base32MatchesTheRfc() throws Exception {
    String[] texts = {"", "my", "mzxq", "mzxw6", "mzxw6yq", "mzxw6ytb", "mzxw6ytboi"};
    for (int length = 0; length < texts.length; length++) {
      byte[] bytes = "foobar".substring(0, length).getBytes(UTF_8);
      assertThat(Cids.base32(bytes)).isEqualTo(texts[length]);
      assertThat(Base32.decode(texts[length])).isEqualTo(bytes);
    }
  }

  @Test
  void basesRoundTripRandomBytes() {
    Randomised.runs(500)
        .check(
            random -> {
              byte[] bytes = Randomised.bytes(random, 0, 60);
              for (int i = 0; i < Math.min(bytes.length, random.nextInt(4)); i++) {
                bytes[i] = 0;
              }
              assertThat(PositionalBase.BASE58.decode(PositionalBase.BASE58.encode(bytes)))
                  .isEqualTo(bytes);
              assertThat(PositionalBase.BASE36.decode(PositionalBase.BASE36.encode(bytes)))
                  .isEqualTo(bytes);
              assertThat(Base32.decode(Cids.base32(bytes))).isEqualTo(bytes);
              if (bytes.length > 0 && bytes[0] != 0) {
                assertThat(PositionalBase.BASE36.encode(bytes))
                    .isEqualTo(new BigInteger(1, bytes).toString(36));
              }
            });
  }

  @Test
  void basesRefuseForeignCharacters() {
    for (String text : new String[] {"0", "O", "I", "l", "+", " ", "\u00e9", "abc\n"}) {
      assertThatThrownBy(() -> PositionalBase.BASE58.decode(text))
          .isInstanceOf(MalformedException.class);
    }
    for (String text : new String[] {"aA", "a1", "a8", "a=", "a\u0131"}) {
      assertThatThrownBy(() -> Base32.decode(text)).isInstanceOf(MalformedException.class);
    }
    assertThatThrownBy(() -> PositionalBase.BASE36.decode("aA"))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void base32RefusesImpossibleLengthsAndNonZeroTrailingBits() {
    // impossible lengths, then left-over bits that are not zero
    for (String text : new String[] {"a", "aaa", "aaaaaa", "mz", "mzxr", "mzxw7"}) {
      assertThatThrownBy(() -> Base32.decode(text)).as(text).isInstanceOf(MalformedException.class);
    }
  }

  @Test
  void basesLimitTheLengthOfAText() throws Exception {
    assertThat(PositionalBase.BASE58.decode("1".repeat(128))).hasSize(128);
    assertThatThrownBy(() -> PositionalBase.BASE58.decode("1".repeat(129)))
        .isInstanceOf(MalformedException.class);
    assertThat(Base32.decode("a".repeat(1024))).hasSize(640);
    assertThatThrownBy(() -> Base32.decode("a".repeat(1032)))
        .isInstanceOf(MalformedException.class);
    assertThatThrownBy(() -> PositionalBase.BASE58.encode(new byte[129]))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
