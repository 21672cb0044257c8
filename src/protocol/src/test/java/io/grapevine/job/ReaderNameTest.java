package io.grapevine.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReaderNameTest {
  @ParameterizedTest
  @ValueSource(strings = {"ada", "oidc:ada@example.com"})
  void nameOfAKeyOrASubjectIsAccepted(String text) {
    assertThat(ReaderName.parse(text).name()).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bob@nas",
        "oidc:bob@12CyoMMCEHXwdNo7wy2ixv2WUCMFCwxzGnWp6EtRf9GWzDNqetwq",
        "bob@",
        "@nas",
        "",
        "a\nb"
      })
  void textThatNamesNoLocalClientIsRefused(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> ReaderName.parse(text));
  }
}
