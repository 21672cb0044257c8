package io.grapevine.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.ArchTest;
import io.grapevine.job.JobOptions;
import io.grapevine.rest.model.OptionsView;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A new option of a job touches four Java files: the value, its JSON form, the digest of a request,
 * and the class that acts on it. These rules find a fifth file that would have to name it, and one
 * of the first three that lacks it.
 */
class JobOptionFiles {
  private static final List<String> OPTIONS =
      Stream.of(JobOptions.class.getRecordComponents()).map(RecordComponent::getName).toList();

  /** The files that name every option. */
  private static final Set<String> CARRIERS = Set.of("JobOptions", "OptionsView", "JobRequest");

  @ArchTest
  static void threeFilesReadEveryOptionAndNoOtherMoreThanHalf(JavaClasses classes) {
    Map<String, Set<String>> read = optionsByFile(classes.get(JobOptions.class));
    read.values().removeIf(options -> options.size() <= OPTIONS.size() / 2);

    assertThat(read).containsOnlyKeys(CARRIERS);
    read.forEach((file, options) -> assertThat(options).as(file).containsAll(OPTIONS));
  }

  @ArchTest
  static void twoFilesSetEveryOptionAndNoOtherMoreThanHalf(JavaClasses classes) {
    Map<String, Set<String>> set = optionsByFile(classes.get(JobOptions.Builder.class));
    set.values().removeIf(options -> options.size() <= OPTIONS.size() / 2);

    assertThat(set).containsOnlyKeys("JobOptions", "OptionsView");
    set.forEach((file, options) -> assertThat(options).as(file).containsAll(OPTIONS));
  }

  @ArchTest
  static void constructorsWithEveryOptionAreCalledInTheirOwnFiles(JavaClasses classes) {
    for (Class<?> type : List.of(JobOptions.class, OptionsView.class)) {
      assertThat(classes.get(type).getConstructorCallsToSelf())
          .extracting(JobOptionFiles::file)
          .containsOnly(type.getSimpleName());
    }
  }

  @ArchTest
  static void optionThatOneClassActsOnIsInFourFiles(JavaClasses classes) {
    Map<String, Set<String>> read = optionsByFile(classes.get(JobOptions.class));
    read.values().removeIf(options -> !options.contains("hedged"));

    assertThat(read).containsOnlyKeys("JobOptions", "OptionsView", "JobRequest", "JobAttempts");
  }

  /**
   * For each file, the options whose methods of this type it calls, or whose fields the record
   * reads to copy itself.
   */
  private static Map<String, Set<String>> optionsByFile(JavaClass type) {
    return type.getAccessesToSelf().stream()
        .filter(access -> OPTIONS.contains(access.getName()))
        .filter(
            access ->
                !access.getOriginOwner().equals(type)
                    || access.getOrigin().getName().equals("toBuilder"))
        .collect(
            Collectors.groupingBy(
                JobOptionFiles::file, Collectors.mapping(JavaAccess::getName, Collectors.toSet())));
  }

  private static String file(JavaAccess<?> access) {
    return access.getSourceCodeLocation().getSourceFileName().replace(".java", "");
  }
}
