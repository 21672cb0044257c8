package io.grapevine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The table in {@code docs/operate/configuration.md} is made from the Javadoc of the properties
 * records, so it cannot drift.
 */
class ConfigurationTableTest {
  private static final Path PAGE = Path.of("docs/operate/configuration.md");
  private static final String START = "<!-- configuration: start -->\n";
  private static final String END = "<!-- configuration: end -->";
  private static final String RENEW =
      "renew it with: ./mvnw test -Dtest=ConfigurationTableTest -Ddocs.renew=true";

  @Test
  void pageListsEveryPropertyWithItsDefault() throws IOException {
    String page = Files.readString(PAGE);
    int start = page.indexOf(START) + START.length();
    int end = page.indexOf(END);
    assertThat(end).as("the page has the marks around the table").isGreaterThanOrEqualTo(start);
    String renewed = page.substring(0, start) + table() + page.substring(end);
    if (Boolean.getBoolean("docs.renew")) {
      Files.writeString(PAGE, renewed);
    }
    assertThat(Files.readString(PAGE)).as(RENEW).isEqualTo(renewed);
  }

  @Test
  void everyPropertyIsDescribed() throws IOException {
    for (JsonNode property : ownProperties().values()) {
      assertThat(property.path("description").asString(""))
          .as(property.path("name").asString())
          .isNotBlank();
    }
  }

  private static String table() throws IOException {
    StringBuilder table = new StringBuilder("| Property | Default | Meaning |\n|---|---|---|\n");
    ownProperties()
        .forEach(
            (name, property) ->
                table
                    .append("| `%s` | %s | ".formatted(name, shown(property.get("defaultValue"))))
                    .append(text(property.path("description").asString()))
                    .append(" |\n"));
    return table.toString();
  }

  /** Javadoc as Markdown. */
  private static String text(String description) {
    return description.replaceAll("\\s+", " ").replaceAll("\\{@code ([^}]*)}", "`$1`");
  }

  private static String shown(@Nullable JsonNode value) {
    if (value == null) {
      return "–";
    }
    String text =
        value.isArray()
            ? String.join(", ", value.valueStream().map(JsonNode::asString).toList())
            : value.asString();
    return text.isEmpty() ? "–" : "`" + text + "`";
  }

  private static SortedMap<String, JsonNode> ownProperties() throws IOException {
    SortedMap<String, JsonNode> properties = new TreeMap<>();
    ClassLoader loader = ConfigurationTableTest.class.getClassLoader();
    for (URL file :
        Collections.list(loader.getResources("META-INF/spring-configuration-metadata.json"))) {
      try (InputStream metadata = file.openStream()) {
        String json = new String(metadata.readAllBytes(), UTF_8);
        for (JsonNode property : JsonMapper.shared().readTree(json).path("properties")) {
          String name = property.path("name").asString();
          if (name.startsWith("grapevine.")) {
            properties.put(name, property);
          }
        }
      }
    }
    return properties;
  }
}
