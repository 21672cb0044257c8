package io.grapevine.cli.common;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The few peer settings that commands need without starting Spring. They are read from arguments
 * and environment variables, but not from configuration files.
 */
public record Settings(Terminal terminal, List<String> arguments) {
  private static final Pattern SETTING = Pattern.compile("(?s)--([^=]+\\.[^=]+|debug|trace)(=.*)?");

  /** Whether an argument is a Spring setting, such as {@code --server.port=9090}. */
  public static boolean isSetting(String argument) {
    return SETTING.matcher(argument).matches();
  }

  public Path identityKeyFile() {
    return terminal.folder().resolve(find("grapevine.identity.key-file").orElse("data/peer.key"));
  }

  Path accessKeyFile() {
    return terminal.folder().resolve(find("grapevine.access.key-file").orElse("data/access.key"));
  }

  List<Multiaddr> bootstrap() throws MalformedException {
    List<Multiaddr> addresses = new ArrayList<>();
    for (String text : find("grapevine.network.bootstrap").orElse("").split(",", -1)) {
      if (!text.isBlank()) {
        addresses.add(Multiaddr.parse(text.strip()));
      }
    }
    return addresses;
  }

  /** Adds a setting, unless the user has already set it. */
  public Settings withDefault(String name, Object value) {
    // Escape "${", which may occur in a docstring or command argument. Otherwise Spring would
    // resolve it as a placeholder.
    String argument = "--" + name + "=" + value.toString().replace("${", "\\${");
    return find(name).isPresent()
        ? this
        : new Settings(terminal, Stream.concat(arguments.stream(), Stream.of(argument)).toList());
  }

  private Optional<String> find(String name) {
    String prefix = "--" + name + "=";
    String variable = name.replace('.', '_').toUpperCase(Locale.ROOT);
    return arguments.stream()
        .filter(argument -> argument.startsWith(prefix))
        .map(argument -> argument.substring(prefix.length()))
        .findFirst()
        .or(() -> terminal.variable(variable.replace("-", "")))
        .or(() -> terminal.variable(variable.replace('-', '_')));
  }
}
