package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.HttpUrl;
import java.io.ByteArrayOutputStream;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.ClassPathResource;
import tools.jackson.databind.json.JsonMapper;

class ScrapedPageTest {
  private static final String URL = "http://h.example/a/b";

  /** The result as a client reads it. */
  private record Result(
      String finalUrl,
      long byteCount,
      boolean truncated,
      String title,
      String language,
      String description,
      List<Heading> headings,
      String text,
      List<String> links,
      List<String> images,
      Map<String, List<String>> metadata) {}

  private record Heading(int level, String text) {}

  private static Result read(String contentType, byte[] body) {
    return read(contentType, new Body(body, false));
  }

  private static Result read(String contentType, Body body) {
    var page =
        new FetchedPage(
            HttpUrl.parse(URL), 200, Map.of("Content-Type", List.of(contentType)), body);
    return JsonMapper.shared().treeToValue(ScrapedPage.read(URL, page), Result.class);
  }

  private Result html(String html) throws Exception {
    return read("text/html; charset=utf-8", html.getBytes(UTF_8));
  }

  private static byte[] marked(int[] mark, String text, Charset charset) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (int unit : mark) {
      bytes.write(unit);
    }
    bytes.writeBytes(text.getBytes(charset));
    return bytes.toByteArray();
  }

  @Test
  void pageHasItsTitleTextLinksAndMetadata() throws Exception {
    Result page =
        html(
            """
            <html lang="en"><title> A  page </title><meta name="Description" content=" What it is ">
            <meta property="og:image" content="1.png"><meta property="og:image" content="2.png">
            <script>var hidden = 1;</script><h1>One <em>big</em></h1>
            <a href="c?q=1">c</a> <a href="c?q=1">again</a> <a href="mailto:a@b">mail</a>
            """);

    assertThat(page.title()).isEqualTo("A page");
    assertThat(page.language()).isEqualTo("en");
    assertThat(page.description()).isEqualTo("What it is");
    assertThat(page.headings()).containsExactly(new Heading(1, "One big"));
    assertThat(page.text()).isEqualTo("One big c again mail");
    assertThat(page.links()).containsExactly("http://h.example/a/c?q=1");
    assertThat(page.metadata())
        .isEqualTo(
            Map.of("description", List.of("What it is"), "og:image", List.of("1.png", "2.png")));
    assertThat(page.truncated()).isFalse();
  }

  @Test
  void pageThatExceedsALimitIsTruncated() throws Exception {
    String longBase = "<base href='/%s/'>".formatted("x".repeat(ScrapedPage.MAX_LINKS_LENGTH / 10));

    assertThat(html("x".repeat(ScrapedPage.MAX_TEXT_LENGTH + 1)).truncated()).isTrue();
    assertThat(html(longBase + "<a href=a></a>".repeat(11)).truncated()).isTrue();
    assertThat(html("<meta name=a content=b>".repeat(ScrapedPage.MAX_ELEMENTS + 1)).truncated())
        .isTrue();
  }

  @Test
  void linksAreResolvedAgainstTheBaseElement() throws Exception {
    Result page = html("<base href='//cdn.example/x/'><a href='y'>y</a><img src='/z.png'>");
    assertThat(page.links()).containsExactly("http://cdn.example/x/y");
    assertThat(page.images()).containsExactly("http://cdn.example/z.png");
  }

  @Test
  void baseOfAnotherSchemeIsIgnored() throws Exception {
    assertThat(html("<base href='file:///etc/'><a href='passwd'>y</a>").links()).isEmpty();
  }

  @Test
  void charsetOfTheHeaderIsUsed() throws Exception {
    byte[] body = "<title>Größe</title><meta charset=utf-8>".getBytes(ISO_8859_1);
    assertThat(read("text/html; charset=\"ISO-8859-1\"", body).title()).isEqualTo("Größe");
  }

  @Test
  void charsetOfTheMetaElementIsUsed() throws Exception {
    Charset cyrillic = Charset.forName("windows-1251");
    byte[] body = "<meta charset=windows-1251><title>Привет</title>".getBytes(cyrillic);
    assertThat(read("text/html", body).title()).isEqualTo("Привет");
    byte[] old =
        "<meta http-equiv=content-type content='text/html; charset=windows-1251'><title>Привет</title>"
            .getBytes(cyrillic);
    assertThat(read("text/html", old).title()).isEqualTo("Привет");
  }

  @ParameterizedTest
  @CsvSource({
    "iso-8859-1, windows-1252, “5 €”",
    "us-ascii, windows-1252, “5 €”",
    "gb2312, GBK, 朱镕基",
    "euc-kr, x-windows-949, 똠방각하",
    "utf-16, UTF-8, Größe"
  })
  void charsetLabelIsReadAsBrowsersReadIt(String label, Charset actual, String title) {
    byte[] body = "<meta charset=%s><title>%s</title>".formatted(label, title).getBytes(actual);

    assertThat(read("text/html", body).title()).isEqualTo(title);
  }

  @ParameterizedTest
  @CsvSource({
    "windows-1256, e3d1cdc8c7, مرحبا",
    "x-cp1255, f9ece5ed, שלום",
    "iso-8859-8-i, f9ece5ed, שלום",
    "tis-620, cac7d1cab4d585, สวัสดี…",
    "windows-1258, d0f5, Đơ",
    "latin5, fe80, ş€",
    "latin6, bf, ŋ",
    "iso-8859-14, f0, ŵ",
    "iso-8859-16, ba, ș",
    "mac, 47729fa765, Grüße",
    "x-mac-cyrillic, 8ff0e8e2e5f2, Привет",
    "iso-2022-jp, 1b2442467c4b5c1b2842, 日本",
    "x-sjis, 93fa967b8740, 日本①",
    "x-euc-jp, c6fccbdc, 日本",
    "ks_c_5601-1987, 8c63b9e6, 똠방",
    "x-x-big5, f9d6a3e1, 碁€",
    "big5, 9def, 嘅",
    "gb_2312, e9469439fc36, 镕😀",
    "iso-2022-kr, 1b2429430e475131390f, 한국",
    "cp850, 477281e165, Grüße"
  })
  void legacyCharsetIsReadFromTheHeaderOrTheMarkup(String label, String hex, String text) {
    String raw = new String(HexFormat.of().parseHex(hex), ISO_8859_1);
    String late = "<!--%s--><meta charset=' %s'>".formatted("x".repeat(9_000), label);
    String xml = "<?xml version='1.0' encoding='%s'?>".formatted(label);

    assertThat(read("text/plain; charset=" + label, raw.getBytes(ISO_8859_1)).text())
        .isEqualTo(text);
    assertThat(read("text/html", (late + raw).getBytes(ISO_8859_1)).text()).isEqualTo(text);
    assertThat(read("text/xml", (xml + raw).getBytes(ISO_8859_1)).text()).isEqualTo(xml + text);
  }

  /** The tests run on a full JDK, whose further charsets the Python package's runtime lacks. */
  @Test
  void everyStandardLabelIsReadWithoutTheOptionalCharsetsOfTheJdk() throws Exception {
    List<String> labels =
        new ClassPathResource("encodings.txt", Encodings.class)
            .getContentAsString(UTF_8)
            .lines()
            .filter(line -> !line.startsWith("#"))
            .flatMap(line -> Stream.of(line.split(" +", -1)).skip(1))
            .toList();

    assertThat(labels).hasSize(222);
    for (String label : labels) {
      Charset charset = Encodings.forLabel(label).orElseThrow();
      if (!charset.name().matches("UTF-.*|ISO-8859-16")) {
        assertThat(charset.getClass().getName()).as(label).startsWith("com.ibm.icu.");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"text/html", "text/plain", "text/xml"})
  void undeclaredPageThatIsNotUtf8IsWindows1252(String type) {
    assertThat(read(type, "Grüße für 5 €".getBytes(Charset.forName("windows-1252"))).text())
        .isEqualTo("Grüße für 5 €");
  }

  @ParameterizedTest
  @CsvSource({"text/html, UTF-8", "text/plain; charset=sjis, Shift_JIS"})
  void characterThatTheSizeLimitCutsIsLeftOut(String type, Charset charset) {
    byte[] whole = "日本語".getBytes(charset);

    assertThat(read(type, new Body(Arrays.copyOf(whole, whole.length - 1), true)).text())
        .isEqualTo("日本");
  }

  @ParameterizedTest
  @CsvSource({"text/plain; charset=no-such, ß", "text/html, <meta charset=no-such>ß"})
  void pageInAnUnknownCharsetFails(String type, String body) {
    assertThatThrownBy(() -> read(type, body.getBytes(ISO_8859_1)))
        .isInstanceOf(WorkFailedException.class)
        .hasMessageContaining("unknown charset no-such");
  }

  @ParameterizedTest
  @ValueSource(strings = {"iso-2022-jp", "scsu", "bocu-1", "imap-mailbox-name"})
  void invalidEscapeSequenceCausesNoInternalError(String label) {
    Random random = new Random(1);
    byte[] escapes = "\033$(B@JI&+-\016\017".getBytes(UTF_8);
    for (int page = 0; page < 2_000; page++) {
      byte[] body = new byte[40];
      for (int i = 0; i < body.length; i++) {
        body[i] =
            random.nextBoolean()
                ? escapes[random.nextInt(escapes.length)]
                : (byte) random.nextInt();
      }
      Throwable thrown = catchThrowable(() -> read("text/plain; charset=" + label, body));
      assertThat(thrown == null || thrown instanceof WorkFailedException).as("%s", thrown).isTrue();
    }
  }

  @Test
  void bodyWithoutATypeHasNoTextUnlessItIsHtml() {
    assertThat(read("", "%PDF-1.7 stream".getBytes(UTF_8)).text()).isEmpty();
    assertThat(read("", " <p>text".getBytes(UTF_8)).text()).isEqualTo("text");
  }

  @Test
  void byteOrderMarkWins() throws Exception {
    String text = "<title>Größe ☃</title>";
    String type = "text/html; charset=iso-8859-1";
    assertThat(read(type, marked(new int[] {0xEF, 0xBB, 0xBF}, text, UTF_8)).title())
        .isEqualTo("Größe ☃");
    assertThat(read(type, marked(new int[] {0xFE, 0xFF}, text, UTF_16BE)).title())
        .isEqualTo("Größe ☃");
    assertThat(read(type, marked(new int[] {0xFF, 0xFE}, text, UTF_16LE)).title())
        .isEqualTo("Größe ☃");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"text/html", "text/html; charset=no-such", "text/html; charset=\u0001", ""})
  void validUtf8NeedsNoKnownCharset(String type) throws Exception {
    assertThat(read(type, "<title>Größe ☃</title>".getBytes(UTF_8)).title()).isEqualTo("Größe ☃");
  }

  @Test
  void textThatIsNotHtmlHasTheCharsetOfItsMarkOrDeclaration() {
    assertThat(read("text/plain", marked(new int[] {0xFF, 0xFE}, "Größe", UTF_16LE)).text())
        .isEqualTo("Größe");
    assertThat(read("application/json", marked(new int[] {0xEF, 0xBB, 0xBF}, "[]", UTF_8)).text())
        .isEqualTo("[]");
    String feed = "<?xml version='1.0' encoding='ISO-8859-1'?><a>Größe</a>";
    assertThat(read("application/rss+xml", feed.getBytes(ISO_8859_1)).text()).isEqualTo(feed);
    assertThat(read("text/plain; charset='iso-8859-1'", "ß".getBytes(ISO_8859_1)).text())
        .isEqualTo("ß");
  }

  @Test
  void selfClosingScriptOfXhtmlHidesNoText() {
    String page = "<html><head><script src='a.js'/></head><body>shown</body></html>";
    assertThat(read("application/xhtml+xml", page.getBytes(UTF_8)).text()).isEqualTo("shown");
  }

  @Test
  void linkThatCouldNotBeSubmittedIsLeftOut() throws Exception {
    String longest = "http://h.example/" + "x".repeat(2048 - "http://h.example/".length());
    assertThat(html("<a href=%s></a><a href=%sx></a>".formatted(longest, longest)).links())
        .containsExactly(longest);
  }

  /** In each of these pages, the parser copies the first element with all its attributes. */
  @ParameterizedTest
  @CsvSource({"<p>x, 0", "</b>, 400"})
  void pageWhoseDomGrowsFarBeyondItsSourceIsTruncated(String copying, int depth) throws Exception {
    String attributes =
        IntStream.range(0, 500).mapToObj(number -> " a" + number).collect(Collectors.joining());
    String unit =
        "<b%s>".formatted(attributes)
            + "<div>".repeat(depth)
            + copying.repeat(500)
            + "</div>".repeat(depth);

    Result page = html("<p>first" + unit.repeat(30) + "last");

    assertThat(page.truncated()).isTrue();
    assertThat(page.text()).startsWith("first").doesNotContain("last");
  }

  @Test
  void plainTextIsKept() throws Exception {
    Result page = read("text/plain", "one\n  <b>two</b>".getBytes(UTF_8));
    assertThat(page.text()).isEqualTo("one\n  <b>two</b>");
    assertThat(page.title()).isEmpty();
    assertThat(page.links()).isEmpty();
    assertThat(read("text/plain; charset=iso-8859-1", "ß".getBytes(ISO_8859_1)).text())
        .isEqualTo("ß");
  }

  @Test
  @Tag("nightly")
  void largestPageFitsIntoAResult() throws Exception {
    String wide = "☃".repeat(3_000);
    String many =
        IntStream.range(0, 2_000)
            .mapToObj(
                number ->
                    "<a href='/%d/%s'></a><img src='/%d/%s'><h1>%s</h1><meta name=n%d content='%s'>"
                        .formatted(
                            number,
                            "x".repeat(2_000),
                            number,
                            "x".repeat(2_000),
                            "☃".repeat(600),
                            number,
                            wide))
            .collect(Collectors.joining());
    Result page = html("<title>" + wide + "</title>" + many);
    assertThat(WorkResult.json(page).content().size()).isLessThan(8 << 20);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<div>",
        "<b><i>",
        "<p><b>",
        "<table><tr><td>",
        "<a href=x>",
        "<h1><span>",
        "<svg><g>",
        "<select><option>",
        "<ul><li>",
        "<template>",
        "<form><input>",
        "</p>",
        "<meta content=x name=y>"
      })
  @Timeout(60)
  @Tag("nightly")
  void deeplyNestedPageIsRead(String unit) throws Exception {
    int tags = (int) unit.chars().filter(character -> character == '<').count();
    Result page = html(unit.repeat(250_000 / tags) + "end");
    assertThat(page.byteCount()).isGreaterThan(250_000);
  }

  @Test
  @Tag("nightly")
  void largePageWithDenseMarkupIsNotTruncated() throws Exception {
    Result page =
        html("<li><a class=x><b></b></a><span class=name></span></li>\n".repeat(90_000) + "last");
    assertThat(page.truncated()).isFalse();
    assertThat(page.text()).isEqualTo("last");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "\u0000",
        "<",
        "<!--",
        "<title>",
        "<![CDATA[",
        "&#x110000;&#xD800;",
        "<a href='http://['>",
        "<base href='::'><a href='%'>",
        "<meta charset='\u0000'>",
        "<meta charset=x-none>",
        "<?xml version='1.0' encoding='nope'?>",
        "<html lang='\uD800'>"
      })
  void malformedPageIsRead(String html) throws Exception {
    assertThat(html(html).finalUrl()).isEqualTo(URL);
    assertThat(read("text/html", html.getBytes(UTF_8)).finalUrl()).isEqualTo(URL);
    assertThat(read("text/plain", html.getBytes(UTF_8)).finalUrl()).isEqualTo(URL);
  }
}
