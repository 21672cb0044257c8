package io.grapevine.os;

import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The folders in which programs keep a user's files. Grapevine uses them on all systems.
 *
 * @see <a href="https://specifications.freedesktop.org/basedir-spec/latest/">XDG Base Directory
 *     Specification</a>
 */
public enum BaseDirectory {
  CACHE("XDG_CACHE_HOME", ".cache"),
  CONFIG("XDG_CONFIG_HOME", ".config"),
  DATA("XDG_DATA_HOME", ".local/share"),
  STATE("XDG_STATE_HOME", ".local/state");

  private final String variable;
  private final String standard;

  BaseDirectory(String variable, String standard) {
    this.variable = variable;
    this.standard = standard;
  }

  /**
   * Resolves this folder for a user. A relative path in the environment variable is invalid, and is
   * ignored.
   */
  public Path of(Path home, Function<String, @Nullable String> environment) {
    String value = environment.apply(variable);
    return value != null && Path.of(value).isAbsolute() ? Path.of(value) : home.resolve(standard);
  }
}
