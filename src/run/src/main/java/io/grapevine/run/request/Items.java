package io.grapevine.run.request;

import io.grapevine.cli.client.UsageException;
import io.grapevine.files.FileNames;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The items of a sweep: each combination of the values of {@code --each}. The last list changes
 * fastest. Without lists there is one item, the command as it is.
 *
 * @param lists the values by name; a list without a name has the empty one
 */
public record Items(Map<String, List<String>> lists) {
  /** The most that one batch has. */
  static final int COUNT_MAX = 100_000;

  /** The name of the table among a sweep's results. No item's folder has it. */
  public static final String TABLE = "table.csv";

  /** The name of the folder with the logs. No item's folder has it. */
  public static final String LOGS = "logs";

  private static final int INPUT_MAX = 64_000_000;
  private static final int FOLDER_LENGTH_MAX = 60;

  /**
   * Reads the items of a sweep from its lists.
   *
   * @param options the values of {@code --each}
   * @param in has the items of a list that is a dash
   * @param separator of these items: a line end, or NUL
   */
  public static Items parse(List<String> options, InputStream in, char separator)
      throws IOException {
    Map<String, List<String>> lists = new LinkedHashMap<>();
    long count = 1;
    for (String option : options) {
      boolean isNamed = option.matches("(?s)[A-Za-z_][\\w.-]*=.*");
      String name = isNamed ? option.substring(0, option.indexOf('=')) : "";
      String text = isNamed ? option.substring(name.length() + 1) : option;
      List<String> values = text.equals("-") ? read(in, separator) : values(text);
      if (lists.put(name, values) != null) {
        throw new UsageException("Two lists have the same name. Write --each a=1,2 --each b=3,4");
      }
      count *= values.size();
      if (count == 0) {
        throw new UsageException("--each %s has no items, so nothing runs.".formatted(option));
      } else if (count > COUNT_MAX) {
        throw new UsageException(
            "A run has at most %s items. Split it, or give each item more work."
                .formatted(COUNT_MAX));
      }
    }
    return new Items(lists);
  }

  /** Skips empty lines, and a byte order mark. */
  private static List<String> read(InputStream in, char separator) throws IOException {
    byte[] bytes = in.readNBytes(INPUT_MAX + 1);
    if (bytes.length > INPUT_MAX) {
      throw new UsageException("The list of items has more than 64 MB. Split it.");
    }
    String text = FileNames.fromBytes(bytes);
    text = text.startsWith("\uFEFF") ? text.substring(1) : text;
    if (separator != 0 && text.indexOf(0) >= 0) {
      throw new UsageException("The items are separated by NUL, and not by line breaks. Add -0.");
    }
    Stream<String> values = separator == 0 ? Stream.of(text.split("\0", -1)) : text.lines();
    return values.filter(value -> !value.isEmpty()).limit(COUNT_MAX + 1).toList();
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
      } else if (!text.isEmpty()) {
        values.add(part);
      }
    }
    return values;
  }

  public boolean isSweep() {
    return !lists.isEmpty();
  }

  public int count() {
    int count = 1;
    for (List<String> values : lists.values()) {
      count *= values.size();
    }
    return count;
  }

  /** The values of an item by name. Items count from 0. */
  public Map<String, String> item(int index) {
    Map<String, String> item = new LinkedHashMap<>();
    int step = count();
    for (Map.Entry<String, List<String>> list : lists.entrySet()) {
      step /= list.getValue().size();
      item.put(list.getKey(), list.getValue().get(index / step % list.getValue().size()));
    }
    return item;
  }

  /** An item as messages name it, such as lr=0.1,seed=5, or "a.wav" for a list without a name. */
  public String label(int index) {
    List<String> parts = new ArrayList<>();
    item(index)
        .forEach(
            (name, value) -> parts.add(name.isEmpty() ? '"' + value + '"' : name + "=" + value));
    return FileNames.printable(String.join(",", parts));
  }

  /**
   * A name for each item's logs and folder, such as a.wav or rate=0.1,seed=5. No two differ by case
   * only.
   */
  public List<String> folders() {
    Set<String> used = new HashSet<>(Set.of(TABLE, LOGS));
    Pattern odd = Pattern.compile("^[.-]|[^\\p{L}\\p{N}.,=+@_-]");
    List<String> folders = new ArrayList<>();
    for (int index = 0; index < count(); index++) {
      List<String> parts = new ArrayList<>();
      item(index)
          .forEach(
              (name, value) ->
                  parts.add(lists.size() == 1 || name.isEmpty() ? value : name + "=" + value));
      String name = String.join(",", parts);
      name = name.startsWith("./") && name.length() > 2 ? name.substring(2) : name;
      name = odd.matcher(name).replaceAll("_");
      int length = Math.min(FOLDER_LENGTH_MAX, name.codePointCount(0, name.length()));
      name = name.isEmpty() ? "_" : name.substring(0, name.offsetByCodePoints(0, length));
      name = FileNames.possibleOn(OperatingSystem.CURRENT, name);
      folders.add(used.add(name.toLowerCase(Locale.ROOT)) ? name : name + "~" + (index + 1));
    }
    return folders;
  }
}
