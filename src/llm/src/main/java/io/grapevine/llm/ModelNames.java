package io.grapevine.llm;

import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Decides whether two names refer to the same model. Matching is conservative: it ignores case and
 * separators, but not words or numbers, since {@code 3b} and {@code 3b-instruct} may be different
 * models.
 */
final class ModelNames {
  private static final Pattern NAME = Pattern.compile("[!-~]{1,200}");
  private static final Pattern LATEST = Pattern.compile("(?<=.):latest$");
  private static final Pattern FILE = Pattern.compile("^(?:.*[/\\\\])?(.+)\\.gguf$");
  private static final Pattern PART = Pattern.compile("-00001-of-[0-9]{5}$");

  /**
   * Matches a publisher prefix that the model name repeats, as in {@code qwen/qwen3}. Other
   * prefixes are kept, because they indicate a third party that may have modified the model.
   */
  private static final Pattern PUBLISHER = Pattern.compile("^([a-z-]+)/(?=\\1)");

  private static final Pattern SEPARATOR = Pattern.compile("[-_:@]+|\\.(?=[a-z])");
  private static final Pattern BEFORE_NUMBER = Pattern.compile("(?<=[a-z])-(?=[0-9])");
  private static final Pattern QUANTIZATION =
      Pattern.compile("-(i?q[1-8](-([01]|k|[sml]|xx?s|xl|nl)){0,2}|(bf|fp|f)(16|32))$");

  private ModelNames() {}

  /** Whether the text has 1 to 200 printable ASCII characters without spaces. */
  static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /** Returns the name in lower case, without a trailing {@code :latest}. */
  static String plain(String name) {
    return LATEST.matcher(name.toLowerCase(Locale.ROOT)).replaceFirst("");
  }

  /** Returns a canonical key that is the same for all spellings of a model name. */
  static String key(String name) {
    String key = FILE.matcher(plain(name)).replaceFirst("$1");
    key = PUBLISHER.matcher(PART.matcher(key).replaceFirst("")).replaceFirst("");
    return BEFORE_NUMBER.matcher(SEPARATOR.matcher(key).replaceAll("-")).replaceAll("");
  }

  /**
   * Returns the keys that match a model: with and without its quantization suffix, because a client
   * that specifies no quantization accepts any.
   */
  static Stream<String> keysOf(String name) {
    String key = key(name);
    return Stream.of(key, QUANTIZATION.matcher(key).replaceFirst("")).distinct();
  }
}
