package io.grapevine.scraper.page;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.scraper.page.html.PageLinks;
import io.grapevine.scraper.page.html.PlainText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.TextNode;
import org.jsoup.parser.Parser;
import org.jsoup.select.NodeFilter.FilterResult;
import tools.jackson.databind.JsonNode;

/**
 * A feed: RSS of any version, Atom (RFC 4287) or JSON Feed 1.1; or a list of feeds in OPML 2.0. A
 * missing text is empty.
 *
 * @param language the BCP 47 language tag
 * @param entries the entries in the order of the feed
 */
record Feed(String title, String description, String language, List<FeedEntry> entries) {
  /** Entries that are read: more than fit into a result. */
  private static final int MAX_ENTRIES = 50_000;

  /** Bytes of the entries in a result. */
  private static final int MAX_ENTRIES_SIZE = 3 << 20;

  /** Bytes of an entry in JSON beside its texts. */
  private static final int ENTRY_OVERHEAD = 64;

  private static final int MAX_TITLE_LENGTH = 300;
  private static final int MAX_SUMMARY_LENGTH = 1_000;
  private static final int MAX_DEPTH = 32;
  private static final Set<String> ENTRY_NAMES = Set.of("item", "entry");
  private static final Set<String> ATOM_PARENTS = Set.of("feed", "entry");
  private static final Pattern JSON_FEED = Pattern.compile("jsonfeed\\.org\\\\?/version");
  private static final Pattern ENTITY = Pattern.compile("&#?\\w{1,32};");

  /** An element with its end tag. A title that speaks of a tag seldom has both. */
  private static final Pattern HTML_IN_TITLE =
      Pattern.compile("(?i)<(a|b|i|em|strong|span|code|su[bp])(?:\\s[^<>]*+)?>[^<]++</\\1>");

  /** An end tag, a comment, a tag with an attribute, or one that needs no end. */
  private static final Pattern HTML_IN_SUMMARY =
      Pattern.compile(
          "(?i)<(?:/[a-z]\\w*+>|!--|[a-z]\\w*+\\s++[a-z-]++=[^<>]*+>|(?:br|hr|p|li)\\s*+/?>)");

  /** Markup read for a summary. */
  private static final int MAX_MARKUP_LENGTH = 20_000;

  /** Reads RSS, Atom or OPML, parsed as XML with the address of the feed as its base URI. */
  static Feed of(Document xml) {
    Element channel = xml.selectFirst("*|channel, *|feed, opml > head");
    Element source = channel == null ? xml : channel;
    Element base = xml.selectFirst("> [xml:base]");
    if (base != null && base.attr("xml:base").length() <= PageLinks.MAX_URL_LENGTH) {
      xml.setBaseUri(base.absUrl("xml:base"));
    }
    return new Feed(
        title(source, "title"),
        PlainText.shorten(summary(source, "description", "subtitle"), MAX_TITLE_LENGTH),
        PlainText.first(Stream.of(title(source, "language"), source.attr("xml:lang"))),
        entries(xml).stream().map(Feed::entry).toList());
  }

  /** Not entries within entries, whose text would be read once for each of them. */
  private static List<Element> entries(Document xml) {
    List<Element> entries = new ArrayList<>();
    xml.filter(
        (node, depth) -> {
          if (!(node instanceof Element element) || depth > MAX_DEPTH) {
            return FilterResult.SKIP_ENTIRELY;
          }
          boolean isOutline = element.hasAttr("xmlUrl") && name(element).equals("outline");
          if (isOutline || ENTRY_NAMES.contains(name(element))) {
            entries.add(element);
            if (entries.size() == MAX_ENTRIES) {
              return FilterResult.STOP;
            }
            return isOutline ? FilterResult.CONTINUE : FilterResult.SKIP_ENTIRELY;
          }
          return FilterResult.CONTINUE;
        });
    return entries;
  }

  private static String name(Element element) {
    return element.tag().localName().toLowerCase(Locale.ROOT);
  }

  private static FeedEntry entry(Element entry) {
    if (entry.hasAttr("xmlUrl")) {
      String name = PlainText.shorten(entry.attr("text"), MAX_TITLE_LENGTH);
      return new FeedEntry(name, entry.absUrl("xmlUrl"), "", "");
    }
    return new FeedEntry(
        title(entry, "title"),
        url(entry),
        date(raw(entry, "pubdate", "published", "date", "updated")),
        summary(entry, "description", "summary", "encoded", "content"));
  }

  /** The content of the first child that has one of these names without its prefix. */
  private static String raw(Element parent, String... names) {
    return PlainText.first(
        Stream.of(names).flatMap(name -> children(parent, name)).map(Feed::content));
  }

  /** Text or escaped HTML; of the elements that Atom allows there, only the text. */
  private static String content(Element element) {
    return element
        .nodeStream(TextNode.class)
        .map(TextNode::getWholeText)
        .collect(Collectors.joining())
        .strip();
  }

  /** The children with this name; those of extensions, such as {@code media:title}, come last. */
  private static Stream<Element> children(Element parent, String name) {
    return parent.children().stream()
        .filter(child -> name(child).equals(name))
        .sorted(Comparator.comparing(child -> child.tagName().contains(":")));
  }

  private static String title(Element parent, String name) {
    return text(children(parent, name), HTML_IN_TITLE, MAX_TITLE_LENGTH);
  }

  private static String summary(Element parent, String... names) {
    Stream<Element> candidates = Stream.of(names).flatMap(name -> children(parent, name));
    return text(candidates, HTML_IN_SUMMARY, MAX_SUMMARY_LENGTH);
  }

  private static String text(Stream<Element> candidates, Pattern html, int maxLength) {
    return line(PlainText.first(candidates.map(element -> text(element, html))), maxLength);
  }

  /**
   * The text without markup. Atom says whether it has any (RFC 4287 section 3.1); RSS does not.
   *
   * @param html the pattern that shows that an RSS text is HTML
   */
  private static String text(Element element, Pattern html) {
    String content = PlainText.shorten(content(element), MAX_MARKUP_LENGTH);
    String type = element.attr("type").toLowerCase(Locale.ROOT);
    if (type.equals("html") || type.startsWith("text/html") || name(element).equals("encoded")) {
      return withoutMarkup(content);
    }
    if (type.equals("xhtml")) {
      return withoutMarkup(element.html());
    }
    if (!type.isEmpty() || isOfAtom(element)) {
      return content;
    }
    return html.matcher(content).find()
        ? withoutMarkup(content)
        : ENTITY
            .matcher(content)
            .replaceAll(
                found -> Matcher.quoteReplacement(Parser.unescapeEntities(found.group(), true)));
  }

  private static boolean isOfAtom(Element element) {
    Element parent = element.parent();
    return parent != null
        && ATOM_PARENTS.contains(name(parent))
        && parent.tag().prefix().equals(element.tag().prefix());
  }

  private static String withoutMarkup(String html) {
    return Jsoup.parse(PlainText.shorten(html, MAX_MARKUP_LENGTH)).text();
  }

  private static String line(String text, int maxLength) {
    PlainText line = new PlainText(maxLength);
    line.append(text);
    return line.toString();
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
    String kept = PlainText.shorten(text, MAX_TITLE_LENGTH);
    return FeedDate.iso(kept).orElse(kept);
  }

  /** Whether a JSON text may be a JSON Feed. */
  static boolean isNamedIn(String json) {
    return JSON_FEED.matcher(json).find();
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
        json.path("items").valueStream().limit(MAX_ENTRIES).map(Feed::entry).toList());
  }

  private static String text(JsonNode json, String name) {
    return PlainText.shorten(json.path(name).asString(""), MAX_TITLE_LENGTH);
  }

  private static FeedEntry entry(JsonNode item) {
    String plain =
        PlainText.first(
            Stream.of("summary", "content_text").map(name -> item.path(name).asString("")));
    String summary =
        plain.isEmpty() ? withoutMarkup(item.path("content_html").asString("")) : plain;
    return new FeedEntry(
        text(item, "title"),
        Stream.of("url", "external_url", "id")
            .map(name -> item.path(name).asString(""))
            .filter(url -> url.startsWith("http"))
            .findFirst()
            .orElse(""),
        date(item.path("date_published").asString("")),
        line(summary, MAX_SUMMARY_LENGTH));
  }

  /** The first entries, as far as they fit into a result. */
  List<FeedEntry> fittingEntries() {
    long size = 0;
    for (int count = 0; count < entries.size(); count++) {
      FeedEntry entry = entries.get(count);
      String texts = entry.title() + entry.url() + entry.published() + entry.summary();
      size += texts.getBytes(UTF_8).length + ENTRY_OVERHEAD;
      if (size > MAX_ENTRIES_SIZE) {
        return entries.subList(0, count);
      }
    }
    return entries;
  }

  /** The entries for a reader: titles and summaries, one per line. */
  String text() {
    return entries.stream()
        .flatMap(entry -> Stream.of(entry.title(), entry.summary()))
        .filter(line -> !line.isEmpty())
        .collect(Collectors.joining("\n"));
  }
}
