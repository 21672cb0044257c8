package io.grapevine.service;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;

/**
 * Turns tracing off unless a collector is configured. Without a tracer, requests have no tracing
 * overhead and log lines have no empty column for a trace id. The default of {@code
 * management.tracing.export.enabled} is whether {@code
 * management.opentelemetry.tracing.export.otlp.endpoint} is set.
 */
public final class TracingSwitch
    implements EnvironmentPostProcessor, AutoConfigurationImportFilter, EnvironmentAware {
  private static final String ENABLED = "management.tracing.export.enabled";
  private static final String ENDPOINT = "management.opentelemetry.tracing.export.otlp.endpoint";

  private @Nullable Environment environment;

  @Override
  public void postProcessEnvironment(
      ConfigurableEnvironment configured, SpringApplication application) {
    configured.getPropertySources().addLast(new ByEndpoint(configured));
  }

  @Override
  public void setEnvironment(Environment current) {
    this.environment = current;
  }

  @Override
  public boolean[] match(
      @Nullable String[] autoConfigurations, AutoConfigurationMetadata metadata) {
    boolean enabled =
        environment == null || environment.getProperty(ENABLED, Boolean.class, Boolean.TRUE);
    boolean[] wanted = new boolean[autoConfigurations.length];
    for (int i = 0; i < wanted.length; i++) {
      String name = autoConfigurations[i];
      wanted[i] = enabled || name == null || !isTracing(name);
    }
    return wanted;
  }

  private static boolean isTracing(String autoConfiguration) {
    return autoConfiguration.startsWith("org.springframework.boot.micrometer.tracing.")
        || autoConfiguration.startsWith("org.springframework.boot.opentelemetry.");
  }

  /**
   * Computes the default on each lookup, because the endpoint may come from a property source that
   * is added later. The environment is a field and not the {@code source} object, which Spring Boot
   * would search recursively.
   */
  private static final class ByEndpoint extends PropertySource<Object> {
    private final ConfigurableEnvironment configured;

    ByEndpoint(ConfigurableEnvironment configured) {
      super("grapevineTracing");
      this.configured = configured;
    }

    @Override
    public @Nullable Object getProperty(String name) {
      if (!name.equals(ENABLED)) {
        return null;
      }
      String endpoint = configured.getProperty(ENDPOINT);
      return endpoint != null && !endpoint.isBlank();
    }
  }
}
