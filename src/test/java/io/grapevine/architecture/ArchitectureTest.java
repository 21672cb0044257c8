package io.grapevine.architecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.junit.CacheMode;

/**
 * The rules about all classes. They run together, since reading the classes takes longest. The
 * classes are not kept afterwards: they would slow each full collection of later tests.
 */
@AnalyzeClasses(
    packages = "io.grapevine",
    importOptions = {ImportOption.DoNotIncludeTests.class, WithoutTestJars.class},
    cacheMode = CacheMode.PER_CLASS)
class ArchitectureTest {
  @ArchTest static final ArchTests packageArrows = ArchTests.in(PackageArrows.class);
  @ArchTest static final ArchTests pureCores = ArchTests.in(PureCores.class);

  @ArchTest static final ArchTests platformDefaults = ArchTests.in(PlatformDefaults.class);
}
