package io.grapevine.libp2p.pnet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.multiformats.MalformedException;
import java.util.HexFormat;
import java.util.Random;
import org.bouncycastle.crypto.engines.XSalsa20Engine;
import org.bouncycastle.crypto.params.KeyParameter;
import org.bouncycastle.crypto.params.ParametersWithIV;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PreSharedKeyTest {
  private static final HexFormat HEX = HexFormat.of();
  private static final String KEY =
      "1b27556473e985d462cd51197a9a46c76009549eac6474f206c4ee0844f68389";

  @Test
  void fileFormatIsThatOfOtherImplementations() throws Exception {
    PreSharedKey key = PreSharedKey.of(HEX.parseHex(KEY));

    assertThat(key.toFileText()).isEqualTo("/key/swarm/psk/1.0.0/\n/base16/\n" + KEY + "\n");
    assertThat(PreSharedKey.parse(key.toFileText())).isEqualTo(key);
  }

  @Test
  void fileMayHaveSeveralKeys() throws Exception {
    PreSharedKey first = PreSharedKey.of(HEX.parseHex(KEY));
    PreSharedKey second = PreSharedKey.generate(new Random(1));

    assertThat(PreSharedKey.parseAll(first.toFileText().strip() + second.toFileText()))
        .containsExactly(first, second);
  }

  @Test
  void fingerprintIsTheBeginningOfTheDigest() throws Exception {
    assertThat(PreSharedKey.of(new byte[PreSharedKey.BYTES]).fingerprint()).isEqualTo("66687aad");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        KEY,
        "/key/swarm/psk/1.0.0/\n/base16/\n1b27",
        "/key/swarm/psk/1.0.0/\n/base16/\nno digits",
        "/key/swarm/psk/1.0.0/\n/bin/\n" + KEY,
        "/key/swarm/psk/2.0.0/\n/base16/\n" + KEY
      })
  void malformedKeyFileIsRefused(String text) {
    assertThatThrownBy(() -> PreSharedKey.parseAll(text)).isInstanceOf(MalformedException.class);
  }

  /** The vector of the NaCl library for XSalsa20. */
  @Test
  void cipherGivesTheKeyStreamOfNacl() throws Exception {
    NetworkCipher cipher =
        new NetworkCipher(
            PreSharedKey.of(HEX.parseHex(KEY)),
            HEX.parseHex("69696ee955b62b73cd62bda875fc73d68219e0036b7a0b37"));
    byte[] stream = new byte[32];
    cipher.apply(stream, 0, 7, stream, 0);
    cipher.apply(stream, 7, 25, stream, 7);

    assertThat(HEX.formatHex(stream))
        .isEqualTo("eea6a7251c1e72916d11c2cb214d3c252539121d8e234e652d651fa4c8cff880");
  }

  @Test
  void piecesOfAnySizeGiveTheStreamOfTheLibrary() {
    Random random = new Random(3);
    PreSharedKey key = PreSharedKey.generate(random);
    byte[] nonce = new byte[NetworkCipher.NONCE_BYTES];
    random.nextBytes(nonce);
    byte[] content = new byte[100_000];
    random.nextBytes(content);
    XSalsa20Engine engine = new XSalsa20Engine();
    engine.init(true, new ParametersWithIV(new KeyParameter(key.toBytes()), nonce));
    byte[] expected = new byte[content.length];
    engine.processBytes(content, 0, content.length, expected, 0);

    NetworkCipher cipher = new NetworkCipher(key, nonce);
    for (int done = 0; done < content.length; ) {
      int piece = Math.min(content.length - done, 1 + random.nextInt(1 << random.nextInt(14)));
      cipher.apply(content, done, piece, content, done);
      done += piece;
    }

    assertThat(content).isEqualTo(expected);
  }
}
