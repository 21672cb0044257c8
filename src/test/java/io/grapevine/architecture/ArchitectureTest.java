package io.grapevine.architecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;

/** The rules about all classes. They run together, since reading the classes takes longest. */
@AnalyzeClasses(packages = "io.grapevine", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
  @ArchTest static final ArchTests packageArrows = ArchTests.in(PackageArrows.class);
  @ArchTest static final ArchTests pureCores = ArchTests.in(PureCores.class);
  @ArchTest static final ArchTests jobOptionFiles = ArchTests.in(JobOptionFiles.class);
}
