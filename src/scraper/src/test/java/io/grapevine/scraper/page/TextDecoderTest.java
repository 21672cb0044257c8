package io.grapevine.scraper.page;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.Charset;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TextDecoderTest {
  private static String decode(String contentType, byte[] body) {
    return TextDecoder.decode(body, MediaType.parse(contentType));
  }

  /** The second column is the character set in which the text was written. */
  @ParameterizedTest
  @CsvSource({
    "latin1,windows-1252,“quoted” – 5 €",
    "iso88591,windows-1252,“quoted” – 5 €",
    "US-ASCII,windows-1252,“quoted” – 5 €",
    "ISO_8859-1:1987,windows-1252,“quoted” – 5 €",
    "x-cp1252,windows-1252,“quoted” – 5 €",
    "iso-8859-9,windows-1254,“ışık” – 5 €",
    "iso8859-11,x-windows-874,“ไทย” – 5 €",
    "tis-620,x-windows-874,“ไทย” – 5 €",
    "latin2,ISO-8859-2,źdźbło",
    "iso-8859-8-i,ISO-8859-8,שלום",
    "gb2312,GB18030,朱镕基",
    "gbk,GB18030,朱镕基",
    "x-gbk,GB18030,朱镕基",
    "big5,x-MS950-HKSCS,着 碁 恒",
    "euc-kr,x-windows-949,똠방각하",
    "ks_c_5601-1987,x-windows-949,똠방각하",
    "shift_jis,windows-31j,①㈱～",
    "x-sjis,windows-31j,①㈱～",
    "euc-jp,x-eucJP-Open,①㈱",
    "iso-2022-jp,x-windows-iso2022jp,①",
    "koi8-r,KOI8-R,привет",
    "koi8-ru,KOI8-U,їжак",
    "macintosh,x-MacRoman,“café”",
    "utf8,UTF-8,☃",
    "unicode-1-1-utf-8,UTF-8,☃",
    "utf-16,UTF-16LE,☃"
  })
  void labelMeansTheSetOfTheEncodingStandard(String label, String written, String text) {
    byte[] body = text.getBytes(Charset.forName(written));
    assertThat(decode("text/plain; charset=" + label, body)).isEqualTo(text);
  }

  @Test
  void metaElementIsReadBeyondTheFirstKilobyte() {
    String page =
        "<script>%s</script><!-- <meta charset=utf-8> --><meta charset=windows-1251><p>Привет"
            .formatted("x".repeat(2_000));
    assertThat(decode("text/html", page.getBytes(Charset.forName("windows-1251")))).isEqualTo(page);
  }

  @ParameterizedTest
  @CsvSource({
    "<meta charset=gbk>",
    "<meta CHARSET=' GBK '>",
    "<meta http-equiv=Content-Type content='text/html; charset=gbk'>",
    "<meta httpequiv=ContentType content='text/html; charset=gbk'>",
    "<meta content='text/html;charset=gbk' http-equiv='content-type'>",
    "<meta name=description content='about charset=utf-8'><meta charset=gbk>",
    "<meta charset=nonsense><meta charset=gbk>",
    "<?xml version='1.0' encoding='gbk'?>"
  })
  void pageNamesItsSetInManyWays(String meta) {
    String page = meta + "<title>网站地图</title>";
    assertThat(decode("text/html", page.getBytes(Charset.forName("GBK")))).isEqualTo(page);
  }

  @Test
  void utf16OfAMetaElementIsUtf8() {
    String page = "<meta charset=utf-16><p>naïve ☃";
    assertThat(decode("text/html", page.getBytes(UTF_8))).isEqualTo(page);
  }

  @Test
  void xmlDeclarationIsObeyed() {
    String feed = "<?xml version=\"1.0\" encoding=\"iso-8859-2\"?><rss><title>źdźbło</title></rss>";
    assertThat(decode("text/xml", feed.getBytes(Charset.forName("ISO-8859-2")))).isEqualTo(feed);
  }

  @ParameterizedTest
  @CsvSource({
    "windows-1252,“They’re sure” – says the café",
    "windows-1252,Größe und Höhe der Bäume",
    "windows-1252,Le garçon a été très déçu",
    "windows-1252,El niño comió piñas",
    "windows-1250,Nejdřív šla kočka domů a přinesla žábu",
    "windows-1250,Żółw idzie ścieżką przez łąkę",
    "ISO-8859-2,Żółw idzie ścieżką przez łąkę",
    "ISO-8859-2,Az őz a fűben ül és hallgatózik",
    "windows-1254,Bugün hava çok güzel ve ışıklı",
    "windows-1257,Šiandien ežere plaukė ančių būrys",
    "windows-1251,Сегодня хорошая погода",
    "KOI8-R,Сегодня хорошая погода",
    "ISO-8859-5,Сегодня хорошая погода",
    "windows-1253,Σήμερα ο καιρός είναι καλός",
    "windows-1255,היום מזג האוויר יפה מאוד",
    "windows-1256,الطقس اليوم جميل جدا في المدينة",
    "x-windows-874,วันนี้อากาศดีมาก",
    "windows-31j,今日はとても良い天気です",
    "EUC-JP,今日はとても良い天気です",
    "ISO-2022-JP,今日はとても良い天気です",
    "GBK,今天的天气非常好",
    "Big5,今天的天氣非常好",
    "EUC-KR,오늘은 날씨가 아주 좋습니다",
    "UTF-8,Today ☃"
  })
  void undeclaredSetIsDetected(String written, String text) {
    String page = "<title>" + text + "</title><p>" + text;
    assertThat(decode("text/html", page.getBytes(Charset.forName(written)))).isEqualTo(page);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"only £5", "pages 10–20", "© 2026 by us", "50° in the sun", "Beyoncé", "½ cup"})
  void singleCharacterIsWestern(String text) {
    String page = "<title>" + text + "</title><p>" + text;
    assertThat(decode("text/html", page.getBytes(Charset.forName("windows-1252")))).isEqualTo(page);
  }

  @Test
  void wrongHeaderIsOverruledByTheBytes() {
    String page = "<p>Größe, café, “naïve”";
    Charset western = Charset.forName("windows-1252");
    assertThat(decode("text/html; charset=utf-8", page.getBytes(western))).isEqualTo(page);
    assertThat(decode("text/html; charset=iso-8859-1", page.getBytes(UTF_8))).isEqualTo(page);
    assertThat(decode("text/html; charset=utf-16", page.getBytes(UTF_8))).isEqualTo(page);
    String russian = "<p>Сегодня";
    assertThat(decode("text/html; charset=windows-1251", russian.getBytes(UTF_8)))
        .isEqualTo(russian);
    String chinese = "<p>今天的天气非常好，我们去公园散步";
    assertThat(decode("text/html; charset=gb2312", chinese.getBytes(UTF_8))).isEqualTo(chinese);
  }

  @Test
  void wideCharactersNeedNoByteOrderMark() {
    String table = "Größe;5\n";
    assertThat(decode("text/csv", table.getBytes(UTF_16LE))).isEqualTo(table);
    assertThat(decode("text/csv; charset=utf-16", table.getBytes(UTF_16BE))).isEqualTo(table);
  }

  @Test
  void brokenCharacterDoesNotChangeTheSet() {
    byte[] page = "<p>Größe, naïve, café".getBytes(UTF_8);
    page[1] = (byte) 0xFF;
    assertThat(decode("text/html; charset=utf-8", page)).endsWith("Größe, naïve, café");
    byte[] cut = Arrays.copyOf(page, page.length - 1);
    assertThat(decode("text/html", cut)).contains("Größe, naïve, caf");
  }

  @Test
  void headerWinsOverTheMetaElement() {
    String page = "<meta charset=utf-8><p>Größe";
    assertThat(decode("text/html; charset=iso-8859-1", page.getBytes(ISO_8859_1))).isEqualTo(page);
  }
}
