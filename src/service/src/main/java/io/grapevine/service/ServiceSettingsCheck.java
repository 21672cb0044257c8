package io.grapevine.service;

import io.grapevine.rest.RestProperties;
import io.grapevine.rest.access.AccessProperties;
import io.grapevine.service.settings.CallbackProperties;
import io.grapevine.service.settings.HttpProperties;
import io.grapevine.service.settings.ProcessProperties;
import io.grapevine.starter.settings.SettingsCheck;
import io.grapevine.work.http.AllowedTarget;
import jakarta.validation.Validation;
import jakarta.validation.Validator;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.hibernate.validator.messageinterpolation.ParameterMessageInterpolator;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/**
 * Runs the {@link SettingsCheck} before the service starts, including the settings of the HTTP API.
 */
final class ServiceSettingsCheck
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  private static final String TOKENS = "spring.security.oauth2.resourceserver.jwt.";
  private static final int MAX_PORT = 65_535;

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    context.getBeanFactory().registerSingleton("requestValidator", validator());
    context
        .getEnvironment()
        .getConversionService()
        .addConverter(String.class, AllowedTarget.class, AllowedTarget::parse);
    new SettingsCheck()
        .checkProcess(
            context,
            List.of(
                AccessProperties.class,
                CallbackProperties.class,
                HttpProperties.class,
                ProcessProperties.class,
                RestProperties.class),
            serverMistakes(context.getEnvironment()));
  }

  /** Creates the validator that Spring MVC uses for request parameters. */
  static Validator validator() {
    return Validation.byDefaultProvider()
        .configure()
        .ignoreXmlConfiguration()
        // The default interpolator would load the Expression Language.
        .messageInterpolator(new ParameterMessageInterpolator(Set.of(), Locale.ENGLISH, false))
        .buildValidatorFactory()
        .getValidator();
  }

  private static List<String> serverMistakes(Environment environment) {
    Binder binder = Binder.get(environment);
    List<String> mistakes = new ArrayList<>(CommandArgumentsCheck.findErrors(environment));
    if (binder.bind("server.port", Integer.class).orElse(0) > MAX_PORT) {
      mistakes.add("server.port must be at most %s.".formatted(MAX_PORT));
    }
    // Without an audience the peer would accept tokens that are meant for another service.
    if (Stream.of("issuer-uri", "jwk-set-uri", "public-key-location")
            .anyMatch(name -> environment.containsProperty(TOKENS + name))
        && binder.bind(TOKENS + "audiences", String[].class).orElse(new String[0]).length == 0) {
      mistakes.add(
          "OIDC tokens are accepted, but %saudiences is not set; set the audience that the issuer writes into tokens for this peer."
              .formatted(TOKENS));
    }
    return mistakes;
  }
}
