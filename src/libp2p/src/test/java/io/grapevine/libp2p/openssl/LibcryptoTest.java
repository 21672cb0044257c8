package io.grapevine.libp2p.openssl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LibcryptoTest {
  private final Random random = new Random(1);
  private final byte[] key = bytes(32);
  private final byte[] nonce = bytes(12);

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 65_536, 200_001})
  void digestIsThatOfTheJdk(int size) throws GeneralSecurityException {
    byte[] content = bytes(size + 3);
    MessageDigest digest = library().sha256();
    MessageDigest jdk = MessageDigest.getInstance("SHA-256");

    digest.update(content, 3, size);
    jdk.update(content, 3, size);

    assertThat(digest.digest()).isEqualTo(jdk.digest());
    assertThat(digest.digest(content)).isEqualTo(jdk.digest(content));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4097, 65_519})
  void cipherIsThatOfTheJdk(int size) throws GeneralSecurityException {
    byte[] original = bytes(2 + size + 16);
    byte[] buffer = original.clone();
    Cipher jdk = Cipher.getInstance("ChaCha20-Poly1305");
    jdk.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(key, "ChaCha20"), new IvParameterSpec(nonce));

    int length = library().chaChaPoly(true, key, nonce, buffer, 2, size, buffer, 2);
    assertThat(Arrays.copyOfRange(buffer, 2, 2 + length)).isEqualTo(jdk.doFinal(original, 2, size));

    assertThat(library().chaChaPoly(false, key, nonce, buffer, 2, length, buffer, 2))
        .isEqualTo(size);
    assertThat(Arrays.copyOf(buffer, 2 + size)).isEqualTo(Arrays.copyOf(original, 2 + size));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 115})
  void changedMessageIsRefused(int position) throws GeneralSecurityException {
    Libcrypto library = library();
    byte[] message = bytes(116);
    library.chaChaPoly(true, key, nonce, message, 0, 100, message, 0);
    message[position]++;

    assertThatThrownBy(() -> library.chaChaPoly(false, key, nonce, message, 0, 116, message, 0))
        .isInstanceOf(AEADBadTagException.class);
  }

  @Test
  void outputWithoutRoomForTheTagIsRefused() {
    Libcrypto library = library();
    byte[] message = bytes(115);

    assertThatThrownBy(() -> library.chaChaPoly(true, key, nonce, message, 0, 100, message, 0))
        .isInstanceOf(IndexOutOfBoundsException.class);
  }

  private static Libcrypto library() {
    Optional<Libcrypto> library = Libcrypto.forBytes(1L << 30);
    assumeTrue(library.isPresent(), "this system has no OpenSSL 3");
    return library.orElseThrow();
  }

  private byte[] bytes(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return bytes;
  }
}
