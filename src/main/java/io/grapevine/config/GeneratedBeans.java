package io.grapevine.config;

import java.net.URL;
import java.util.Set;
import org.springframework.aot.AotDetector;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginTrackedResource;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.io.ClassPathResource;

/**
 * Starts the service with the bean definitions that Spring AOT generated during the build, which
 * saves a quarter of the start-up time. Those definitions fix the outcome of every
 * {@code @Conditional} to what the settings in the jar gave. If the operator sets a property that a
 * condition may read, the service therefore starts without them.
 *
 * @see <a href="https://docs.spring.io/spring-framework/reference/core/aot.html">Ahead of Time
 *     Optimizations</a>
 */
public final class GeneratedBeans implements EnvironmentPostProcessor {
  private static final String DEFINITIONS =
      "/io/grapevine/GrapevineApplication__BeanFactoryRegistrations.class";

  private static final Set<String> FRAMEWORK =
      Set.of("spring", "management", "springdoc", "server");

  /** Properties of Spring Boot that no condition reads. */
  private static final Set<String> HARMLESS =
      Set.of(
          "spring.application",
          "spring.config",
          "spring.profiles",
          "server.address",
          "server.port");

  @Override
  public void postProcessEnvironment(
      ConfigurableEnvironment environment, SpringApplication application) {
    if (areInJar() && !decidesAnew(environment)) {
      SpringProperties.setFlag(AotDetector.AOT_ENABLED);
    }
  }

  /**
   * Definitions in target/classes are ignored, since the classes may have been recompiled after
   * them.
   */
  private static boolean areInJar() {
    URL definitions = GeneratedBeans.class.getResource(DEFINITIONS);
    return definitions != null && definitions.getProtocol().equals("jar");
  }

  static boolean decidesAnew(ConfigurableEnvironment environment) {
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource properties
          && properties.stream().anyMatch(name -> isDecisive(name) && !isInJar(properties, name))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isDecisive(ConfigurationPropertyName name) {
    if (name.getNumberOfElements() < 2) {
      return false;
    }
    String first = name.getElement(0, Form.UNIFORM);
    // The switch of a feature decides whether its beans exist.
    return first.equals("grapevine")
        ? name.getLastElement(Form.UNIFORM).equals("enabled")
        : FRAMEWORK.contains(first) && !HARMLESS.contains(name.chop(2).toString());
  }

  private static boolean isInJar(
      ConfigurationPropertySource properties, ConfigurationPropertyName name) {
    return Origin.from(properties.getConfigurationProperty(name)) instanceof PropertySourceOrigin in
        && in.getOrigin() instanceof TextResourceOrigin text
        && text.getResource() instanceof OriginTrackedResource file
        && file.getResource() instanceof ClassPathResource;
  }
}
