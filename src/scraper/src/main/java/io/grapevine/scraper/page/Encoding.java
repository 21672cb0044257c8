package io.grapevine.scraper.page;

import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The character sets of the web (WHATWG Encoding Standard). Pages name older, smaller sets than
 * those that they use, so a label means the larger one, as in browsers.
 *
 * <p>A Java without the module {@code jdk.charsets}, such as that of the wheel, has only some of
 * them, and which ones depends on the system. There a label means the smaller set, or else a {@link
 * Missing} one.
 */
final class Encoding {
  /**
   * The JDK's name of a set, with a substitute after a bar, and the labels for which a JDK may have
   * another set or none.
   */
  private static final Map<String, Charset> BY_LABEL =
      byLabel(
          """
          UTF-8 unicode11utf8 unicode20utf8 x-unicode20utf8
          UTF-16LE utf-16 ucs-2 iso-10646-ucs-2 csunicode unicode unicodefeff
          UTF-16BE unicodefffe
          windows-1252 us-ascii iso-8859-1 x-user-defined
          windows-1254 iso-8859-9
          windows-1255 cp1255
          windows-1256 cp1256
          windows-1258 cp1258
          x-windows-874|x-iso-8859-11 windows-874 iso-8859-11 x-iso-8859-11 tis-620 dos-874
          ISO-8859-3 latin3
          ISO-8859-6 iso-8859-6-e iso-8859-6-i csiso88596e csiso88596i
          ISO-8859-8 iso-8859-8-e iso-8859-8-i csiso88598e csiso88598i visual logical
          KOI8-R koi
          KOI8-U koi8-ru
          x-MacRoman macintosh mac csmacintosh x-mac-roman
          x-MacCyrillic maccyrillic
          x-MacUkraine x-mac-cyrillic x-mac-ukrainian
          GB18030 gbk gb2312 gb_2312 gb_2312-80 csgb2312 csiso58gb231280 iso-ir-58 chinese x-gbk
          x-MS950-HKSCS|Big5-HKSCS big5 big5-hkscs cn-big5 x-x-big5
          windows-31j shift_jis shift-jis sjis x-sjis ms932
          x-eucJP-Open|EUC-JP euc-jp x-euc-jp
          x-windows-iso2022jp iso-2022-jp
          x-windows-949|EUC-KR windows-949 euc-kr ks_c_5601-1989 csksc56011987 iso-ir-149 korean
          """);

  /** Stands for a set that this Java lacks. It decodes ASCII, which all of them share. */
  static final class Missing extends Charset {
    private Missing(String name) {
      super(name, new String[0]);
    }

    @Override
    public boolean contains(Charset other) {
      return equals(other);
    }

    @Override
    public CharsetDecoder newDecoder() {
      return StandardCharsets.US_ASCII.newDecoder();
    }

    @Override
    public boolean canEncode() {
      return false;
    }

    @Override
    public CharsetEncoder newEncoder() {
      throw new UnsupportedOperationException(name());
    }
  }

  private Encoding() {}

  private static Map<String, Charset> byLabel(String table) {
    Map<String, Charset> byLabel = new HashMap<>();
    for (String line : table.lines().toList()) {
      String[] names = line.split(" ", -1);
      String[] sets = names[0].split("\\|", -1);
      Charset substitute = Charset.forName(sets[sets.length - 1], new Missing(sets[0]));
      Charset charset = Charset.forName(sets[0], substitute);
      byLabel.put(sets[0].toLowerCase(Locale.ROOT), charset);
      Arrays.stream(names).skip(1).forEach(label -> byLabel.put(label, charset));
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
