package io.grapevine.cli.client;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The settings that a command shares with the peer: options such as {@code --server.port=9090}, and
 * environment variables such as {@code SERVER_PORT}. Configuration files are not read.
 *
 * @param options the arguments that begin with two dashes, as they were given
 */
public record Settings(List<String> options, Map<String, String> environment) {
  /**
   * The value of a setting, from the last option that has it or else from the environment.
   *
   * @param name as in a configuration file, for example {@code grapevine.identity.key-file}
   */
  public Optional<String> find(String name) {
    String prefix = "--" + name + "=";
    for (String option : options.reversed()) {
      if (option.startsWith(prefix)) {
        return Optional.of(option.substring(prefix.length()));
      }
    }
    String variable = name.replace("-", "").replace('.', '_').toUpperCase(Locale.ROOT);
    return Optional.ofNullable(environment.get(variable)).filter(value -> !value.isBlank());
  }
}
