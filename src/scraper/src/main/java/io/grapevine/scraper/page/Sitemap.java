package io.grapevine.scraper.page;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jsoup.parser.Parser;

/**
 * Reads sitemaps and their indexes (sitemaps.org), as XML or as lines. It builds no tree, because a
 * full sitemap has more tags than a tree may have.
 */
final class Sitemap {
  /** A comment, or a start tag. Groups: prefix, name, text in a section, other text. */
  private static final Pattern TAG =
      Pattern.compile(
          "(?is)<(?:!--.*?(?:-->|\\z)|((?:[\\w.-]++:)?+)(url|sitemap|loc)(?:\\s[^<>]*+)?+>\\s*+"
              + "(?:<!\\[CDATA\\[([^<]*?)]]>|([^<]*+)(?=<)))");

  private Sitemap() {}

  /**
   * The first addresses.
   *
   * @param isCut whether the end of the text is missing, and so perhaps that of an address
   */
  static List<String> addresses(String text, boolean isCut, int max) {
    if (!text.stripLeading().startsWith("<")) {
      String lines = isCut ? text.substring(0, text.lastIndexOf('\n') + 1) : text;
      return lines.lines().map(String::strip).filter(url -> !url.isEmpty()).limit(max).toList();
    }
    List<String> addresses = new ArrayList<>();
    String entryPrefix = null;
    for (Matcher tag = TAG.matcher(text); addresses.size() < max && tag.find(); ) {
      if (tag.group(2) == null) {
        continue;
      }
      if (!tag.group(2).equalsIgnoreCase("loc")) {
        entryPrefix = tag.group(1);
      } else if (tag.group(1).equals(entryPrefix)) {
        // Extensions have their own prefix, as in image:loc.
        addresses.add((tag.group(3) == null ? unescaped(tag.group(4)) : tag.group(3)).strip());
        entryPrefix = null;
      }
    }
    return addresses;
  }

  /** Whether the entries are further sitemaps, and not pages. */
  static boolean isIndex(String text) {
    return TAG.matcher(text)
        .results()
        .filter(tag -> tag.group(2) != null)
        .limit(1)
        .anyMatch(first -> first.group(2).equalsIgnoreCase("sitemap"));
  }

  private static String unescaped(String text) {
    return text.contains("&") ? Parser.unescapeEntities(text, true) : text;
  }
}
