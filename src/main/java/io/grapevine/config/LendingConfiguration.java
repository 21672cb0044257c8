package io.grapevine.config;

import io.grapevine.coordination.PrivateFiles;
import io.grapevine.rest.access.AccessProperties;
import io.grapevine.work.run.Lending;
import java.io.IOException;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Commands of other machines. Their files are beside the identity of the peer. */
@Configuration(proxyBeanMethods = false)
class LendingConfiguration {
  @Bean
  Lending lending(IdentityProperties identity, AccessProperties access) {
    try {
      PrivateFiles.createDirectoryOf(identity.keyFile());
      return new Lending(identity.keyFile().resolveSibling("lending.json"), access.open());
    } catch (IOException unusable) {
      throw new StartupException(String.valueOf(unusable.getMessage()), unusable);
    }
  }
}
