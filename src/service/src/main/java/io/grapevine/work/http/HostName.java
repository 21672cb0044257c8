package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Converts international host names to ASCII as browsers do: UTS 46 without transitional
 * processing, using the JDK's Unicode data. {@link java.net.IDN} is unsuitable because it follows
 * IDNA 2003, which turns {@code straße} into {@code strasse}, a different site.
 *
 * <p>The rules for joiners and bidirectional text are not checked. A name that violates them maps
 * to a distinct ASCII name, which cannot be registered.
 */
public final class HostName {
  private static final int MAX_TEXT_LENGTH = 2_048;
  private static final int MAX_LABEL_LENGTH = 63;

  /** Invisible characters, except the zero-width joiner and non-joiner. */
  private static final Pattern IGNORED =
      Pattern.compile(
          "[\\u00AD\\u034F\\u115F\\u1160\\u17B4\\u17B5\\u180B-\\u180F\\u200B\\u2060-\\u2064"
              + "\\u206A-\\u206F\\u3164\\uFE00-\\uFE0F\\uFEFF\\uFFA0\\x{1BCA0}-\\x{1BCA3}"
              + "\\x{1D173}-\\x{1D17A}\\x{E0100}-\\x{E01EF}]");

  /** Characters that look like one or more dots but are not label separators. */
  private static final Pattern FALSE_DOT = Pattern.compile("[\\u2024-\\u2026\\uFE12\\uFE52]");

  private static final Pattern LABEL =
      Pattern.compile("(?!\\p{M})[-_a-z0-9\\u200C\\u200D[^\\p{ASCII}\\p{C}\\p{Z}\\uFFFD]]++");

  // The parameters of Punycode (RFC 3492 section 5).
  private static final String DIGITS = "abcdefghijklmnopqrstuvwxyz0123456789";
  private static final int BASE = 36;
  private static final int MAX_THRESHOLD = 26;
  private static final int SKEW = 38;
  private static final int DAMP = 700;
  private static final int FIRST_BIAS = 72;
  private static final int ASCII_END = 128;

  private HostName() {}

  /**
   * Returns the name in lower-case ASCII, or empty if it is not a valid host name.
   *
   * @param host the host part of a URL, possibly percent-encoded; must not be an IPv6 address
   */
  public static Optional<String> ascii(String host) {
    if (host.length() > MAX_TEXT_LENGTH) {
      return Optional.empty();
    }
    String name;
    try {
      name = mapped(URLDecoder.decode(host, UTF_8));
    } catch (IllegalArgumentException invalid) {
      return Optional.empty();
    }
    String root = name.endsWith(".") ? "." : "";
    String[] labels = name.substring(0, name.length() - root.length()).split("\\.", -1);
    for (int index = 0; index < labels.length; index++) {
      String label = labels[index];
      if (label.length() > 2 * MAX_LABEL_LENGTH || !LABEL.matcher(label).matches()) {
        return Optional.empty();
      }
      labels[index] = isAscii(label) ? label : "xn--" + punycode(label.codePoints().toArray());
      if (labels[index].length() > MAX_LABEL_LENGTH) {
        return Optional.empty();
      }
    }
    return Optional.of(String.join(".", labels) + root);
  }

  private static boolean isAscii(String text) {
    return text.chars().allMatch(unit -> unit < ASCII_END);
  }

  private static String mapped(String name) {
    if (isAscii(name)) {
      return name.toLowerCase(Locale.ROOT);
    }
    String visible = IGNORED.matcher(FALSE_DOT.matcher(name).replaceAll(" ")).replaceAll("");
    String folded = visible.codePoints().mapToObj(HostName::mapped).collect(Collectors.joining());
    return Normalizer.normalize(folded, Normalizer.Form.NFC).replace('。', '.');
  }

  private static String mapped(int letter) {
    return switch (letter) {
      case 'ß', 'ẞ' -> "ß";
      case 'ς' -> "ς";
      default ->
          Normalizer.normalize(Character.toString(letter), Normalizer.Form.NFKD)
              .codePoints()
              .mapToObj(HostName::folded)
              .collect(Collectors.joining());
    };
  }

  /** Case folding, for which the JDK has no method. */
  private static String folded(int letter) {
    String upper = Character.toString(letter).toUpperCase(Locale.ROOT);
    if (Character.UnicodeScript.of(letter) == Character.UnicodeScript.CHEROKEE) {
      return upper;
    }
    return letter == 'ı' ? "ı" : upper.toLowerCase(Locale.ROOT);
  }

  /**
   * Encodes a label as Punycode (RFC 3492 section 6.3). Labels are too short to cause an overflow.
   */
  private static String punycode(int[] label) {
    StringBuilder code = new StringBuilder();
    Arrays.stream(label).filter(letter -> letter < ASCII_END).forEach(code::appendCodePoint);
    int basic = code.length();
    code.append(basic > 0 ? "-" : "");
    int done = basic;
    int bias = FIRST_BIAS;
    int delta = 0;
    int from = ASCII_END;
    for (int next :
        Arrays.stream(label).filter(letter -> letter >= ASCII_END).distinct().sorted().toArray()) {
      delta += (next - from) * (done + 1);
      for (int letter : label) {
        if (letter < next) {
          delta++;
        } else if (letter == next) {
          appendNumber(code, delta, bias);
          bias = bias(delta / (done == basic ? DAMP : 2), done + 1);
          done++;
          delta = 0;
        }
      }
      delta++;
      from = next + 1;
    }
    return code.toString();
  }

  private static void appendNumber(StringBuilder code, int number, int bias) {
    int rest = number;
    for (int place = BASE; ; place += BASE) {
      int threshold = Math.clamp((long) place - bias, 1, MAX_THRESHOLD);
      if (rest < threshold) {
        code.append(DIGITS.charAt(rest));
        return;
      }
      code.append(DIGITS.charAt(threshold + (rest - threshold) % (BASE - threshold)));
      rest = (rest - threshold) / (BASE - threshold);
    }
  }

  private static int bias(int damped, int letters) {
    int delta = damped + damped / letters;
    int place = 0;
    for (; delta > (BASE - 1) * MAX_THRESHOLD / 2; place += BASE) {
      delta /= BASE - 1;
    }
    return place + BASE * delta / (delta + SKEW);
  }
}
