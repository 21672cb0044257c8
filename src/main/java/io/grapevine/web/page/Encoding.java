package io.grapevine.web.page;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The character sets of the web (WHATWG Encoding Standard). Pages name older, smaller sets than
 * those that they use, so a label means the larger one, as in browsers.
 */
final class Encoding {
  /** The JDK's name of a set, and the labels for which the JDK has another set or none. */
  private static final Map<String, Charset> BY_LABEL =
      byLabel(
          """
          UTF-8 unicode11utf8 unicode20utf8 x-unicode20utf8
          UTF-16LE utf-16 ucs-2 iso-10646-ucs-2 csunicode unicode unicodefeff
          UTF-16BE unicodefffe
          windows-1252 us-ascii iso-8859-1 x-user-defined
          windows-1254 iso-8859-9
          x-windows-874 iso-8859-11 x-iso-8859-11 tis-620 dos-874
          ISO-8859-6 iso-8859-6-e iso-8859-6-i csiso88596e csiso88596i
          ISO-8859-8 iso-8859-8-e iso-8859-8-i csiso88598e csiso88598i visual logical
          KOI8-R koi
          KOI8-U koi8-ru
          x-MacRoman macintosh mac csmacintosh x-mac-roman
          x-MacUkraine x-mac-cyrillic x-mac-ukrainian
          GB18030 gbk gb2312 gb_2312 gb_2312-80 csgb2312 csiso58gb231280 iso-ir-58 chinese x-gbk
          x-MS950-HKSCS big5 big5-hkscs cn-big5 x-x-big5
          windows-31j shift_jis
          x-eucJP-Open euc-jp
          x-windows-iso2022jp iso-2022-jp
          x-windows-949 euc-kr ks_c_5601-1989 csksc56011987 iso-ir-149 korean
          """);

  private Encoding() {}

  private static Map<String, Charset> byLabel(String table) {
    Map<String, Charset> byLabel = new HashMap<>();
    for (String line : table.lines().toList()) {
      String[] names = line.split(" ", -1);
      Arrays.stream(names).skip(1).forEach(label -> byLabel.put(label, Charset.forName(names[0])));
    }
    return Map.copyOf(byLabel);
  }

  /** The set that a label names; empty if it names none. */
  static Optional<Charset> of(String label) {
    String name =
        label
            .strip()
            .toLowerCase(Locale.ROOT)
            .replaceFirst("^iso_?8859-?(?=[0-9])", "iso-8859-")
            .replaceFirst("^x-cp(?=125)", "windows-");
    Charset known = Charset.forName(name, null);
    Charset larger =
        known == null ? null : BY_LABEL.getOrDefault(known.name().toLowerCase(Locale.ROOT), known);
    return Optional.ofNullable(BY_LABEL.getOrDefault(name, larger));
  }

  /** The set that a byte order mark names, or ASCII of two bytes each; otherwise empty. */
  static Optional<Charset> byteOrderMark(byte[] body) {
    int first = body.length < 2 ? 0 : ((body[0] & 0xFF) << 8) | (body[1] & 0xFF);
    return switch (first) {
      case 0xFEFF -> Optional.of(StandardCharsets.UTF_16BE);
      case 0xFFFE -> Optional.of(StandardCharsets.UTF_16LE);
      case 0xEFBB -> Optional.of(StandardCharsets.UTF_8);
      default ->
          isWide(body, 1)
              ? Optional.of(StandardCharsets.UTF_16BE)
              : isWide(body, 0) ? Optional.of(StandardCharsets.UTF_16LE) : Optional.empty();
    };
  }

  /** Whether the first two characters are ASCII beside a zero byte each. */
  private static boolean isWide(byte[] body, int first) {
    return body.length > 3
        && body[1 - first] == 0
        && body[3 - first] == 0
        && isText(body[first])
        && isText(body[first + 2]);
  }

  private static boolean isText(byte unit) {
    return unit >= ' ' || unit == '\t' || unit == '\n' || unit == '\r';
  }
}
