package io.grapevine.starter;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.util.ClassUtils;

/**
 * Grapevine's own auto-configurations. A build may leave out the folder of a feature, so this
 * filter skips the entries of {@code AutoConfiguration.imports} whose class is absent.
 */
final class AutoConfigurations implements AutoConfigurationImportFilter {
  private static final ClassLoader LOADER = AutoConfigurations.class.getClassLoader();

  @Override
  public boolean[] match(@Nullable String[] candidates, AutoConfigurationMetadata metadata) {
    boolean[] wanted = new boolean[candidates.length];
    for (int i = 0; i < wanted.length; i++) {
      String name = candidates[i];
      wanted[i] = name == null || !isOwn(name) || ClassUtils.isPresent(name, LOADER);
    }
    return wanted;
  }

  /** The records of settings that they declare, including those of features that are off. */
  static List<Class<?>> settings() {
    return ImportCandidates.load(AutoConfiguration.class, LOADER).getCandidates().stream()
        .filter(name -> isOwn(name) && ClassUtils.isPresent(name, LOADER))
        .map(name -> ClassUtils.resolveClassName(name, LOADER))
        .flatMap(type -> Stream.of(type.getAnnotationsByType(EnableConfigurationProperties.class)))
        .<Class<?>>flatMap(declared -> Stream.of(declared.value()))
        .toList();
  }

  private static boolean isOwn(String name) {
    return name.startsWith("io.grapevine.");
  }
}
