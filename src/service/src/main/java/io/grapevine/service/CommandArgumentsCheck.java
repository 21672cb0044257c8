package io.grapevine.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.Environment;

/**
 * Finds the arguments of configured commands that would not reach the program as they are written.
 */
final class CommandArgumentsCheck {
  private static final ConfigurationPropertyName COMMANDS =
      ConfigurationPropertyName.of("grapevine.process.commands");

  /** Only a plain environment variable means the same to Spring and to a shell. */
  private static final Pattern SHELL_SYNTAX =
      Pattern.compile("(?<!\\\\)\\$\\{(?![A-Z][A-Z0-9_]*})");

  private CommandArgumentsCheck() {}

  static List<String> mistakes(Environment environment) {
    List<String> mistakes = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource names) {
        names.stream()
            .filter(it -> COMMANDS.isAncestorOf(it) && it.toString().contains(".arguments"))
            .flatMap(it -> Stream.ofNullable(source.getConfigurationProperty(it)))
            .forEach(it -> mistakeIn(it).ifPresent(mistakes::add));
      }
    }
    return mistakes;
  }

  private static Optional<String> mistakeIn(ConfigurationProperty argument) {
    if (SHELL_SYNTAX.matcher(argument.getValue().toString()).find()) {
      return Optional.of(
          argument.getName()
              + " has a ${...} that Spring would replace. Write \\${ to leave it to the shell.");
    }
    return isChangedByYaml(argument)
        ? Optional.of(argument.getName() + " would be changed by YAML. Put it in quotes.")
        : Optional.empty();
  }

  /** YAML 1.1 reads 16:9 as 969, off as false, and null as nothing, but leaves -9 as it is. */
  private static boolean isChangedByYaml(ConfigurationProperty argument) {
    String value = argument.getValue().toString();
    if ((argument.getValue() instanceof CharSequence && !value.isEmpty())
        || !(argument.getOrigin() instanceof PropertySourceOrigin source
            && source.getOrigin() instanceof TextResourceOrigin origin)
        || origin.getResource() == null
        || origin.getLocation() == null) {
      return false;
    }
    try {
      String line =
          origin
              .getResource()
              .getContentAsString(UTF_8)
              .lines()
              .skip(origin.getLocation().getLine())
              .findFirst()
              .orElse("");
      return !line.matches(
          ".{%s}%s([\\s,\\]'\"].*)?"
              .formatted(origin.getLocation().getColumn(), Pattern.quote(value)));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
