package io.grapevine.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.CacheMode;
import com.tngtech.archunit.lang.ArchRule;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The libp2p stack measures time with a monotonic clock. */
@AnalyzeClasses(
    packages = "io.grapevine.libp2p",
    importOptions = {ImportOption.DoNotIncludeTests.class, WithoutTestJars.class},
    cacheMode = CacheMode.PER_CLASS)
class StackArchTest {

  /** The wall clock numbers what must grow across restarts. */
  private static final Set<String> WALL_CLOCK_READERS =
      Set.of("io.grapevine.libp2p.host.Host", "io.grapevine.libp2p.pubsub.PubSub");

  private static final Map<String, Set<String>> WALL_CLOCK =
      Map.of(
          Instant.class.getName(), Set.of("now"),
          InstantSource.class.getName(), Set.of("system"),
          Clock.class.getName(), Set.of("systemUTC", "systemDefaultZone", "system"),
          System.class.getName(), Set.of("currentTimeMillis"));

  @ArchTest
  static final ArchRule onlyWhatGrowsAcrossRestartsReadsTheWallClock =
      noClasses()
          .that(
              describe(
                  "are not " + WALL_CLOCK_READERS,
                  (JavaClass type) -> !WALL_CLOCK_READERS.contains(type.getName())))
          .should()
          .accessTargetWhere(
              describe(
                  "reads the wall clock",
                  (JavaAccess<?> access) ->
                      WALL_CLOCK
                          .getOrDefault(access.getTargetOwner().getName(), Set.of())
                          .contains(access.getName())));

  @Test
  void ruleFindsAClassThatBreaksIt() {
    var offender = new ClassFileImporter().importClasses(WallClockReader.class);

    assertThat(onlyWhatGrowsAcrossRestartsReadsTheWallClock.evaluate(offender).hasViolation())
        .isTrue();
  }

  private static final class WallClockReader {
    @Override
    public String toString() {
      return Instant.now().toString();
    }
  }
}
