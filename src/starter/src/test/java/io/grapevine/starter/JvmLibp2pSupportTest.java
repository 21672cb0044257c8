package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.starter.settings.NetworkAccessProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.SettingsCheck;
import io.grapevine.starter.settings.StartupException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.ClassUtils;

class JvmLibp2pSupportTest {
  private static final KeyPair IDENTITY = KeyPair.generate(new SecureRandom());

  @TempDir Path data;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "open=true",
        "listen=/ip4/127.0.0.1/tcp/0",
        "open=true mdns=false announce=/dns4/a.example/tcp/4001",
        "open=true bootstrap=/ip4/10.0.0.5/tcp/4001/p2p/ID,/dns4/a.example/tcp/4001/p2p/ID"
      })
  void networkWithoutAKeyAndWithFixedAddressesIsAccepted(String settings) {
    assertThat(refusals(settings)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "open=false, does not support pre-shared keys",
    "listen=/ip4/127.0.0.1/tcp/0 key-file=swarm.key, does not support pre-shared keys",
    "open=true access.denied-networks=10.0.0.0/8, does not filter connections",
    "open=true mdns=true, multicast DNS",
    "open=true listen=/dns4/a.example/tcp/4001, listens only on",
    "open=true bootstrap=/ip4/10.0.0.5/tcp/4001, Append /p2p/",
    "open=true bootstrap=/dnsaddr/a.example/p2p/ID, dials only /ip4",
    "open=true bootstrap=/ip4/10.0.0.5/tcp/4001/p2p/ID/p2p-circuit/p2p/ID, no relay"
  })
  void settingThatTheAdapterCannotHonourIsRefusedWithItsReason(String settings, String reason) {
    assertThat(refusals(settings)).singleElement().asString().contains(reason);
  }

  @Test
  void memberOfAPrivateNetworkIsRefusedOnLoopbackToo() throws IOException {
    Membership.found(IDENTITY, MembershipFile.beside(data.resolve("peer.key")));

    assertThat(refusals("listen=/ip4/127.0.0.1/tcp/0"))
        .singleElement()
        .asString()
        .contains("invitation");
  }

  @Test
  void buildWithoutTheProfileSaysHowToGetTheAdapter() {
    assumeTrue(!ClassUtils.isPresent("io.libp2p.core.Host", null));

    assertThatThrownBy(JvmLibp2pSupport::provider)
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("./mvnw -Pjvm-libp2p");
  }

  private List<String> refusals(String settings) {
    MockEnvironment given = new MockEnvironment();
    for (String setting : settings.replace("ID", IDENTITY.peerId().toString()).split(" ", -1)) {
      String[] pair = setting.split("=", 2);
      given.setProperty("grapevine.network." + pair[0], pair[1]);
    }
    var converters = new ApplicationConversionService();
    SettingsCheck.addConverters(converters);
    Binder binder = new Binder(ConfigurationPropertySources.get(given), null, converters);
    return JvmLibp2pSupport.refusals(
        binder.bindOrCreate("grapevine.network", NetworkProperties.class),
        binder.bindOrCreate("grapevine.network.access", NetworkAccessProperties.class),
        data.resolve("peer.key"),
        given);
  }
}
