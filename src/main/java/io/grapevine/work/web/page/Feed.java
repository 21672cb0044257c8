package io.grapevine.work.web.page;

import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.TextNode;
import tools.jackson.databind.JsonNode;

/**
 * A feed: RSS of any version, Atom (RFC 4287) or JSON Feed 1.1; or a list of feeds in OPML 2.0. A
 * missing text is empty.
 *
 * @param language BCP 47 tag
 * @param entries in the order of the feed
 */
record Feed(String title, String description, String language, List<FeedEntry> entries) {
  private static final int ENTRIES_MAX = 1_000;
  private static final int TITLE_LENGTH_MAX = 300;
  private static final int SUMMARY_LENGTH_MAX = 1_000;

  private static final int NODES_MAX = 1_000;

  /** Offsets of the names that RFC 822 has for time zones. */
  private static final Map<String, String> ZONES =
      Map.ofEntries(
          Map.entry("UT", "GMT"),
          Map.entry("UTC", "GMT"),
          Map.entry("Z", "GMT"),
          Map.entry("EST", "-0500"),
          Map.entry("EDT", "-0400"),
          Map.entry("CST", "-0600"),
          Map.entry("CDT", "-0500"),
          Map.entry("MST", "-0700"),
          Map.entry("MDT", "-0600"),
          Map.entry("PST", "-0800"),
          Map.entry("PDT", "-0700"));

  /** Markup read for a summary. */
  private static final int MARKUP_LENGTH_MAX = 20_000;

  /** Reads RSS, Atom or OPML, parsed as XML with the address of the feed as its base URI. */
  static Feed of(Document xml) {
    Element channel = xml.selectFirst("*|channel, *|feed, opml > head");
    Element source = channel == null ? xml : channel;
    Element base = xml.selectFirst("> [xml:base]");
    if (base != null && base.attr("xml:base").length() <= PageLinks.URL_LENGTH_MAX) {
      xml.setBaseUri(base.absUrl("xml:base"));
    }
    return new Feed(
        text(source, "title"),
        text(source, "description", "subtitle"),
        PlainText.first(Stream.of(text(source, "language"), source.attr("xml:lang"))),
        xml.select("*|item, *|entry, outline[xmlUrl]").stream()
            .limit(ENTRIES_MAX)
            .map(Feed::entry)
            .toList());
  }

  private static FeedEntry entry(Element entry) {
    if (entry.hasAttr("xmlUrl")) {
      String name = PlainText.shorten(entry.attr("text"), TITLE_LENGTH_MAX);
      return new FeedEntry(name, entry.absUrl("xmlUrl"), "", "");
    }
    return new FeedEntry(
        text(entry, "title"),
        url(entry),
        date(raw(entry, "pubdate", "published", "date", "updated")),
        summary(raw(entry, "description", "summary", "encoded", "content")));
  }

  /** The content of the first child that has one of these names without its prefix. */
  private static String raw(Element parent, String... names) {
    return PlainText.first(
        Stream.of(names).flatMap(name -> children(parent, name)).map(Feed::content));
  }

  /** Text or escaped HTML; of the elements that Atom allows there, only the text. */
  private static String content(Element element) {
    // Elements may be nested so that each entry holds all others.
    return element
        .nodeStream()
        .limit(NODES_MAX)
        .filter(TextNode.class::isInstance)
        .map(text -> ((TextNode) text).getWholeText())
        .collect(Collectors.joining())
        .strip();
  }

  /** The children with this name; those of extensions, such as {@code media:title}, come last. */
  private static Stream<Element> children(Element parent, String name) {
    return parent.children().stream()
        .filter(child -> child.tag().localName().toLowerCase(Locale.ROOT).equals(name))
        .sorted(Comparator.comparing(child -> child.tagName().contains(":")));
  }

  private static String text(Element parent, String... names) {
    return PlainText.shorten(plain(raw(parent, names)), TITLE_LENGTH_MAX);
  }

  private static String summary(String markup) {
    return PlainText.shorten(plain(markup), SUMMARY_LENGTH_MAX);
  }

  private static String plain(String markup) {
    return Jsoup.parse(PlainText.shorten(markup, MARKUP_LENGTH_MAX)).text();
  }

  /** Atom has the URL in an attribute, RSS as text, and some RSS only as a permanent identifier. */
  private static String url(Element entry) {
    return Stream.of(
            children(entry, "link")
                .filter(link -> link.attr("rel").isEmpty() || link.attr("rel").equals("alternate")),
            children(entry, "guid").filter(guid -> !guid.attr("isPermaLink").equals("false")),
            children(entry, "id").filter(id -> content(id).startsWith("http")))
        .flatMap(it -> it)
        .map(link -> link.hasAttr("href") ? link : link.attr("href", content(link)))
        .filter(link -> !link.attr("href").isEmpty())
        .map(link -> link.absUrl("href"))
        .filter(url -> !url.isEmpty())
        .findFirst()
        .orElse("");
  }

  private static String date(String text) {
    int zone = text.lastIndexOf(' ') + 1;
    String numbered =
        text.substring(0, zone) + ZONES.getOrDefault(text.substring(zone), text.substring(zone));
    for (DateTimeFormatter format :
        List.of(DateTimeFormatter.ISO_OFFSET_DATE_TIME, DateTimeFormatter.RFC_1123_DATE_TIME)) {
      try {
        return OffsetDateTime.parse(numbered, format).toString();
      } catch (DateTimeException otherFormat) {
        // The next one may fit.
      }
    }
    return PlainText.shorten(text, TITLE_LENGTH_MAX);
  }

  /** Whether this is a JSON Feed. */
  static boolean isFeed(JsonNode json) {
    return json.path("version").asString("").startsWith("https://jsonfeed.org/version/");
  }

  /** Reads a JSON Feed. */
  static Feed of(JsonNode json) {
    return new Feed(
        text(json, "title"),
        text(json, "description"),
        text(json, "language"),
        json.path("items").valueStream().limit(ENTRIES_MAX).map(Feed::entry).toList());
  }

  private static String text(JsonNode json, String name) {
    return PlainText.shorten(json.path(name).asString(""), TITLE_LENGTH_MAX);
  }

  private static FeedEntry entry(JsonNode item) {
    Stream<String> summaries = Stream.of("summary", "content_text", "content_html");
    return new FeedEntry(
        text(item, "title"),
        Stream.of("url", "external_url", "id")
            .map(name -> item.path(name).asString(""))
            .filter(url -> url.startsWith("http"))
            .findFirst()
            .orElse(""),
        date(item.path("date_published").asString("")),
        summary(PlainText.first(summaries.map(name -> item.path(name).asString("")))));
  }

  /** The entries for a reader: titles and summaries, one per line. */
  String text() {
    return entries.stream()
        .flatMap(entry -> Stream.of(entry.title(), entry.summary()))
        .filter(line -> !line.isEmpty())
        .collect(Collectors.joining("\n"));
  }
}
