package io.grapevine.service;

import io.grapevine.files.PrivateFiles;
import io.grapevine.starter.settings.StartupException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.boot.origin.OriginTrackedResource;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.FileUrlResource;
import org.springframework.core.io.Resource;

/**
 * Makes the service read only the configuration files that the operator lists in {@code
 * spring.config.import}. By default Spring Boot also reads application.yaml from the working
 * directory. Settings can specify programs to run, so a file planted there could execute code.
 */
public final class SettingsFiles implements EnvironmentPostProcessor, Ordered {
  private static final String LOCATION = "spring.config.location";
  private static final String IGNORED =
      "%s in the working directory is ignored. If it is yours, start with"
          + " --spring.config.import=%<s";

  private final Log log;

  SettingsFiles(DeferredLogFactory logs) {
    this.log = logs.getLog(SettingsFiles.class);
  }

  @Override
  public int getOrder() {
    return ConfigDataEnvironmentPostProcessor.ORDER - 1;
  }

  @Override
  public void postProcessEnvironment(
      ConfigurableEnvironment environment, SpringApplication application) {
    String named =
        Stream.of(LOCATION, "spring.config.import", "spring.config.additional-location")
            .map(setting -> environment.getProperty(setting, ""))
            .collect(Collectors.joining(","));
    Stream.of("application", "config/application")
        .flatMap(name -> Stream.of(".yaml", ".yml", ".properties").map(name::concat))
        .filter(name -> new File(name).exists() && !named.contains(name))
        .map(IGNORED::formatted)
        .forEach(log::warn);
    environment
        .getPropertySources()
        .addLast(new MapPropertySource("grapevineSettings", Map.of(LOCATION, "classpath:/")));
  }

  /**
   * Rejects configuration files that other users can modify, before any setting takes effect. It
   * checks the files that were actually read, because Spring Boot also loads profile-specific
   * variants such as settings-default.yaml.
   */
  static final class OwnerCheck implements EnvironmentPostProcessor, Ordered {
    @Override
    public int getOrder() {
      return ConfigDataEnvironmentPostProcessor.ORDER + 1;
    }

    @Override
    public void postProcessEnvironment(
        ConfigurableEnvironment environment, SpringApplication application) {
      try {
        for (Path file : of(environment)) {
          PrivateFiles.requireTrusted(file);
        }
      } catch (IOException unsafe) {
        throw new StartupException(String.valueOf(unsafe.getMessage()), unsafe);
      }
    }
  }

  /** The files from which the settings were read. */
  private static List<Path> of(ConfigurableEnvironment environment) throws IOException {
    List<Path> files = new ArrayList<>();
    for (PropertySource<?> source : environment.getPropertySources()) {
      if (source instanceof OriginTrackedMapPropertySource file) {
        for (String name : file.getPropertyNames()) {
          if (file.getOrigin(name) instanceof TextResourceOrigin text
              && text.getResource() instanceof OriginTrackedResource tracked) {
            Resource resource = tracked.getResource();
            if (resource instanceof FileSystemResource || resource instanceof FileUrlResource) {
              files.add(resource.getFile().toPath());
            }
            break;
          }
        }
      }
    }
    return files;
  }
}
