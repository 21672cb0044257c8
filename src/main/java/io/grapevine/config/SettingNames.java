package io.grapevine.config;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.core.env.CommandLinePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The names of all settings of Grapevine, from the metadata that Spring's configuration processor
 * makes of the records. Finds names that do not exist, which Spring ignores.
 */
final class SettingNames {
  private static final String METADATA = "/META-INF/spring-configuration-metadata.json";
  private static final String PREFIX = "grapevine";

  /** First words of the settings of Spring Boot, which are not checked. */
  private static final Set<String> OF_SPRING =
      Set.of("debug", "info", "logging", "management", "server", "spring", "springdoc", "trace");

  /** The index of an entry in a list, in a property or an environment variable. */
  private static final Pattern INDEX = Pattern.compile("\\[?\\d+]?");

  private static final Pattern MAP =
      Pattern.compile("java\\.util\\.Map<java\\.lang\\.String,(.*)>");

  /** What Kubernetes sets in every container for services whose names begin with grapevine. */
  private static final Pattern OF_KUBERNETES =
      Pattern.compile(
          "GRAPEVINE(_\\w+)?_(SERVICE_HOST|SERVICE_PORT(_\\w+)?"
              + "|PORT(_\\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?)");

  private final List<Setting> settings = new ArrayList<>();
  private final Map<String, Class<?>> records = new LinkedHashMap<>();

  SettingNames() {
    // The libp2p stack reads this one as a system property, without Spring.
    try (InputStream file = SettingNames.class.getResourceAsStream(METADATA)) {
      if (file == null) {
        throw new IllegalStateException(METADATA + " is missing; build with ./mvnw");
      }
      JsonNode metadata = JsonMapper.shared().readTree(file);
      for (JsonNode group : metadata.path("groups")) {
        records.put(group.path("name").asString(), Class.forName(group.path("type").asString()));
      }
      for (JsonNode property : metadata.path("properties")) {
        settings.add(
            new Setting(
                ConfigurationPropertyName.of(property.path("name").asString()),
                property.path("type").asString()));
      }
    } catch (IOException | ClassNotFoundException stale) {
      throw new IllegalStateException(METADATA + " does not fit the classes", stale);
    }
  }

  /** The records of the settings, by the prefixes of their names. */
  Map<String, Class<?>> records() {
    return records;
  }

  /** A sentence for each name that does not exist. */
  List<String> mistakes(ConfigurableEnvironment environment) {
    List<String> mistakes = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource variables) {
        Arrays.stream(variables.getPropertyNames())
            .filter(SettingNames::isOurVariable)
            .forEach(variable -> checkVariable(variable, mistakes));
      } else if (source instanceof IterableConfigurationPropertySource properties) {
        boolean isOption = source.getUnderlyingSource() instanceof CommandLinePropertySource;
        properties.stream()
            .filter(name -> isOption ? !isOfSpring(name) : isMeantForGrapevine(name))
            .forEach(
                name ->
                    check(name, Origin.from(properties.getConfigurationProperty(name)), mistakes));
      }
    }
    return mistakes;
  }

  private static boolean isOurVariable(String variable) {
    String name = variable.toUpperCase(Locale.ROOT).replace('.', '_');
    return name.startsWith("GRAPEVINE_") && !OF_KUBERNETES.matcher(name).matches();
  }

  private static boolean isOfSpring(ConfigurationPropertyName name) {
    return !name.isEmpty() && OF_SPRING.contains(name.getElement(0, Form.UNIFORM));
  }

  /** Also if the first word is misspelt. */
  private static boolean isMeantForGrapevine(ConfigurationPropertyName name) {
    return name.getNumberOfElements() > 1 && distance(name.getElement(0, Form.DASHED), PREFIX) <= 2;
  }

  private void check(
      ConfigurationPropertyName name, @Nullable Origin origin, List<String> mistakes) {
    if (settings.stream().noneMatch(setting -> setting.covers(name))) {
      String where = origin == null || origin.toString().startsWith("\"") ? "" : " in " + origin;
      mistakes.add(unknown(name, name + where, nearest(name)));
    }
  }

  /** A variable has an underscore for each dot, and an underscore or nothing for a hyphen. */
  private void checkVariable(String variable, List<String> mistakes) {
    ConfigurationPropertyName name =
        ConfigurationPropertyName.adapt(variable.toLowerCase(Locale.ROOT).replace('_', '.'), '.');
    if (settings.stream()
        .noneMatch(setting -> setting.covers(name) || setting.withoutHyphens().covers(name))) {
      String nearest = nearest(name).replace("-", "").replace('.', '_').toUpperCase(Locale.ROOT);
      mistakes.add(unknown(name, variable + " in the environment", nearest));
    }
  }

  private String unknown(ConfigurationPropertyName name, String shown, String nearest) {
    for (Setting map : settings) {
      if (map.hasRecords() && map.name().isAncestorOf(name)) {
        String entry = name.subName(map.name().getNumberOfElements()).toString();
        return "There is no setting %s. If %s is a name of your own, write %s[%s], or choose a name without dots; in an environment variable also one without underscores."
            .formatted(name, entry, map.name(), entry);
      }
    }
    return "There is no setting %s; the nearest one is %s.".formatted(shown, nearest);
  }

  /** Prefers the same last word in another group to a similar word. */
  private String nearest(ConfigurationPropertyName given) {
    String name = given.toString();
    String last = "." + name.substring(name.lastIndexOf('.') + 1);
    return settings.stream()
        .map(setting -> setting.name().toString())
        .min(
            Comparator.comparing((String candidate) -> !candidate.endsWith(last))
                .thenComparingInt(candidate -> distance(name, candidate)))
        .orElseThrow();
  }

  /** How many characters have to be added, removed or replaced (Levenshtein). */
  private static int distance(String from, String to) {
    int[] row = new int[to.length() + 1];
    for (int column = 0; column <= to.length(); column++) {
      row[column] = column;
    }
    for (int line = 1; line <= from.length(); line++) {
      int diagonal = row[0];
      row[0] = line;
      for (int column = 1; column <= to.length(); column++) {
        int replaced = diagonal + (from.charAt(line - 1) == to.charAt(column - 1) ? 0 : 1);
        diagonal = row[column];
        row[column] = Math.min(replaced, 1 + Math.min(diagonal, row[column - 1]));
      }
    }
    return row[to.length()];
  }

  /**
   * One setting.
   *
   * @param type its Java type
   */
  private record Setting(ConfigurationPropertyName name, String type) {

    Setting withoutHyphens() {
      return new Setting(ConfigurationPropertyName.of(name.toString().replace('-', '.')), type);
    }

    /** Whether the name is that of the setting, or of an entry if it is a list or a map. */
    boolean covers(ConfigurationPropertyName given) {
      if (!name.isAncestorOf(given)) {
        return name.equals(given);
      }
      ConfigurationPropertyName entry = given.subName(name.getNumberOfElements());
      if (hasRecords()) {
        return entry.getNumberOfElements() == 1 || isMember(entry.getElement(1, Form.UNIFORM));
      }
      return MAP.matcher(type).matches()
          || (type.startsWith("java.util.") && INDEX.matcher(entry.toString()).matches());
    }

    /** Whether it is a map of records, whose members are settings too. */
    boolean hasRecords() {
      Matcher map = MAP.matcher(type);
      return map.matches() && !map.group(1).startsWith("java.");
    }

    private boolean isMember(String member) {
      try {
        return Arrays.stream(
                Class.forName(MAP.matcher(type).replaceFirst("$1")).getRecordComponents())
            .anyMatch(component -> component.getName().equalsIgnoreCase(member));
      } catch (ClassNotFoundException stale) {
        throw new IllegalStateException(METADATA + " does not fit the classes", stale);
      }
    }
  }
}
