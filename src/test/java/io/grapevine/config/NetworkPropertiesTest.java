package io.grapevine.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.StandardEnvironment;

class NetworkPropertiesTest {
  private static final Set<Role> BOTH = EnumSet.allOf(Role.class);

  @Test
  void peerIsReadyAloneUnlessItNeedsOthers() {
    assertThat(network("mdns", "true").isReadyAlone(BOTH)).isTrue();
    assertThat(network("mdns", "true").isReadyAlone(Set.of(Role.REQUESTER))).isFalse();
    assertThat(network("bootstrap", "/dns4/peers/tcp/4001").isReadyAlone(BOTH)).isFalse();
  }

  @Test
  void settingOverridesTheRoles() {
    assertThat(network("alone", "false").isReadyAlone(BOTH)).isFalse();
    assertThat(network("alone", "true").isReadyAlone(Set.of(Role.WORKER))).isTrue();
  }

  private static NetworkProperties network(String name, String value) {
    StandardEnvironment environment =
        SettingsCheckTest.environment(Map.of(), Map.of("grapevine.network." + name, value));
    SettingsCheckTest.check(environment);
    return new Binder(
            ConfigurationPropertySources.get(environment), null, environment.getConversionService())
        .bindOrCreate("grapevine.network", NetworkProperties.class);
  }
}
