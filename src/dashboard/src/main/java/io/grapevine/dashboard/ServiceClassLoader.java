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
 * Loads the service and its libraries from the jars inside this module's jar. So the application
 * sees neither Spring MVC nor Spring Security, and the service sees none of the application's
 * resources.
 */
final class ServiceClassLoader extends URLClassLoader {
  private static final ClassLoader APPLICATION = ServiceClassLoader.class.getClassLoader();

  /** The peer, and the libraries in its signatures. The pom leaves their jars out. */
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
   * These are shared too, but the service's libraries need a few that an older Spring Boot does not
   * bring. Only those come from the nested jar.
   */
  private static final String ANNOTATIONS = "com.fasterxml.jackson.annotation.";

  static {
    registerAsParallelCapable();
  }

  private final Path directory;

  ServiceClassLoader() throws IOException {
    super("grapevine-dashboard", new URL[0], getPlatformClassLoader());
    // Only this user can enter it.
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

  /** Spring reads the class files of the interfaces that its components implement. */
  @Override
  public @Nullable URL findResource(String name) {
    URL own = super.findResource(name);
    return own == null && name.endsWith(".class") && isShared(name.replace('/', '.'))
        ? APPLICATION.getResource(name)
        : own;
  }

  /** The inherited method would later close the application's jar, if the resource is in that. */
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
