import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Fails if a name in {@code -Dtest} or {@code -Dit.test} matches no test source: {@code java
 * src/build/java/CheckTestNames.java FOLDER NAMES}.
 *
 * <p>Surefire cannot check this, because it sees one module at a time, and most modules do not have
 * the named test. Exclusions and regular expressions are not checked.
 */
final class CheckTestNames {
  private static final Pattern SUPERCLASS = Pattern.compile("\\bclass \\w+\\s+extends\\s+(\\w+)");

  private CheckTestNames() {}

  public static void main(String... arguments) throws IOException {
    List<Path> sources = testSources(Path.of(arguments[0]));
    List<Path> superclasses = testSources(Path.of("src"));
    for (String name : arguments[1].strip().split("\\s*,\\s*")) {
      boolean isChecked = !name.isEmpty() && !name.startsWith("!") && !name.contains("%regex[");
      if (isChecked && !exists(name, sources, superclasses)) {
        System.err.printf("[ERROR] No test below %s is called %s.%n", arguments[0], name);
        System.exit(1);
      }
    }
  }

  /** A name has the form {@code package.Class$Nested#method+method}, with wildcards. */
  private static boolean exists(String name, List<Path> sources, List<Path> superclasses)
      throws IOException {
    String[] classAndMethods = name.split("#", 2);
    String[] classes = classAndMethods[0].replaceFirst("\\.(java|class)$", "").split("\\$");
    String file = classes[0].isEmpty() ? "*" : classes[0].replace('.', '/');
    List<Path> named = matching(sources, file);
    List<String> declarations = new ArrayList<>();
    for (int i = 1; i < classes.length; i++) {
      declarations.add("class " + regex(classes[i], "\\w") + "\\b");
    }
    if (classAndMethods.length > 1) {
      for (String method : classAndMethods[1].split("\\+")) {
        declarations.add(" " + regex(method.replaceFirst("[(\\[].*", ""), "\\w") + "\\(");
      }
    }
    String text = declarations.isEmpty() ? "" : withSuperclasses(named, superclasses);
    return !named.isEmpty()
        && declarations.stream().allMatch(one -> Pattern.compile(one).matcher(text).find());
  }

  /** Returns the text of these sources and of the classes from which they inherit tests. */
  private static String withSuperclasses(List<Path> named, List<Path> all) throws IOException {
    List<Path> files = new ArrayList<>(named);
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < files.size(); i++) {
      String source = Files.readString(files.get(i));
      text.append(source);
      for (var superclass : SUPERCLASS.matcher(source).results().toList()) {
        matching(all, superclass.group(1)).stream()
            .filter(file -> !files.contains(file))
            .forEach(files::add);
      }
    }
    return text.toString();
  }

  private static List<Path> matching(List<Path> sources, String glob) {
    Pattern pattern = Pattern.compile(".*/" + regex(glob, "[^/]") + "\\.java");
    return sources.stream().filter(file -> pattern.matcher(slashed(file)).matches()).toList();
  }

  private static String regex(String glob, String character) {
    return Pattern.quote(glob)
        .replace("?", "\\E" + character + "\\Q")
        .replace("**/", "\\E(.+/)?\\Q")
        .replace("*", "\\E" + character + "*\\Q");
  }

  private static List<Path> testSources(Path folder) throws IOException {
    Pattern source = Pattern.compile(".*/test/(jvm-libp2p/)?java/.*\\.java");
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(file -> source.matcher(slashed(file)).matches()).toList();
    }
  }

  private static String slashed(Path file) {
    return file.toString().replace('\\', '/');
  }
}
