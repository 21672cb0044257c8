package io.grapevine.starter;

import io.grapevine.starter.settings.StartupException;
import io.grapevine.work.WorkHandler;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.stream.Stream;

/**
 * Loads {@link WorkHandler} implementations from jar files with {@link ServiceLoader}. This adds
 * work types in Java to the unchanged service; an application that embeds a peer declares beans
 * instead.
 */
final class WorkTypeJars {
  private WorkTypeJars() {}

  /**
   * Makes one handler for each service. Its class loader lives as long as the process.
   *
   * @param paths jar files, or folders of them
   * @throws StartupException if one is not there, has no such service, or cannot make it
   */
  static List<WorkHandler> load(List<Path> paths) {
    List<WorkHandler> handlers = new ArrayList<>();
    for (Path path : paths) {
      try {
        URLClassLoader loader =
            new URLClassLoader(
                path.getFileName().toString(), urls(path), WorkHandler.class.getClassLoader());
        int before = handlers.size();
        ServiceLoader.load(WorkHandler.class, loader).forEach(handlers::add);
        if (handlers.size() == before) {
          throw unusable(path, "META-INF/services/" + WorkHandler.class.getName() + " is missing");
        }
      } catch (IOException | ServiceConfigurationError | LinkageError broken) {
        throw unusable(path, String.valueOf(broken.getMessage()));
      }
    }
    return handlers;
  }

  private static URL[] urls(Path path) throws IOException {
    List<URL> urls = new ArrayList<>();
    if (Files.isDirectory(path)) {
      try (Stream<Path> files = Files.list(path)) {
        for (Path jar : files.filter(file -> file.toString().endsWith(".jar")).sorted().toList()) {
          urls.add(jar.toUri().toURL());
        }
      }
    } else if (Files.isReadable(path)) {
      urls.add(path.toUri().toURL());
    } else {
      throw new IOException("there is no such file");
    }
    return urls.toArray(URL[]::new);
  }

  private static StartupException unusable(Path path, String reason) {
    return new StartupException(
        "grapevine.work-type-jars names %s, which has no work type: %s".formatted(path, reason));
  }
}
