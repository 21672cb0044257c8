package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.spi.CharsetProvider;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.springframework.core.io.ClassPathResource;

/**
 * Maps the labels of the WHATWG Encoding Standard to charsets. For example, {@code latin1} means
 * windows-1252 there.
 *
 * <p>The legacy charsets come from ICU, so that all workers return the same text. The Java runtime
 * that the Python package installs lacks many of them, and which ones depends on the platform.
 */
final class Encodings {
  /** Java finds providers only on the system class path, which lacks the jars nested in ours. */
  private static final List<CharsetProvider> PROVIDERS =
      ServiceLoader.load(CharsetProvider.class, Encodings.class.getClassLoader()).stream()
          .filter(provider -> provider.type().getName().startsWith("com.ibm.icu."))
          .map(ServiceLoader.Provider::get)
          .toList();

  private static final Map<String, String> NAMES = names();

  private Encodings() {}

  /** Returns the charset for a label. A label outside the standard is taken as a charset's name. */
  static Optional<Charset> forLabel(String label) {
    String name = NAMES.getOrDefault(label.strip().toLowerCase(Locale.ROOT), label.strip());
    // Every runtime has UTF-8 and UTF-16, and decodes them faster than ICU.
    return Stream.concat(
            name.startsWith("UTF-")
                ? Stream.empty()
                : PROVIDERS.stream().flatMap(it -> Stream.ofNullable(it.charsetForName(name))),
            Stream.ofNullable(Charset.forName(name, null)))
        .findFirst();
  }

  private static Map<String, String> names() {
    Map<String, String> names = new HashMap<>();
    try {
      new ClassPathResource("encodings.txt", Encodings.class)
          .getContentAsString(UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> List.of(line.split(" +", -1)))
          .forEach(words -> words.stream().skip(1).forEach(it -> names.put(it, words.getFirst())));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
    return Map.copyOf(names);
  }
}
