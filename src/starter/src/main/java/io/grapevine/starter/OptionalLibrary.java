package io.grapevine.starter;

import java.util.List;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;

/**
 * A dependency that is optional in Grapevine's pom. The service has all of them, but an application
 * that embeds a peer must add those that its settings call for.
 *
 * @param coordinates the Maven group and artifact
 * @param marker the name of a class in the library
 */
public record OptionalLibrary(String coordinates, String marker) {
  /** Spring's {@code RestClient} switches to this client as soon as it is on the class path. */
  public static final OptionalLibrary HTTP_CLIENT =
      new OptionalLibrary(
          "org.apache.httpcomponents.client5:httpclient5", OptionalLibrary.HTTP_CLIENT_MARKER);

  static final String HTTP_CLIENT_MARKER = "org.apache.hc.client5.http.impl.classic.HttpClients";

  /**
   * Checks that the libraries for a setting are on the class path.
   *
   * @throws StartupException that names the missing ones
   */
  public static void require(String setting, OptionalLibrary... libraries) {
    ClassLoader loader = OptionalLibrary.class.getClassLoader();
    List<String> missing =
        Stream.of(libraries)
            .filter(library -> !ClassUtils.isPresent(library.marker, loader))
            .map(OptionalLibrary::coordinates)
            .toList();
    if (!missing.isEmpty()) {
      throw new StartupException(
          "%s needs further libraries. Add these dependencies: %s."
              .formatted(setting, String.join(", ", missing)));
    }
  }
}
