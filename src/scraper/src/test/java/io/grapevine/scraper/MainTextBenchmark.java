package io.grapevine.scraper;

import io.grapevine.scraper.page.Body;
import io.grapevine.scraper.page.DocumentReader;
import io.grapevine.scraper.page.MediaType;
import io.grapevine.scraper.page.html.HtmlContent;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * How much of the main text of real pages is found, and how much else. The pages and their texts
 * are those of three public benchmarks, which are cloned first; each has its own measure. Run with
 * {@code ./mvnw -q -Prun-main -Dmain.class=io.grapevine.scraper.MainTextBenchmark
 * -Dmain.args="DIRECTORY…"}.
 */
public final class MainTextBenchmark {
  private static final HtmlContent.Limits LIMITS = new HtmlContent.Limits(1_000_000, 0, 0);
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{N}_]+");
  private static final Pattern SPACE = Pattern.compile("(?U)\\s+");
  private static final JsonMapper JSON = new JsonMapper();

  /** What was rightly found, found in error, and missed. */
  private record Score(double found, double extra, double missed) {
    double precision() {
      return found + extra == 0 ? (missed == 0 ? 1 : 0) : found / (found + extra);
    }

    double recall() {
      return found + missed == 0 ? 1 : found / (found + missed);
    }

    double f1() {
      return harmonicMean(precision(), recall());
    }

    Score plus(Score other) {
      return new Score(found + other.found, extra + other.extra, missed + other.missed);
    }
  }

  private MainTextBenchmark() {}

  /** Measures and prints. */
  public static void main(String... directories) throws Exception {
    for (String name : directories) {
      Path directory = Path.of(name);
      if (Files.exists(directory.resolve("ground-truth.json"))) {
        articles(directory);
      } else if (Files.exists(directory.resolve("evaldata.json"))) {
        phrases(directory);
      } else {
        pageTypes(directory);
      }
    }
  }

  /** The measure of article-extraction-benchmark: runs of four words, each page alike. */
  private static void articles(Path directory) throws Exception {
    List<Score> scores = new ArrayList<>();
    JsonNode truth = JSON.readTree(directory.resolve("ground-truth.json").toFile());
    for (Map.Entry<String, JsonNode> page : truth.properties()) {
      Path file = directory.resolve("html").resolve(page.getKey() + ".html.gz");
      String text = text(file, page.getValue().path("url").asString());
      scores.add(compare(runs(page.getValue().path("articleBody").asString(), 4), runs(text, 4)));
    }
    double precision = mean(scores, Score::precision);
    double recall = mean(scores, Score::recall);
    print(directory, scores.size(), precision, recall, harmonicMean(precision, recall));
  }

  /**
   * The measure of trafilatura: phrases that the text has to contain, and others that it may not.
   */
  private static void phrases(Path directory) throws Exception {
    Score sum = new Score(0, 0, 0);
    JsonNode pages = JSON.readTree(directory.resolve("evaldata.json").toFile());
    for (Map.Entry<String, JsonNode> page : pages.properties()) {
      String name = page.getValue().path("file").asString();
      Path file = directory.resolve("cache").resolve(name);
      String text =
          collapse(
              text(
                  Files.exists(file) ? file : directory.resolve("eval").resolve(name),
                  page.getKey()));
      int found = count(page.getValue().path("with"), text);
      int extra = count(page.getValue().path("without"), text);
      sum = sum.plus(new Score(found, extra, page.getValue().path("with").size() - found));
    }
    print(directory, pages.size(), sum.precision(), sum.recall(), sum.f1());
  }

  private static int count(JsonNode phrases, String text) {
    return (int) phrases.valueStream().filter(it -> text.contains(collapse(it.asString()))).count();
  }

  private static String collapse(String text) {
    return SPACE.matcher(text).replaceAll(" ").strip();
  }

  /** The measure of WCXB: words, each page alike, by the type of the page. */
  private static void pageTypes(Path directory) throws Exception {
    Map<String, List<Score>> scores = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory.resolve("ground-truth"))) {
      for (Path file : files.sorted().toList()) {
        JsonNode page = JSON.readTree(file.toFile());
        String name = file.getFileName().toString().replace(".json", ".html.gz");
        String text = text(directory.resolve("html").resolve(name), page.path("url").asString(""));
        String truth = page.path("ground_truth").path("main_content").asString("");
        Score score =
            compare(
                runs(truth.toLowerCase(Locale.ROOT), 1), runs(text.toLowerCase(Locale.ROOT), 1));
        String type = page.at("/_internal/page_type/primary").asString("");
        Stream.of("all", type)
            .forEach(key -> scores.computeIfAbsent(key, it -> new ArrayList<>()).add(score));
      }
    }
    scores.forEach(
        (type, some) ->
            print(
                directory.resolve(type),
                some.size(),
                mean(some, Score::precision),
                mean(some, Score::recall),
                mean(some, Score::f1)));
  }

  private static String text(Path file, String address) throws IOException, InterruptedException {
    byte[] bytes = Files.readAllBytes(file);
    boolean isPacked = file.toString().endsWith(".gz");
    if (isPacked) {
      try (InputStream unpacked = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
        bytes = unpacked.readAllBytes();
      }
    }
    MediaType type = MediaType.parse(isPacked ? "text/html; charset=utf-8" : "text/html");
    return new DocumentReader(address, type, LIMITS).read(new Body(bytes, false)).text();
  }

  /** How often each run of so many words occurs. */
  private static Map<List<String>, Integer> runs(String text, int length) {
    List<String> words = WORD.matcher(text).results().map(MatchResult::group).toList();
    Map<List<String>, Integer> runs = new HashMap<>();
    for (int start = 0; start < Math.max(1, words.size() - length + 1); start++) {
      List<String> run = words.subList(start, Math.min(words.size(), start + length));
      if (!run.isEmpty()) {
        runs.merge(run, 1, Integer::sum);
      }
    }
    return runs;
  }

  private static Score compare(Map<List<String>, Integer> truth, Map<List<String>, Integer> found) {
    double common = 0;
    for (Map.Entry<List<String>, Integer> run : truth.entrySet()) {
      common += Math.min(run.getValue(), found.getOrDefault(run.getKey(), 0));
    }
    return new Score(common, count(found) - common, count(truth) - common);
  }

  private static int count(Map<List<String>, Integer> runs) {
    return runs.values().stream().mapToInt(Integer::intValue).sum();
  }

  private static double mean(List<Score> scores, ToDoubleFunction<Score> value) {
    return scores.stream().mapToDouble(value).average().orElse(0);
  }

  private static double harmonicMean(double first, double second) {
    return first + second == 0 ? 0 : 2 * first * second / (first + second);
  }

  private static void print(
      Path name, int pages, double precision, double recall, double harmonicMean) {
    System.out.printf(
        Locale.ROOT,
        "%-50s %5d pages  precision %.3f  recall %.3f  F1 %.3f%n",
        name,
        pages,
        precision,
        recall,
        harmonicMean);
  }
}
