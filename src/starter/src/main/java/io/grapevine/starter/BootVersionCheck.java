package io.grapevine.starter;

import io.grapevine.starter.settings.StartupException;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Fails fast on an unsupported Spring Boot version, before a missing class causes an obscure error.
 */
final class BootVersionCheck
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  @Override
  public void initialize(ConfigurableApplicationContext context) {
    String version = String.valueOf(SpringBootVersion.getVersion());
    // Version 4.0.0 has Jackson 3.0.2, on which generating a schema fails for unannotated members.
    if (version.matches("[123]\\..*|4\\.0\\.0(-.*)?")) {
      throw new StartupException(
          "Grapevine needs Spring Boot 4.0.1 or later, but this application has %s."
              .formatted(version));
    }
  }
}
