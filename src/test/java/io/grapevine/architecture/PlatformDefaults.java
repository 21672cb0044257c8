package io.grapevine.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.ArchTest;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Main code must not depend on the JVM's default locale, time zone or charset. */
final class PlatformDefaults {
  /** These mean the local time of the machine's owner. */
  private static final Set<String> WITH_LOCAL_TIME =
      Set.of("MethodHandler", "WaitText", "WorkerOutput", "WorkerProperties");

  private static final Pattern EXPLICIT_ZONE =
      Pattern.compile("(ZoneId.systemDefault|TimeZone.getDefault)\\(");

  private static final Pattern USES_DEFAULT =
      Pattern.compile(
          """
          \\.( String.(toLowerCase|toUpperCase|getBytes)\\(\\)
            | String.<init>\\(\\[B(,.int,.int)?\\)
            | ByteArrayOutputStream.toString\\(\\)
            | (InputStreamReader|OutputStreamWriter|FileReader|FileWriter|PrintStream|PrintWriter|Scanner)
                .<init>\\((?!.*(Charset|Writer))
            | Charset.defaultCharset | Locale.getDefault | Clock.systemDefaultZone
            | ((Local|Zoned|Offset)(Date|Time|DateTime)|Year|YearMonth|MonthDay).now\\(\\)
            | (DateTimeFormatter.of(Pattern|Localized)|DateTimeFormatterBuilder.toFormatter)(?!.*Locale)
            | (NumberFormat|Collator|BreakIterator).get\\w*Instance\\(\\)
            | (SimpleDateFormat|DecimalFormat|MessageFormat|Calendar|GregorianCalendar)\\.
          )
          """,
          Pattern.COMMENTS);

  /** The conversions that depend on a locale. A lone {@code %2e} or {@code %2f} is a URL escape. */
  private static final Pattern LOCALIZED =
      Pattern.compile("(?!^%2[ef]$)%(\\d+\\$)?[-#+,(<]*\\d*(\\.\\d+)?[dfegtTS]");

  private PlatformDefaults() {}

  @ArchTest
  static void callsNameTheirLocaleZoneAndCharset(JavaClasses classes) {
    assertThat(calls(classes.stream(), USES_DEFAULT)).isEmpty();
  }

  @ArchTest
  static void systemZoneIsUsedOnlyWhereLocalTimeIsMeant(JavaClasses classes) {
    var others =
        classes.stream()
            .filter(
                type -> !WITH_LOCAL_TIME.contains(type.getName().replaceAll(".*\\.|\\$.*", "")));
    assertThat(calls(others, EXPLICIT_ZONE)).isEmpty();
  }

  @ArchTest
  static void formatsOfNumbersHaveTheRootLocale(JavaClasses classes) throws IOException {
    List<String> found = new ArrayList<>();
    for (JavaClass type : classes) {
      try (InputStream file = type.getSource().orElseThrow().getUri().toURL().openStream()) {
        ClassFile.of().parse(file.readAllBytes()).methods().stream()
            .flatMap(method -> method.code().stream())
            .flatMap(code -> localizedFormats(code).stream())
            .forEach(format -> found.add(type.getName() + ": " + format));
      }
    }
    assertThat(found).as("formats that need String.format(Locale.ROOT, ...)").isEmpty();
  }

  private static Stream<String> calls(Stream<JavaClass> classes, Pattern target) {
    return classes
        .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
        .filter(call -> call.getTargetOwner().getName().startsWith("java."))
        .filter(call -> target.matcher(call.getTarget().getFullName()).find())
        .map(call -> call.getDescription());
  }

  /**
   * ArchUnit does not see string constants, so this reads the bytecode. A format is sound if the
   * code has loaded {@code Locale.ROOT} for a call that is still to come.
   */
  private static List<String> localizedFormats(CodeModel code) {
    List<String> found = new ArrayList<>();
    boolean hasRoot = false;
    for (var element : code) {
      String text =
          switch (element) {
            case ConstantInstruction constant -> constant.constantValue().toString();
            case InvokeDynamicInstruction concatenation -> concatenation.bootstrapArgs().toString();
            default -> "";
          };
      if (element instanceof FieldInstruction field
          && field.owner().name().equalsString("java/util/Locale")) {
        hasRoot = field.name().equalsString("ROOT");
      } else if (element instanceof InvokeInstruction call
          && call.type().stringValue().contains("java/util/Locale")) {
        hasRoot = false;
      } else if (!hasRoot
          && text.contains("%")
          && LOCALIZED.matcher(text.replace("%%", "")).find()) {
        found.add(text);
      }
    }
    return found;
  }
}
