package io.grapevine.scraper.worker;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Finds the links of a page that lead on for ever. A site that answers every address turns a
 * relative link into {@code /a/b/a/b/…}, and a link that adds to the query into {@code ?a=1&a=1…}.
 * A link is judged by how it grows from its page, so a real address that repeats itself is followed
 * from any ordinary page or sitemap.
 */
final class CrawlerTraps {
  /** How often a segment, or the name of a parameter, may be in an address that grows by it. */
  private static final int MAX_WORDS = 3;

  /** The same for segments without a letter: dates, versions and map tiles repeat numbers. */
  private static final int MAX_NUMBERS = 6;

  /** Shorter names of folders are often an index, as in {@code /a/b/a/}. */
  private static final int MIN_FOLDER_LENGTH = 3;

  private static final Pattern LETTER = Pattern.compile("[^-0-9._]");

  /** These two also match within an address that is a value, however often it was escaped. */
  private static final Pattern SEPARATOR = Pattern.compile("(?i)[?&;]|%(?:25)*+(?:3F|26|3B)");

  private static final Pattern EQUALS = Pattern.compile("(?i)=|%(?:25)*+3D");

  /** How often an address may end in the text that a link adds to it. */
  private static final int MAX_ENDINGS = 6;

  private CrawlerTraps() {}

  /** Tells which links of the page are endless. All URLs are in normal form. */
  static Predicate<String> in(String page, List<String> links) {
    Map<String, Integer> repeated = parts(page);
    repeated.entrySet().removeIf(part -> part.getValue() < most(part.getKey()));
    String folder = page.substring(0, page.split("\\?", 2)[0].lastIndexOf('/') + 1);
    boolean isMirror = isMirror(folder, links);
    return link ->
        (isMirror && !subfolder(folder, link).isEmpty())
            || repeatsEnding(page, link)
            || (!repeated.isEmpty() && hasMore(parts(link), repeated));
  }

  private static int most(String part) {
    return LETTER.matcher(part).find() ? MAX_WORDS : MAX_NUMBERS;
  }

  private static boolean hasMore(Map<String, Integer> parts, Map<String, Integer> repeated) {
    return repeated.entrySet().stream()
        .anyMatch(part -> parts.getOrDefault(part.getKey(), 0) > part.getValue());
  }

  /** Counts the segments of the path and the names in the query. */
  private static Map<String, Integer> parts(String url) {
    String[] halves = url.substring(PageUrl.origin(url).length()).split("\\?", 2);
    Map<String, Integer> counts = new HashMap<>();
    for (String segment : halves[0].split("/", -1)) {
      counts.merge(segment, 1, Integer::sum);
    }
    if (halves.length > 1) {
      SEPARATOR
          .splitAsStream(halves[1])
          .forEach(pair -> counts.merge("?" + EQUALS.split(pair, 2)[0], 1, Integer::sum));
    }
    return counts;
  }

  private static boolean repeatsEnding(String page, String link) {
    return link.length() > page.length()
        && link.startsWith(page)
        && page.endsWith(link.substring(page.length()).repeat(MAX_ENDINGS));
  }

  /**
   * Whether a folder seems to hold two of the folders that it is in. Then the page is one with
   * several relative links, whose combinations are too many long before any of them repeats often.
   */
  private static boolean isMirror(String folder, List<String> links) {
    String path = folder.substring(PageUrl.origin(folder).length());
    return links.stream()
            .map(link -> subfolder(folder, link))
            .filter(name -> name.length() >= MIN_FOLDER_LENGTH && LETTER.matcher(name).find())
            .filter(name -> path.contains("/" + name + "/"))
            .distinct()
            .count()
        > 1;
  }

  /** The folder within this one to which the link leads, or an empty text. */
  private static String subfolder(String folder, String link) {
    int end = link.startsWith(folder) ? link.indexOf('/', folder.length()) : -1;
    String name = end < 0 ? "" : link.substring(folder.length(), end);
    return name.contains("?") ? "" : name;
  }
}
