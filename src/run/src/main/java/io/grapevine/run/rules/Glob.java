package io.grapevine.run.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.files.FileNames;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One pattern in the syntax of gitignore(5), without the leading {@code !}.
 *
 * <p>As in git, a pattern matches bytes and not characters, so paths are passed through {@link
 * #bytes} first. A match takes at most the length of the pattern times the length of the path: only
 * the last {@code *} of a name and the last {@code **} of a path are ever tried again, which is
 * enough because a later star can absorb whatever an earlier one could.
 */
final class Glob {
  /** Stands for {@code *} in a name. Every other element is the set of bytes that it accepts. */
  private static final BitSet STAR = new BitSet();

  private static final Name ANY_FOLDERS = new Name(List.of());
  private static final Name ANY_NAME = new Name(List.of(STAR));

  private final List<Name> names;
  private final boolean isAnchored;
  private final boolean isForFolders;

  private Glob(List<Name> names, boolean isAnchored, boolean isForFolders) {
    this.names = names;
    this.isAnchored = isAnchored;
    this.isForFolders = isForFolders;
  }

  /** Returns a string that has one character for each byte of the text. */
  static String bytes(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 127) {
        return new String(FileNames.toBytes(text), ISO_8859_1);
      }
    }
    return text;
  }

  /**
   * Parses a pattern.
   *
   * @param pattern as {@link #bytes} returns it
   * @return null if it is malformed, for example by an unclosed bracket; git lets such a pattern
   *     match nothing
   */
  static @Nullable Glob parse(String pattern) {
    boolean isForFolders = pattern.endsWith("/");
    String body = isForFolders ? pattern.substring(0, pattern.length() - 1) : pattern;
    boolean isAnchored = body.indexOf('/') >= 0;
    List<Name> names = new ArrayList<>();
    List<BitSet> name = new ArrayList<>();
    for (int at = body.startsWith("/") ? 1 : 0; at < body.length(); ) {
      if (body.charAt(at) == '/' || body.startsWith("\\/", at)) {
        names.add(name(name, isAnchored));
        name = new ArrayList<>();
        at = body.indexOf('/', at) + 1;
      } else if (body.charAt(at) == '*') {
        name.add(STAR);
        at++;
      } else {
        name.add(new BitSet());
        at = parseElement(body, at, name.getLast());
        if (at < 0) {
          return null;
        }
      }
    }
    names.add(name(name, isAnchored));
    if (names.getLast() == ANY_FOLDERS) {
      // "a/**" matches everything inside a, but not a itself.
      names.add(ANY_NAME);
    }
    return new Glob(names, isAnchored, isForFolders);
  }

  private static Name name(List<BitSet> elements, boolean isAnchored) {
    boolean isStars = isAnchored && elements.size() > 1;
    for (BitSet element : elements) {
      isStars &= isStar(element);
    }
    return isStars ? ANY_FOLDERS : new Name(elements);
  }

  @SuppressWarnings("ReferenceEquality") // An empty bracket expression is equal, and no star.
  private static boolean isStar(BitSet element) {
    return element == STAR;
  }

  /** Fills in the bytes that one element accepts. Returns where it ends, or -1 if it does not. */
  private static int parseElement(String text, int at, BitSet accepted) {
    switch (text.charAt(at)) {
      case '?' -> accepted.set(0, 256);
      case '[' -> {
        return parseBrackets(text, at + 1, accepted);
      }
      case '\\' -> {
        if (++at == text.length()) {
          return -1;
        }
        accepted.set(text.charAt(at));
      }
      default -> accepted.set(text.charAt(at));
    }
    return at + 1;
  }

  private static int parseBrackets(String text, int start, BitSet accepted) {
    boolean isNegated = text.startsWith("!", start) || text.startsWith("^", start);
    int first = isNegated ? start + 1 : start;
    int rangeStart = -1;
    for (int at = first; at < text.length(); at++) {
      char sign = text.charAt(at);
      if (sign == ']' && at > first) {
        if (isNegated) {
          accepted.flip(0, 256);
        }
        return at + 1;
      }
      int close = text.startsWith("[:", at) ? text.indexOf(']', at) : -1;
      if (close > at + 2 && text.charAt(close - 1) == ':') {
        String ranges = namedClass(text.substring(at + 2, close - 1));
        if (ranges == null) {
          return -1;
        }
        for (int i = 0; i < ranges.length(); i += 2) {
          accepted.set(ranges.charAt(i), ranges.charAt(i + 1) + 1);
        }
        at = close;
        rangeStart = -1;
        continue;
      }
      boolean isRange = sign == '-' && rangeStart >= 0 && !text.startsWith("]", at + 1);
      at += isRange ? 1 : 0;
      at += text.startsWith("\\", at) ? 1 : 0;
      if (at >= text.length()) {
        return -1;
      }
      int from = isRange ? rangeStart : text.charAt(at);
      accepted.set(from, Math.max(from, text.charAt(at) + 1));
      rangeStart = isRange ? -1 : from;
    }
    return -1;
  }

  /** Returns the first and the last byte of each range of a POSIX character class. */
  private static @Nullable String namedClass(String name) {
    return switch (name) {
      case "alnum" -> "09AZaz";
      case "alpha" -> "AZaz";
      case "blank" -> "  \t\t";
      case "cntrl" -> "\0\37\177\177";
      case "digit" -> "09";
      case "graph" -> "!~";
      case "lower" -> "az";
      case "print" -> " ~";
      case "punct" -> "!/:@[`{~";
      case "space" -> "  \t\n\r\r";
      case "upper" -> "AZ";
      case "xdigit" -> "09AFaf";
      default -> null;
    };
  }

  /**
   * Whether the pattern matches this very entry. The folders above it are not tried.
   *
   * @param path as {@link #bytes} returns it
   * @param start where in the path the part begins that is relative to the pattern's folder
   * @param nameStart where the last name of the path begins
   */
  boolean matches(String path, int start, int nameStart, boolean isFolder) {
    if ((isForFolders && !isFolder) || !names.getLast().matches(path, nameStart, path.length())) {
      return false;
    }
    if (!isAnchored) {
      return true;
    }
    int next = 0;
    int retryNext = -1;
    int retryAt = 0;
    for (int at = start; at < path.length(); ) {
      if (next < names.size() && names.get(next) == ANY_FOLDERS) {
        retryNext = ++next;
        retryAt = at;
      } else if (next < names.size() && names.get(next).matches(path, at, nameEnd(path, at))) {
        next++;
        at = nameEnd(path, at) + 1;
      } else if (retryNext < 0) {
        return false;
      } else {
        next = retryNext;
        retryAt = nameEnd(path, retryAt) + 1;
        at = retryAt;
      }
    }
    return next == names.size();
  }

  /** Whether the pattern can match something below a folder, given as {@link #bytes} has it. */
  boolean mayMatchBelow(String folder) {
    int next = 0;
    for (int at = 0; isAnchored && at < folder.length(); at = nameEnd(folder, at) + 1) {
      Name name = names.get(next++);
      if (name == ANY_FOLDERS) {
        return true;
      } else if (next == names.size() || !name.matches(folder, at, nameEnd(folder, at))) {
        return false;
      }
    }
    return true;
  }

  /** The number of names at the start of a path that the pattern spells out, before any "**". */
  int fixedDepth() {
    int stars = names.indexOf(ANY_FOLDERS);
    return !isAnchored ? 0 : stars < 0 ? names.size() : stars;
  }

  /** Whether the last name of the pattern has no wildcard. */
  boolean endsInLiteral() {
    return names.getLast().isLiteral();
  }

  private static int nameEnd(String path, int at) {
    int slash = path.indexOf('/', at);
    return slash < 0 ? path.length() : slash;
  }

  /** The pattern for one name of a path. */
  private static final class Name {
    private final BitSet[] elements;

    /** The byte in which every match ends, or -1. It rejects most names with one comparison. */
    private final int lastByte;

    Name(List<BitSet> elements) {
      this.elements = elements.toArray(new BitSet[0]);
      boolean isFixed = !elements.isEmpty() && elements.getLast().cardinality() == 1;
      lastByte = isFixed ? elements.getLast().nextSetBit(0) : -1;
    }

    boolean isLiteral() {
      for (BitSet element : elements) {
        if (element.cardinality() != 1) {
          return false;
        }
      }
      return true;
    }

    boolean matches(String path, int start, int end) {
      if (start == end || (lastByte >= 0 && path.charAt(end - 1) != lastByte)) {
        return false;
      }
      int next = 0;
      int retryNext = -1;
      int retryAt = 0;
      for (int at = start; at < end; ) {
        if (next < elements.length && isStar(elements[next])) {
          retryNext = ++next;
          retryAt = at;
        } else if (next < elements.length && elements[next].get(path.charAt(at))) {
          next++;
          at++;
        } else if (retryNext < 0) {
          return false;
        } else {
          next = retryNext;
          at = ++retryAt;
        }
      }
      while (next < elements.length && isStar(elements[next])) {
        next++;
      }
      return next == elements.length;
    }
  }
}
