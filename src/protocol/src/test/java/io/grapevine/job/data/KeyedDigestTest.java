package io.grapevine.job.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.Randomised;
import java.security.GeneralSecurityException;
import java.util.random.RandomGenerator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyedDigestTest {
  @ParameterizedTest
  @CsvSource({"32, 0", "1, 10", "64, 64", "65, 1000", "32, 17000000"})
  void digestIsTheHmacOfTheJdk(int keySize, int size) throws GeneralSecurityException {
    RandomGenerator random = Randomised.ofSeed(size);
    byte[] key = new byte[keySize];
    byte[] piece = new byte[size];
    random.nextBytes(key);
    random.nextBytes(piece);
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    mac.update(piece);
    KeyedDigest digest = new KeyedDigest(Bytes.wrap(key));

    digest.add(Bytes.wrap(piece));
    digest.add(Bytes.wrap(piece));

    assertThat(digest.finish()).isEqualTo(Digest.ofDigest(mac.doFinal(piece)));
  }
}
