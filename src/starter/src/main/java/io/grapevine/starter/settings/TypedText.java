package io.grapevine.starter.settings;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.UserText;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin.Location;
import org.springframework.core.io.Resource;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Compares a setting that takes text with what its file says. YAML 1.1 reads {@code 3.10} as 3.1,
 * {@code NO} as false, {@code ~} as nothing and {@code 16:9} as 969, and Spring reads a properties
 * file as ISO 8859-1. Text that survives, such as {@code 2} or {@code true}, needs no quotes.
 */
final class TypedText {
  private static final List<Tag> CONVERTED = List.of(Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.NULL);

  private TypedText() {}

  /** Returns a sentence if the setting is not what was typed. It never shows the value. */
  static Optional<String> findChange(ConfigurationProperty setting) {
    if (!(setting.getOrigin() instanceof PropertySourceOrigin source
        && source.getOrigin() instanceof TextResourceOrigin origin)) {
      return Optional.empty();
    }
    Resource file = origin.getResource();
    Location place = origin.getLocation();
    if (file == null || place == null) {
      return Optional.empty();
    }
    String name = source.getPropertyName();
    Object value = setting.getValue();
    try {
      if (String.valueOf(file.getFilename()).endsWith(".properties")) {
        return isMisdecoded(file, value.toString())
            ? Optional.of(
                name
                    + " is saved as UTF-8, but Spring reads a .properties file as ISO 8859-1. Use a"
                    + " YAML file, or \\u escapes.")
            : Optional.empty();
      }
      // Spring puts a key that is not a string in brackets.
      return value instanceof CharSequence text && !text.isEmpty() && !name.contains("[")
          ? Optional.empty()
          : findChangeInYaml(file, place, name, value.toString());
    } catch (IOException _) {
      return Optional.empty(); // A properties file need not be UTF-8.
    }
  }

  private static Optional<String> findChangeInYaml(
      Resource file, Location place, String name, String value) throws IOException {
    List<ScalarNode> path =
        StreamSupport.stream(
                new Yaml().composeAll(new StringReader(textOf(file))).spliterator(), false)
            .flatMap(document -> pathTo(place, document).stream())
            .toList();
    for (int step = 0; step < path.size(); step++) {
      String typed = path.get(step).getValue();
      boolean isValue = step == path.size() - 1;
      Tag tag = path.get(step).getTag();
      // A list's element that is left blank, or is only a comment such as #ff0000, is not "".
      boolean isBlankElement = tag.equals(Tag.NULL) && name.matches(".*\\[[0-9]+]");
      if (CONVERTED.contains(tag)
          && !(isValue
              ? typed.equals(value) && !isBlankElement
              : name.contains("[" + typed + "]"))) {
        return Optional.of(
            isValue
                ? name + " takes text, which YAML would change. Put it in quotes."
                : "YAML has changed the key %s in %s. Put it in quotes.".formatted(typed, name));
      }
    }
    return Optional.empty();
  }

  /** Returns the keys that lead to the scalar at a place, and then that scalar. */
  private static List<ScalarNode> pathTo(Location place, Node node) {
    Stream<List<ScalarNode>> paths =
        switch (node) {
          case ScalarNode scalar
              when scalar.getStartMark().getLine() == place.getLine()
                  && scalar.getStartMark().getColumn() == place.getColumn() ->
              Stream.of(List.of(scalar));
          case SequenceNode list -> list.getValue().stream().map(it -> pathTo(place, it));
          case MappingNode map ->
              map.getValue().stream()
                  .map(it -> after(it.getKeyNode(), pathTo(place, it.getValueNode())));
          default -> Stream.empty();
        };
    return paths.filter(it -> !it.isEmpty()).findFirst().orElse(List.of());
  }

  private static List<ScalarNode> after(Node key, List<ScalarNode> rest) {
    return key instanceof ScalarNode first && !rest.isEmpty()
        ? Stream.concat(Stream.of(first), rest.stream()).toList()
        : rest;
  }

  private static boolean isMisdecoded(Resource file, String value) throws IOException {
    String meant = new String(value.getBytes(ISO_8859_1), UTF_8);
    return ISO_8859_1.newEncoder().canEncode(value)
        && !meant.equals(value)
        && textOf(file).contains(meant);
  }

  private static String textOf(Resource file) throws IOException {
    return UserText.of(file.getContentAsByteArray());
  }
}
