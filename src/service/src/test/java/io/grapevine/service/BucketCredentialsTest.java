package io.grapevine.service;

import static org.assertj.core.api.Assertions.assertThatNoException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The AWS SDK loads these classes by name, so the compiler does not notice a missing module. */
class BucketCredentialsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "sts.internal.StsProfileCredentialsProviderFactory",
        "sso.auth.SsoProfileCredentialsProviderFactory",
        "ssooidc.SsoOidcProfileTokenProviderFactory",
        "signin.auth.LoginProfileCredentialsProviderFactory"
      })
  void serviceHasTheModuleForEachKindOfProfile(String factory) {
    assertThatNoException()
        .isThrownBy(() -> Class.forName("software.amazon.awssdk.services." + factory));
  }
}
