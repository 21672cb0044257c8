package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.UsageException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * The items of a sweep: each combination of the values of {@code --each}. The last list changes
 * fastest. Without lists there is one item, the command as it is.
 *
 * @param lists the values by name; a list without a name has the empty one
 */
record Items(Map<String, List<String>> lists) {
  /** The most that one batch has. */
  static final int COUNT_MAX = 10_000;

  private static final int FOLDER_LENGTH_MAX = 60;

  /**
   * @param options the values of {@code --each}
   * @param in has the lines for a list that is a dash
   */
  static Items parse(List<String> options, InputStream in) throws IOException {
    Map<String, List<String>> lists = new LinkedHashMap<>();
    long count = 1;
    for (String option : options) {
      boolean isNamed = option.matches("(?s)[A-Za-z_][\\w-]*=.*");
      String name = isNamed ? option.substring(0, option.indexOf('=')) : "";
      String text = isNamed ? option.substring(name.length() + 1) : option;
      List<String> values = text.equals("-") ? lines(in) : values(text);
      if (lists.put(name, values) != null) {
        throw new UsageException("Two lists have one name. Write --each a=1,2 --each b=3,4");
      }
      count *= values.size();
      if (count == 0) {
        throw new UsageException("--each %s has no items, so nothing runs.".formatted(option));
      } else if (count > COUNT_MAX) {
        throw new UsageException(
            "A run has at most %d items. Split it, or give each item more work."
                .formatted(COUNT_MAX));
      }
    }
    return new Items(lists);
  }

  private static List<String> lines(InputStream in) {
    BufferedReader reader = new BufferedReader(new InputStreamReader(in, UTF_8));
    return reader.lines().filter(line -> !line.isEmpty()).limit(COUNT_MAX + 1).toList();
  }

  /** A range that begins with a zero keeps its width; one that runs backwards is a word. */
  private static List<String> values(String text) {
    List<String> values = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      String[] ends = part.split("-", -1);
      if (part.matches("\\d{1,18}-\\d{1,18}")
          && Long.parseLong(ends[0]) <= Long.parseLong(ends[1])) {
        int width = part.startsWith("0") ? ends[0].length() : 0;
        long last = Long.parseLong(ends[1]);
        for (long n = Long.parseLong(ends[0]); n <= last && values.size() <= COUNT_MAX; n++) {
          values.add("0".repeat(Math.max(0, width - Long.toString(n).length())) + n);
        }
      } else if (!part.isEmpty()) {
        values.add(part);
      }
    }
    return values;
  }

  boolean isSweep() {
    return !lists.isEmpty();
  }

  int count() {
    int count = 1;
    for (List<String> values : lists.values()) {
      count *= values.size();
    }
    return count;
  }

  /** The values of an item by name. Items count from 0. */
  Map<String, String> item(int index) {
    Map<String, String> item = new LinkedHashMap<>();
    int step = count();
    for (Map.Entry<String, List<String>> list : lists.entrySet()) {
      step /= list.getValue().size();
      item.put(list.getKey(), list.getValue().get(index / step % list.getValue().size()));
    }
    return item;
  }

  /** Refuses a list that none of these texts uses: all its items would do the same. */
  void requireUsedIn(List<String> texts) throws UsageException {
    for (String name : lists.keySet()) {
      String placeholder = "{" + name + "}";
      if (texts.stream()
          .noneMatch(it -> it.contains(placeholder) || (lists.size() == 1 && it.contains("{}")))) {
        throw new UsageException(
            "The command does not use the items. Write %s where each belongs."
                .formatted(placeholder));
      }
    }
  }

  /** Replaces {NAME}, and {} if there is one list. Other braces stay, as those of awk. */
  String fill(String text, int index) {
    return fill(text, index, UnaryOperator.identity());
  }

  /** As {@link #fill(String, int)}, but each value passes through {@code quote} first. */
  String fill(String text, int index, UnaryOperator<String> quote) {
    Map<String, String> item = item(index);
    item.replaceAll((_, value) -> quote.apply(value));
    if (item.size() == 1) {
      item.put("", item.values().iterator().next());
    }
    StringBuilder filled = new StringBuilder();
    int at = 0;
    while (at < text.length()) {
      int end = text.charAt(at) == '{' ? text.indexOf('}', at) : -1;
      String value = end < 0 ? null : item.get(text.substring(at + 1, end));
      filled.append(value == null ? text.substring(at, at + 1) : value);
      at = value == null ? at + 1 : end + 1;
    }
    return filled.toString();
  }

  /**
   * A name for each item's folder, such as a.wav or rate=0.1,seed=5. No two differ by case only.
   */
  List<String> folders() {
    Set<String> used = new HashSet<>(Set.of(SweepResults.TABLE));
    Pattern odd = Pattern.compile("^[.-]|[^\\p{L}\\p{N}.,=+@_-]");
    List<String> folders = new ArrayList<>();
    for (int index = 0; index < count(); index++) {
      List<String> parts = new ArrayList<>();
      item(index)
          .forEach(
              (name, value) ->
                  parts.add(lists.size() == 1 || name.isEmpty() ? value : name + "=" + value));
      String name =
          odd.matcher(String.join(",", parts).replaceFirst("^\\./(?=.)", "")).replaceAll("_");
      int length = Math.min(FOLDER_LENGTH_MAX, name.codePointCount(0, name.length()));
      name = name.substring(0, name.offsetByCodePoints(0, length));
      folders.add(used.add(name.toLowerCase(Locale.ROOT)) ? name : name + "~" + (index + 1));
    }
    return folders;
  }
}
