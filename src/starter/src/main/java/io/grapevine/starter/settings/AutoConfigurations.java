package io.grapevine.starter.settings;

import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.util.ClassUtils;

/**
 * Finds Grapevine's auto-configurations on the class path: the peer's, and those of the built-in
 * work types.
 */
public final class AutoConfigurations {
  private static final ClassLoader LOADER = AutoConfigurations.class.getClassLoader();

  private AutoConfigurations() {}

  /** Returns the {@code @ConfigurationProperties} records that these auto-configurations enable. */
  public static List<Class<?>> settings() {
    return ImportCandidates.load(AutoConfiguration.class, LOADER).getCandidates().stream()
        .filter(name -> name.startsWith("io.grapevine."))
        .map(name -> ClassUtils.resolveClassName(name, LOADER))
        .flatMap(type -> Stream.of(type.getAnnotationsByType(EnableConfigurationProperties.class)))
        .<Class<?>>flatMap(declared -> Stream.of(declared.value()))
        .toList();
  }
}
