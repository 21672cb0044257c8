package io.grapevine.job;

import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A language model that a machine serves.
 *
 * @param name by which clients request it, such as {@code llama3.2:3b}: 1 to {@value
 *     #NAME_LENGTH_MAX} printable ASCII characters
 * @param size of its file, in bytes; 0 if it is not known
 * @param digest SHA-256 digest of its file; empty if it is not known
 * @param isLoaded whether it is in memory, so that it answers at once
 */
public record Model(String name, long size, String digest, boolean isLoaded) {
  /** Longest name. */
  public static final int NAME_LENGTH_MAX = 200;

  /** Most models of one machine. */
  public static final int COUNT_MAX = 64;

  private static final String DEFAULT_TAG = ":latest";
  private static final Pattern NAME = Pattern.compile("[!-~]{1," + NAME_LENGTH_MAX + "}");
  private static final Pattern DIGEST = Pattern.compile("([0-9a-f]{64})?");

  /**
   * @throws IllegalArgumentException if the name or digest is malformed, or the size is negative
   */
  public Model {
    if (!isName(name) || !DIGEST.matcher(digest).matches() || size < 0) {
      throw new IllegalArgumentException("the description of a model is malformed");
    }
  }

  /** A model that is not in memory. */
  public Model(String name, long size, String digest) {
    this(name, size, digest, false);
  }

  /** A model of which only the name is known. */
  public Model(String name) {
    this(name, 0, "");
  }

  /** The same model in memory. */
  public Model loaded() {
    return new Model(name, size, digest, true);
  }

  /**
   * The names under which servers may have a wanted model, the best one first. As for Ollama, a
   * name without a tag also means the tag latest, and the case of letters does not matter.
   */
  public static Stream<String> namesFor(String wanted) {
    String untagged = wanted.replaceFirst(DEFAULT_TAG + "$", "");
    return Stream.of(wanted, untagged, untagged + DEFAULT_TAG);
  }

  /** One spelling for all names of a model: in lower case, and without the tag latest. */
  public static String canonicalName(String name) {
    return name.toLowerCase(Locale.ROOT).replaceFirst("(?<=.)" + DEFAULT_TAG + "$", "");
  }

  /** Whether a model can have this name. */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }
}
