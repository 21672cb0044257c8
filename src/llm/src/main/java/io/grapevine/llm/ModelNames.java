package io.grapevine.llm;

import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The rule by which servers' names mean the same model. It is cautious: it ignores spelling, but no
 * word or number, since {@code 3b} and {@code 3b-instruct} may be different models.
 */
final class ModelNames {
  private static final Pattern NAME = Pattern.compile("[!-~]{1,200}");
  private static final Pattern LATEST = Pattern.compile("(?<=.):latest$");
  private static final Pattern FILE = Pattern.compile("^(?:.*[/\\\\])?(.+)\\.gguf$");
  private static final Pattern PART = Pattern.compile("-00001-of-[0-9]{5}$");

  /** As in qwen/qwen3. Another publisher may have changed the model. */
  private static final Pattern MAKER = Pattern.compile("^([a-z-]+)/(?=\\1)");

  private static final Pattern SEPARATOR = Pattern.compile("[-_:@]+|\\.(?=[a-z])");
  private static final Pattern BEFORE_NUMBER = Pattern.compile("(?<=[a-z])-(?=[0-9])");
  private static final Pattern QUANTIZATION =
      Pattern.compile("-(i?q[1-8](-([01]|k|[sml]|xx?s|xl|nl)){0,2}|(bf|fp|f)(16|32))$");

  private ModelNames() {}

  /** Whether the text has 1 to 200 printable ASCII characters without spaces. */
  static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /** The name in lower case, and without the tag latest. */
  static String plain(String name) {
    return LATEST.matcher(name.toLowerCase(Locale.ROOT)).replaceFirst("");
  }

  /** One text for all spellings of a name. */
  static String key(String name) {
    String key = FILE.matcher(plain(name)).replaceFirst("$1");
    key = MAKER.matcher(PART.matcher(key).replaceFirst("")).replaceFirst("");
    return BEFORE_NUMBER.matcher(SEPARATOR.matcher(key).replaceAll("-")).replaceAll("");
  }

  /** The keys that a model answers to: a client that names no quantization accepts each. */
  static Stream<String> keysOf(String name) {
    String key = key(name);
    return Stream.of(key, QUANTIZATION.matcher(key).replaceFirst("")).distinct();
  }
}
