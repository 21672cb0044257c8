package io.grapevine.service;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;

/**
 * Detects arguments of configured commands that Spring would alter before they reach the program.
 */
final class CommandArgumentsCheck {
  private static final ConfigurationPropertyName COMMANDS =
      ConfigurationPropertyName.of("grapevine.process.commands");

  /**
   * Matches an unescaped placeholder, except a plain environment variable, which Spring and a shell
   * expand in the same way.
   */
  private static final Pattern SHELL_SYNTAX =
      Pattern.compile("(?<!\\\\)\\$\\{(?![A-Z][A-Z0-9_]*})");

  private CommandArgumentsCheck() {}

  static List<String> findErrors(Environment environment) {
    List<String> mistakes = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource names) {
        names.stream()
            .filter(it -> COMMANDS.isAncestorOf(it) && it.toString().contains(".arguments"))
            .flatMap(it -> Stream.ofNullable(source.getConfigurationProperty(it)))
            .filter(it -> SHELL_SYNTAX.matcher(it.getValue().toString()).find())
            .map(
                it ->
                    it.getName()
                        + " has a ${...} that Spring would replace. Write \\${ to leave it to the"
                        + " shell.")
            .forEach(mistakes::add);
      }
    }
    return mistakes;
  }
}
