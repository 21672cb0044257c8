import java.io.File;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/**
 * Prints what the reports of a test run say: totals for each folder, each failure, and the skipped
 * tests of each class with their reason. The last line is "N passed, N failed, N skipped". A class
 * that is named behind {@code --must-run} and did not run counts as a failure. Ends with 1 if
 * something failed.
 */
final class TestSummary {
  private final DocumentBuilder parser;
  private final List<String> failures = new ArrayList<>();
  private final List<String> skips = new ArrayList<>();
  private final List<String> ran = new ArrayList<>();

  private TestSummary() throws Exception {
    parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
  }

  public static void main(String... arguments) throws Exception {
    List<String> mustRun = new ArrayList<>();
    TestSummary summary = new TestSummary();
    for (int i = 0; i < arguments.length; i++) {
      if (arguments[i].equals("--must-run")) {
        i++;
        mustRun.addAll(Arrays.asList(arguments[i].split(",", -1)));
      } else {
        summary.read(new File(arguments[i]));
      }
    }
    System.exit(summary.report(mustRun) ? 0 : 1);
  }

  private void read(File folder) throws Exception {
    File[] reports = folder.listFiles((parent, name) -> name.matches("TEST-.*\\.xml"));
    int tests = 0;
    int failuresBefore = failures.size();
    int skipsBefore = skips.size();
    double seconds = 0;
    for (File report : reports == null ? new File[0] : reports) {
      Element suite = parser.parse(report).getDocumentElement();
      seconds += Double.parseDouble(suite.getAttribute("time").replace(",", ""));
      NodeList cases = suite.getElementsByTagName("testcase");
      for (int i = 0; i < cases.getLength(); i++) {
        tests++;
        count((Element) cases.item(i));
      }
    }
    System.out.printf(
        "%s: %d tests, %d failed, %d skipped, %.0f s%n",
        folder, tests, failures.size() - failuresBefore, skips.size() - skipsBefore, seconds);
  }

  private void count(Element test) {
    String name = test.getAttribute("classname") + "." + test.getAttribute("name");
    Element failure = first(test, "failure", "error");
    Element skip = first(test, "skipped");
    if (failure != null) {
      failures.add(name + ": " + firstLine(failure));
    } else if (skip != null) {
      String reason = firstLine(skip).replaceFirst("^.*Assumption failed: ", "");
      skips.add(test.getAttribute("classname") + ": " + reason);
    } else {
      ran.add(test.getAttribute("classname").replaceFirst(".*\\.", ""));
    }
  }

  private boolean report(List<String> mustRun) {
    mustRun.stream()
        .filter(name -> !ran.contains(name))
        .forEach(name -> failures.add(name + ": did not run, but has to"));
    for (String line : new TreeSet<>(skips)) {
      System.out.printf("  skipped %d in %s%n", Collections.frequency(skips, line), line);
    }
    failures.forEach(line -> System.out.println("  failed: " + line));
    System.out.printf(
        "%d passed, %d failed, %d skipped%n", ran.size(), failures.size(), skips.size());
    return failures.isEmpty() && !ran.isEmpty();
  }

  private static Element first(Element test, String... tags) {
    for (String tag : tags) {
      NodeList found = test.getElementsByTagName(tag);
      if (found.getLength() > 0) {
        return (Element) found.item(0);
      }
    }
    return null;
  }

  private static String firstLine(Element element) {
    String message = element.getAttribute("message");
    String text = message.isEmpty() ? element.getTextContent().strip() : message;
    return text.lines().findFirst().orElse("no message");
  }
}
