package io.grapevine.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.ArchTest;
import io.grapevine.testing.Features;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.assertj.core.api.SoftAssertions;

/** Holds the table of packages in {@code docs/architecture.md} against the compiled classes. */
class DocumentedArrows {
  private static final Pattern ROW = Pattern.compile("(?m)^\\| `([a-z0-9]+)` \\|.*\\|(.*)\\|$");
  private static final Pattern NAME = Pattern.compile("`(\\w+)`");
  private static final Pattern TOP_LEVEL = Pattern.compile("io\\.grapevine\\.(\\w+).*");

  @ArchTest
  static void packagesUseWhatTheTableSays(JavaClasses all) throws IOException {
    Map<String, Set<String>> arrows = arrows(all);
    Map<String, String> table = table();
    assertThat(table.keySet()).containsAll(arrows.keySet());

    SoftAssertions softly = new SoftAssertions();
    Set<String> above = new TreeSet<>();
    table.forEach(
        (name, uses) -> {
          Set<String> used = arrows.getOrDefault(name, Set.of());
          softly.assertThat(above).as("packages above %s", name).containsAll(used);
          if (!uses.contains("all above")) {
            softly
                .assertThat(used)
                .as("packages that %s uses", name)
                .containsExactlyInAnyOrderElementsOf(
                    NAME.matcher(uses).results().map(one -> one.group(1)).toList());
          }
          if (!Features.ALL.contains(name)) {
            softly.assertThat(arrows).containsKey(name);
            above.add(name);
          }
        });
    softly.assertAll();
  }

  /** The last column by the package, in the order of the rows. */
  private static Map<String, String> table() throws IOException {
    Map<String, String> rows = new LinkedHashMap<>();
    String page = Files.readString(Path.of("docs/architecture.md"));
    for (MatchResult row : ROW.matcher(page).results().toList()) {
      rows.put(row.group(1), row.group(2));
    }
    return rows;
  }

  private static Map<String, Set<String>> arrows(JavaClasses all) {
    Map<String, Set<String>> arrows = new TreeMap<>();
    for (JavaClass type : all) {
      Optional<String> origin = topLevel(type);
      if (origin.isPresent()) {
        Set<String> used = arrows.computeIfAbsent(origin.get(), _ -> new TreeSet<>());
        type.getDirectDependenciesFromSelf()
            .forEach(arrow -> topLevel(arrow.getTargetClass()).ifPresent(used::add));
        used.remove(origin.get());
        used.remove("os");
      }
    }
    return arrows;
  }

  private static Optional<String> topLevel(JavaClass type) {
    return TOP_LEVEL.matcher(type.getPackageName()).results().map(it -> it.group(1)).findFirst();
  }
}
