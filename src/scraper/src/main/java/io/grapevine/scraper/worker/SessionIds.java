package io.grapevine.scraper.worker;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes session ids from the links of a page. A crawl keeps no cookies, so such a site begins a
 * new session for each request, and all its links would be new each time.
 */
final class SessionIds {
  /** A parameter of the path or the query. Groups: name, value. */
  private static final Pattern PARAMETER = Pattern.compile("[?&;]([\\w.-]{1,40}+)=([^?&;/]*+)");

  /** Names that mean nothing else. */
  private static final Pattern CERTAIN =
      Pattern.compile(
          "(?i)jsessionid|phpsessid|aspsessionid\\w*|asp\\.net_sessionid|cfid|cftoken|oscsid|zenid");

  /** Names that may also mean a story, or a session of a conference. */
  private static final Pattern POSSIBLE =
      Pattern.compile(
          "(?i)(?:.*[_-]|force_?|j|php|xtc|mod)?sid|.*sess(?:ion)?[_-]?(?:id|key|token)?");

  /** A part of a random value: a UUID, or a long word of letters and digits. */
  private static final Pattern RANDOM =
      Pattern.compile(
          "(?i)[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-|(?<![a-z0-9])(?![a-z]++(?![0-9])|[0-9]++(?![a-z]))[a-z0-9]{12}|[a-z]{24}");

  /**
   * A whole random value: short and hexadecimal, or Base64, whose signs break it into short words.
   */
  private static final Pattern TOKEN =
      Pattern.compile("(?![0-9]++$|[a-f]++$)[0-9a-f]{8,}+|(?=.{20})(?>.*?[a-z0-9][A-Z]){2}.*+");

  /** A number that is too long for a date, under a name that says "session". */
  private static final Pattern NUMBER = Pattern.compile("(?i)[^=]*sess[^=]*+=[0-9]{9,}+");

  /** Forums have their session in {@code s}, where other sites have a search. */
  private static final Pattern FORUM = Pattern.compile(".s=[0-9a-f]{32}");

  /** The segment of ASP.NET, such as {@code /(S(…))} or {@code /(X(1)S(…))}, and its older form. */
  private static final Pattern SEGMENT =
      Pattern.compile("/\\((?:(?:[A-Z]\\([\\w-]++\\))++|[a-z0-5]{24})\\)(?=/)");

  private SessionIds() {}

  /** The links without session ids, in their order. Both are in normal form. */
  static List<String> removedFrom(List<String> links) {
    Set<String> pageIds = pageIds(links);
    return links.stream().map(link -> removedFrom(link, pageIds)).toList();
  }

  /** A page has one session. So if two links differ only in one value, that value names a page. */
  private static Set<String> pageIds(List<String> links) {
    Set<String> names = new HashSet<>();
    Map<String, String> values = new HashMap<>();
    for (String link : links) {
      Matcher parameter = PARAMETER.matcher(link);
      // The first one only, so that a long link is not copied for each of its parameters.
      boolean isFound = false;
      while (!isFound && parameter.find()) {
        isFound = mayBeSession(parameter);
      }
      if (isFound) {
        String rest = link.substring(0, parameter.start(2)) + link.substring(parameter.end());
        if (!values.computeIfAbsent(rest, _ -> parameter.group(2)).equals(parameter.group(2))) {
          names.add(parameter.group(1));
        }
      }
    }
    return names;
  }

  private static boolean mayBeSession(Matcher parameter) {
    String value = parameter.group(2);
    return FORUM.matcher(parameter.group()).matches()
        || (POSSIBLE.matcher(parameter.group(1)).matches()
            && (RANDOM.matcher(value).find()
                || TOKEN.matcher(value).matches()
                || NUMBER.matcher(parameter.group()).matches()));
  }

  private static String removedFrom(String link, Set<String> pageIds) {
    Matcher parameter = PARAMETER.matcher(link);
    StringBuilder rest = new StringBuilder();
    while (parameter.find()) {
      String name = parameter.group(1);
      if (CERTAIN.matcher(name).matches() || (mayBeSession(parameter) && !pageIds.contains(name))) {
        parameter.appendReplacement(rest, link.charAt(parameter.start()) == '?' ? "?" : "");
      }
    }
    String url =
        rest.isEmpty()
            ? link
            : parameter
                .appendTail(rest)
                .toString()
                .replaceFirst("\\?[&;]", "?")
                .replaceFirst("\\?$", "");
    return SEGMENT.matcher(url).replaceAll("");
  }
}
