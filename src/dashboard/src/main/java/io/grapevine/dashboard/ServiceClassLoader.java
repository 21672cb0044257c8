package io.grapevine.dashboard;

import io.grapevine.files.TemporaryFolders;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.util.ClassUtils;
import org.springframework.util.FileSystemUtils;

/**
 * Loads the service and its libraries from the jars nested in this module's jar. This hides Spring
 * MVC and Spring Security from the application, and hides the application's resources from the
 * service.
 */
final class ServiceClassLoader extends URLClassLoader {
  private static final ClassLoader APPLICATION = ServiceClassLoader.class.getClassLoader();

  /**
   * Packages loaded from the application's class path: the peer, and the libraries that appear in
   * its API. The POM excludes them from the nested jars.
   */
  private static final List<String> SHARED =
      List.of(
          "io.grapevine.",
          "com.google.protobuf.",
          "org.slf4j.",
          "org.springframework.dao.",
          "org.springframework.jdbc.",
          "tools.jackson.core.",
          "tools.jackson.databind.");

  /**
   * Jackson's annotations are also shared with the application. Older Spring Boot versions lack a
   * few that the service's libraries need, and only those are loaded from the nested jar.
   */
  private static final String ANNOTATIONS = "com.fasterxml.jackson.annotation.";

  static {
    registerAsParallelCapable();
  }

  private final Path directory;

  ServiceClassLoader() throws IOException {
    super("grapevine-dashboard", new URL[0], getPlatformClassLoader());
    // The directory is accessible only to the current user.
    directory = TemporaryFolders.create();
  }

  void unpack() throws IOException {
    var resources = new PathMatchingResourcePatternResolver(APPLICATION);
    for (Resource jar : resources.getResources("classpath:io/grapevine/dashboard/lib/*.jar")) {
      Path file = directory.resolve(Objects.requireNonNull(jar.getFilename()));
      try (InputStream content = jar.getInputStream()) {
        Files.copy(content, file);
      }
      addURL(file.toUri().toURL());
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    if (name.startsWith(ANNOTATIONS) && ClassUtils.isPresent(name, APPLICATION)) {
      return APPLICATION.loadClass(name);
    }
    try {
      return super.findClass(name);
    } catch (ClassNotFoundException absent) {
      if (isShared(name)) {
        return APPLICATION.loadClass(name);
      }
      throw absent;
    }
  }

  /**
   * Also finds shared class files, because Spring's component scan reads the class files of the
   * interfaces that a component implements.
   */
  @Override
  public @Nullable URL findResource(String name) {
    URL own = super.findResource(name);
    return own == null && name.endsWith(".class") && isShared(name.replace('/', '.'))
        ? APPLICATION.getResource(name)
        : own;
  }

  /**
   * Delegates shared resources to the application's loader. The inherited method would close the
   * application's jar when this loader is closed.
   */
  @Override
  public @Nullable InputStream getResourceAsStream(String name) {
    return super.findResource(name) == null && findResource(name) != null
        ? APPLICATION.getResourceAsStream(name)
        : super.getResourceAsStream(name);
  }

  private static boolean isShared(String className) {
    return SHARED.stream().anyMatch(className::startsWith);
  }

  @Override
  public void close() throws IOException {
    super.close();
    FileSystemUtils.deleteRecursively(directory);
  }
}
