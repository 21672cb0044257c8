package io.grapevine.scraper.page;

import io.grapevine.scraper.page.html.HtmlContent;
import io.grapevine.scraper.page.html.Omission;
import io.grapevine.scraper.page.html.PlainText;
import java.nio.charset.Charset;
import java.nio.charset.UnsupportedCharsetException;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.Entities;
import org.jsoup.parser.Parser;
import org.jsoup.parser.Tag;
import org.jsoup.parser.TagSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Reads the body of one answer as what it is. Everything collected has a limit. */
public final class DocumentReader {
  /** Limit of tags: some cost the parser a hundred times their own size. */
  public static final int MAX_TAGS = 250_000;

  /** Twice what the protocol allows, since not all sites keep to it. */
  private static final int MAX_SITEMAP_LINKS = 100_000;

  /** Bytes that tell the kind of a document. */
  private static final int START_SIZE = 8 << 10;

  private static final Pattern HEADING = Pattern.compile("(#{1,6})\\s++(.*)");
  private static final Pattern LINK = Pattern.compile("\\[[^\\[\\]]*+\\]\\(\\s*+([^()\\s]++)");

  /** The definitions of entities in a document type, which are not used. */
  private static final Pattern ENTITIES =
      Pattern.compile("\\A[^\\[]{0,1000}?<!DOCTYPE[^\\[>]{0,1000}+\\[[^\\]]{0,100000}+\\]\\s*+>");

  private static final String SECTION = "<![CDATA[";
  private static final String SECTION_END = "]]>";
  private static final Pattern SCRIPT = Pattern.compile("<(?:script|style)\\b[^<]*+$");

  private static final JsonMapper JSON =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNestingDepth(100)
                          .maxTokenCount(2L * MAX_TAGS)
                          .build())
                  .build())
          .build();

  /** Elements of HTML that may be empty, and then close themselves in XHTML. */
  private static final String CLOSING =
      "a abbr article aside b button canvas dd div dt em footer h1 h2 h3 h4 h5 h6 header i iframe "
          + "label li main nav noscript object ol option p script section select span strong "
          + "style table tbody td textarea th title tr u ul video";

  private final String address;
  private final MediaType type;
  private final HtmlContent.Limits limits;
  private final Set<Omission> leftOut = EnumSet.noneOf(Omission.class);

  /**
   * @param address the URL against which links are resolved
   * @param type the media type as announced, which may be wrong
   */
  public DocumentReader(String address, MediaType type, HtmlContent.Limits limits) {
    this.address = address;
    this.type = type;
    this.limits = limits;
  }

  /** Whether the body begins as a sitemap or a feed. */
  public static boolean isList(byte[] body, MediaType type) {
    byte[] start = Arrays.copyOf(body, Math.min(body.length, START_SIZE));
    DocumentKind kind = DocumentKind.of(type, TextDecoder.decode(start, type));
    return kind == DocumentKind.SITEMAP || kind == DocumentKind.FEED;
  }

  /** Reads a document; whatever it holds is valid. */
  public WebDocument read(Body body) throws InterruptedException {
    return read(body, null);
  }

  /** The character set of a document. */
  public static Charset charset(byte[] body, MediaType type) {
    return TextDecoder.charset(body, type);
  }

  /**
   * Reads a document that a browser may have rewritten.
   *
   * @param sentCharset the character set in which the site sent it; null if the body is as sent
   * @throws UnsupportedCharsetException if this Java lacks the character set of the document
   */
  public WebDocument read(Body body, @Nullable Charset sentCharset) throws InterruptedException {
    if (PdfText.isPdf(body.bytes(), type)) {
      return pdf(body);
    }
    if (type.isMedia() || (MediaType.isBinary(body.bytes()) && !beginsWithTag(body.bytes()))) {
      return document(DocumentKind.OTHER, shell(), "");
    }
    note(Omission.BYTES, body.truncated());
    Charset charset = TextDecoder.charset(body.bytes(), type);
    if (charset instanceof Encoding.Missing && !TextDecoder.isAscii(body.bytes())) {
      throw new UnsupportedCharsetException(charset.name());
    }
    String text = TextDecoder.decode(body.bytes(), charset);
    QueryEncoding queries = new QueryEncoding(sentCharset == null ? charset : sentCharset);
    DocumentKind kind = DocumentKind.of(type, text);
    return switch (kind) {
      case HTML -> html(text, queries);
      case FEED -> feed(Feed.of(xml(text)));
      case SITEMAP -> sitemap(text, body.truncated());
      case JSON -> json(text, queries);
      case MARKDOWN -> document(kind, outline(text), text.strip());
      default -> document(kind, shell(), text.strip());
    };
  }

  /** HTML may hold stray control characters, but binary formats do not begin with a tag. */
  private boolean beginsWithTag(byte[] body) {
    int first = 0;
    while (first < body.length && Character.isWhitespace(body[first])) {
      first++;
    }
    return !type.isPlain() && first < body.length && body[first] == '<';
  }

  private void note(Omission omission, boolean applies) {
    if (applies) {
      leftOut.add(omission);
    }
  }

  private WebDocument document(DocumentKind kind, Document document, String text) {
    return document(kind, HtmlContent.of(document, limits), text, List.of(), null);
  }

  private WebDocument document(
      DocumentKind kind,
      HtmlContent content,
      String text,
      List<FeedEntry> entries,
      @Nullable JsonNode json) {
    leftOut.addAll(content.leftOut());
    note(Omission.TEXT, text.length() > limits.textLength());
    String kept = PlainText.shorten(text, limits.textLength());
    return new WebDocument(kind, content, kept, leftOut, entries, json, false);
  }

  private WebDocument pdf(Body body) throws InterruptedException {
    PdfText pdf = PdfText.read(body.bytes(), limits.textLength());
    note(Omission.BYTES, body.truncated());
    note(Omission.TEXT, pdf.truncated());
    return document(DocumentKind.PDF, shell(pdf.title(), pdf.language()), pdf.text());
  }

  private Document shell() {
    return Document.createShell(address);
  }

  private Document shell(String title, String language) {
    Document document = shell();
    document.title(title);
    document.select("html").attr("lang", language);
    return document;
  }

  private static void link(Document document, String url) {
    if (!url.isEmpty()) {
      document.body().appendElement("a").attr("href", url);
    }
  }

  /** The headings and links of a Markdown text. */
  private Document outline(String text) {
    Document document = shell();
    boolean isCode = false;
    for (String line : PlainText.shorten(text, limits.textLength()).split("\\R", -1)) {
      isCode ^= line.startsWith("```");
      Matcher heading = HEADING.matcher(line);
      if (!isCode && heading.matches()) {
        document.body().appendElement("h" + heading.group(1).length()).text(heading.group(2));
      }
      LINK.matcher(line).results().forEach(link -> link(document, link.group(1)));
    }
    Element first = document.selectFirst("h1");
    document.title(first == null ? "" : first.text());
    return document;
  }

  private WebDocument html(String text, QueryEncoding queries) {
    String parsed = firstTags(text);
    Document document = type.isXml() ? xhtml(parsed) : Jsoup.parse(parsed, address);
    queries.applyTo(document);
    HtmlContent content = HtmlContent.of(document, limits);
    // A text is cut before a surrogate pair, not within it.
    note(Omission.TEXT, content.text().length() >= limits.textLength() - 1);
    return document(DocumentKind.HTML, content, content.text(), List.of(), null);
  }

  /**
   * Parses XHTML. The parser for HTML also reads what is not well formed, and has no entities to
   * expand; what differs is that empty elements close themselves, and sections of text.
   */
  private Document xhtml(String text) {
    TagSet tags = TagSet.Html();
    for (String name : CLOSING.split(" ", -1)) {
      tags.add(tags.valueOf(name, Parser.NamespaceHtml).set(Tag.SelfClose));
    }
    String html = withoutSections(ENTITIES.matcher(text).replaceFirst(""));
    return Jsoup.parse(html, address, Parser.htmlParser().tagSet(tags));
  }

  /** Escapes the text of CDATA sections, except in scripts and styles. */
  private static String withoutSections(String text) {
    StringBuilder plain = new StringBuilder();
    int done = 0;
    int start = text.indexOf(SECTION);
    int end = text.indexOf(SECTION_END, start);
    while (start >= 0 && end >= 0) {
      plain.append(text, done, start);
      String section = text.substring(start + SECTION.length(), end);
      String before = plain.substring(Math.max(0, plain.length() - 200));
      plain.append(SCRIPT.matcher(before).find() ? section : Entities.escape(section));
      done = end + SECTION_END.length();
      start = text.indexOf(SECTION, done);
      end = text.indexOf(SECTION_END, start);
    }
    return plain.append(text, done, text.length()).toString();
  }

  private Document xml(String text) {
    return Jsoup.parse(firstTags(text), address, Parser.xmlParser());
  }

  private String firstTags(String text) {
    int tags = 0;
    for (int index = 0; index < text.length(); index++) {
      if (text.charAt(index) == '<' && ++tags > MAX_TAGS) {
        leftOut.add(Omission.TAGS);
        return text.substring(0, index);
      }
    }
    return text;
  }

  private WebDocument feed(Feed feed) {
    Document document = shell(feed.title(), feed.language());
    if (!feed.description().isEmpty()) {
      document
          .head()
          .appendElement("meta")
          .attr("name", "description")
          .attr("content", feed.description());
    }
    feed.entries().forEach(entry -> link(document, entry.url()));
    List<FeedEntry> entries = feed.fittingEntries();
    note(Omission.ENTRIES, entries.size() < feed.entries().size());
    return document(
        DocumentKind.FEED, HtmlContent.of(document, limits), feed.text(), entries, null);
  }

  private WebDocument sitemap(String text, boolean isCut) {
    Document document = shell();
    List<String> addresses = Sitemap.addresses(text, isCut, MAX_SITEMAP_LINKS + 1);
    note(Omission.LINKS, addresses.size() > MAX_SITEMAP_LINKS);
    addresses.forEach(url -> link(document, url));
    HtmlContent.Limits wide = new HtmlContent.Limits(limits.textLength(), MAX_SITEMAP_LINKS, 0);
    HtmlContent content = HtmlContent.of(document, wide);
    leftOut.addAll(content.leftOut());
    return new WebDocument(
        DocumentKind.SITEMAP, content, "", leftOut, List.of(), null, Sitemap.isIndex(text));
  }

  private WebDocument json(String text, QueryEncoding queries) {
    boolean isLong = text.length() > limits.textLength();
    JsonNode json = isLong && !Feed.isNamedIn(text) ? JSON.missingNode() : parse(text);
    if (Feed.isFeed(json)) {
      return feed(Feed.of(json));
    }
    if (isLong) {
      return document(DocumentKind.JSON, shell(), text);
    }
    if (json.isMissingNode()) {
      return type.essence().equals("text/html")
          ? html(text, queries)
          : document(DocumentKind.TEXT, shell(), text.strip());
    }
    return document(DocumentKind.JSON, HtmlContent.of(shell(), limits), "", List.of(), json);
  }

  private static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (JacksonException malformed) {
      return JSON.missingNode();
    }
  }
}
