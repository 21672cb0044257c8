package io.grapevine.observability;

import static java.util.Objects.requireNonNullElse;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.config.NamingConvention;
import io.micrometer.prometheusmetrics.PrometheusNamingConvention;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The dashboard and the alerts ask for meters and tags that exist. */
class MonitoringFilesTest {
  private static final Path FOLDER = Path.of("helm", "grapevine", "monitoring");
  private static final Pattern SERIES = Pattern.compile("\\b(grapevine_\\w+)(?:\\{([^}]*)})?");
  private static final Pattern TAG = Pattern.compile("(\\w+)\\s*(?:=~|!~|!=|=)");

  /** Prometheus adds these to what it scrapes, and the buckets of a histogram have their bound. */
  private static final Set<String> TAGS_OF_PROMETHEUS = Set.of("instance", "job", "le");

  @ParameterizedTest
  @ValueSource(strings = {"alerts.yaml", "dashboard.json"})
  void fileAsksOnlyForMetersThatExist(String file) throws IOException {
    Map<String, Set<String>> known = tagsByName();
    String text = Files.readString(FOLDER.resolve(file)).replace("\\\"", "\"");
    List<MatchResult> series = SERIES.matcher(text).results().toList();

    assertThat(series).isNotEmpty();
    assertThat(series).extracting(found -> found.group(1)).allMatch(known::containsKey);
    for (MatchResult found : series) {
      String selector = requireNonNullElse(found.group(2), "");
      assertThat(TAG.matcher(selector).results().map(tag -> tag.group(1)))
          .as(found.group())
          .allMatch(
              tag ->
                  TAGS_OF_PROMETHEUS.contains(tag)
                      || known.getOrDefault(found.group(1), Set.of()).contains(tag));
    }
  }

  private static Map<String, Set<String>> tagsByName() {
    NamingConvention convention = new PrometheusNamingConvention();
    Map<String, Set<String>> known = new HashMap<>();
    for (GrapevineMeter meter : GrapevineMeter.values()) {
      String unit = meter.unit().isEmpty() ? null : meter.unit();
      String name = convention.name(meter.meterName(), meter.type(), unit);
      boolean hasParts =
          meter.type() == Meter.Type.TIMER || meter.type() == Meter.Type.DISTRIBUTION_SUMMARY;
      for (String part : hasParts ? List.of("_bucket", "_sum", "_count") : List.of("", "_total")) {
        known.put(name + part, Set.copyOf(meter.tagNames()));
      }
    }
    return known;
  }
}
