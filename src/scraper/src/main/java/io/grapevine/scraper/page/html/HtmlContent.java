package io.grapevine.scraper.page.html;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.select.Elements;
import tools.jackson.databind.JsonNode;

/**
 * The content of an HTML document. Everything collected has a limit. A missing text is empty.
 *
 * @param title the title of the document, else the one for social networks, else the first heading
 * @param language the BCP 47 tag that the document names
 * @param authors the authors according to the structured data, or else the metadata
 * @param published the publication date, as the page writes it; most write a date of ISO 8601
 * @param metadata the values of the meta elements by name, in lower case
 * @param headings the headings in the order of the page
 * @param text the main text, one line per block, with tabs between the cells of a table. The
 *     headline of an article and the captions of its images are not in it
 * @param markdown the main text with headline, captions, links and images, as CommonMark with the
 *     tables of GitHub
 * @param links absolute http and https URLs, each once
 * @param images the absolute http and https URLs of the images, each once and in its largest
 *     version
 * @param relations pages that this one names as related, such as its translations
 * @param structuredData blocks of JSON-LD, and items of microdata in the same form
 * @param needsScripts whether there is hardly any text because scripts would write it
 * @param leftOut the limits that links and images have met
 */
public record HtmlContent(
    String title,
    String language,
    String description,
    List<String> authors,
    String published,
    Map<String, List<String>> metadata,
    List<Heading> headings,
    String text,
    String markdown,
    List<String> links,
    List<String> images,
    List<Relation> relations,
    List<JsonNode> structuredData,
    boolean needsScripts,
    Set<Omission> leftOut) {
  private static final int MAX_TITLE_LENGTH = 1_000;
  private static final int MAX_TITLES = 100;
  private static final int MAX_VALUE_LENGTH = 2_000;
  private static final int MAX_METADATA = 200;
  private static final int MAX_METADATA_NAME_LENGTH = 100;
  private static final int MAX_HEADINGS = 500;
  private static final int MAX_HEADING_LENGTH = 500;
  private static final int MAX_LANGUAGE_LENGTH = 35;
  private static final int MAX_FRAMES = 100;
  private static final int MAX_FRAMES_LENGTH = 200_000;

  /** A longer text is worth reading without scripts. */
  private static final int MAX_TEXT_LENGTH_WITH_SCRIPTS = 200;

  /**
   * A heading.
   *
   * @param level the heading level, 1 to 6
   */
  public record Heading(int level, String text) {}

  /**
   * Most that is collected.
   *
   * @param textLength the maximum number of characters of main text, and of Markdown
   */
  public record Limits(int textLength, int links, int images) {}

  /**
   * Reads a document, whose base URI is its address. Parts that were sent later than their place in
   * the page are moved there, and documents within frames become parts of it.
   */
  public static HtmlContent of(Document document, Limits limits) {
    if (document.baseUri().length() > PageLinks.MAX_URL_LENGTH) {
      // Each link would be as long.
      document.setBaseUri("");
    }
    StreamedParts.place(document);
    openFrames(document);
    Map<String, List<String>> metadata = metadata(document);
    List<Heading> headings = headings(document);
    List<JsonNode> structuredData = StructuredData.of(document);
    Byline byline = Byline.of(metadata, structuredData);
    MainContent main = MainContent.of(document);
    ContentWriter content = ContentWriter.of(main, limits.textLength());
    PageLinks.Found links = PageLinks.of(document, limits.links());
    PageLinks.Found images = PageImages.of(document, limits.images());
    Set<Omission> leftOut = EnumSet.noneOf(Omission.class);
    if (links.isCut()) {
      leftOut.add(Omission.LINKS);
    }
    if (images.isCut()) {
      leftOut.add(Omission.IMAGES);
    }
    return new HtmlContent(
        title(document, metadata, headings),
        language(document),
        first(metadata, "description", "og:description", "twitter:description"),
        byline.authors(),
        byline.published(),
        metadata,
        headings,
        content.text(),
        content.markdown(),
        links.urls(),
        images.urls(),
        Relation.of(document),
        structuredData,
        main.length() < MAX_TEXT_LENGTH_WITH_SCRIPTS && asksForScripts(document),
        leftOut);
  }

  /** Adds the documents that frames have in an attribute. */
  private static void openFrames(Document document) {
    int length = 0;
    for (Element frame : document.select("iframe[srcdoc]").stream().limit(MAX_FRAMES).toList()) {
      String content = frame.attr("srcdoc");
      length += content.length();
      if (length > MAX_FRAMES_LENGTH) {
        return;
      }
      Element part = new Element("div");
      frame.after(part);
      part.html(content);
    }
  }

  private static String title(
      Document document, Map<String, List<String>> metadata, List<Heading> headings) {
    return Stream.of(
            ownTitle(document),
            first(metadata, "og:title", "twitter:title"),
            headings.stream()
                .min(Comparator.comparingInt(Heading::level))
                .map(Heading::text)
                .orElse(""))
        .filter(title -> !title.isBlank())
        .findFirst()
        .map(title -> PlainText.shorten(title, MAX_TITLE_LENGTH))
        .orElse("");
  }

  /** The title, also if a stray element before it has ended the head. */
  private static String ownTitle(Document document) {
    return document.select("title").stream()
        .limit(MAX_TITLES)
        .filter(title -> title.closest("svg") == null)
        .findFirst()
        .map(title -> ContentWriter.line(title, MAX_TITLE_LENGTH))
        .orElse("");
  }

  private static String language(Document document) {
    Elements html = document.select("html");
    String meta = document.select("meta[http-equiv=content-language]").attr("content");
    Stream<String> named = Stream.of(html.attr("lang"), html.attr("xml:lang"), meta);
    return PlainText.shorten(PlainText.first(named.map(String::strip)), MAX_LANGUAGE_LENGTH);
  }

  /** The first value of the first of these names that has one. */
  private static String first(Map<String, List<String>> metadata, String... names) {
    return PlainText.first(
        Stream.of(names).flatMap(name -> metadata.getOrDefault(name, List.of()).stream()));
  }

  private static Map<String, List<String>> metadata(Document document) {
    Map<String, List<String>> metadata = new LinkedHashMap<>();
    int count = 0;
    for (Element meta : document.select("meta[content]")) {
      String value = PlainText.shorten(meta.attr("content").strip(), MAX_VALUE_LENGTH);
      for (String attribute : List.of("name", "property", "itemprop")) {
        String name = meta.attr(attribute).strip().toLowerCase(Locale.ROOT);
        if (!name.isEmpty() && name.length() <= MAX_METADATA_NAME_LENGTH && count < MAX_METADATA) {
          metadata.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
          count++;
        }
      }
    }
    return metadata;
  }

  private static List<Heading> headings(Document document) {
    return document.select("h1, h2, h3, h4, h5, h6, [role=heading]").stream()
        .limit(MAX_HEADINGS)
        .filter(heading -> !Visibility.isHidden(heading))
        .filter(heading -> heading.parents().stream().noneMatch(Visibility::isHidden))
        .map(
            heading ->
                new Heading(
                    Visibility.headingLevel(heading),
                    ContentWriter.line(heading, MAX_HEADING_LENGTH)))
        .filter(heading -> !heading.text().isEmpty())
        .toList();
  }

  /**
   * Whether a page has scripts, and says that it needs them, has an empty place for them, or has
   * nothing else.
   */
  private static boolean asksForScripts(Document document) {
    return document.selectFirst("script") != null
        && (document.selectFirst("noscript:containsWholeText(JavaScript)") != null
            || (!document.body().hasText() && document.selectFirst("img, iframe, frame") == null)
            || document.body().children().stream()
                .anyMatch(
                    child -> child.hasAttr("id") && child.childrenSize() == 0 && !child.hasText()));
  }
}
