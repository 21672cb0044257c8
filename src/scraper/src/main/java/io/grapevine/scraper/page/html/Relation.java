package io.grapevine.scraper.page.html;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;

/**
 * A page that another one names as related (HTML standard, section 4.6.7). A missing text is empty.
 *
 * @param relation canonical, alternate, next, prev, amphtml, author or license
 * @param language the BCP 47 language tag of a translation
 * @param type the media type, such as that of a feed
 */
public record Relation(String relation, String url, String language, String type, String title) {
  private static final int MAX_RELATIONS = 200;
  private static final int MAX_LINKS = 2_000;
  private static final int MAX_TEXT_LENGTH = 200;

  private static final String LINKS =
      "link[rel][href], a[rel~=(?i)\\b(?:next|prev|author|license)\\b][href]";

  private static final Set<String> NAMES =
      Set.of("canonical", "alternate", "next", "prev", "amphtml", "author", "license");

  private static final Pattern SPACE = Pattern.compile("\\s+");

  static List<Relation> of(Document document) {
    Set<Relation> relations = new LinkedHashSet<>();
    for (Element link : document.select(LINKS).stream().limit(MAX_LINKS).toList()) {
      String names = PlainText.shorten(link.attr("rel"), MAX_TEXT_LENGTH).toLowerCase(Locale.ROOT);
      if (relations.size() < MAX_RELATIONS && !names.contains("stylesheet")) {
        SPACE
            .splitAsStream(names)
            .filter(NAMES::contains)
            .forEach(name -> add(relations, name, link));
      }
    }
    return List.copyOf(relations);
  }

  private static void add(Set<Relation> relations, String name, Element link) {
    String url = PageLinks.address(link, "href");
    if (!url.isEmpty()) {
      relations.add(
          new Relation(name, url, text(link, "hreflang"), text(link, "type"), text(link, "title")));
    }
  }

  private static String text(Element link, String attribute) {
    return PlainText.shorten(link.attr(attribute).strip(), MAX_TEXT_LENGTH);
  }
}
