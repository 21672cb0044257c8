package io.grapevine.run.request;

import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.files.FileNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Puts the values of an item into a command.
 *
 * <p>{@code {name}} stands for the value of the list with that name, and {@code {}} for that of the
 * list without one. A suffix selects a part of a path, as in GNU parallel: {@code {.}} drops the
 * extension, {@code {/}} the directory, {@code {/.}} both, and {@code {//}} is the directory. All
 * other braces stay, among them those of find, awk, jq and {@code ${name}}.
 */
final class Placeholders {
  /** The variable for the list without a name. */
  static final String VARIABLE = "GRAPEVINE_ITEM";

  private static final Pattern BRACES = Pattern.compile("(?<!\\$)\\{([\\w./-]*)}");
  private static final List<String> SUFFIXES = List.of("", "/.", "//", "/", ".");
  private static final Pattern BARE = Pattern.compile("[\\w.,:/=+@%-]+");

  private final Items items;
  private final Set<String> names;

  Placeholders(Items items) {
    this.items = items;
    this.names = items.lists().keySet();
  }

  /** Writes a value for its place in a text. */
  interface Quoting {
    /** Quotes a value that follows the text {@code before}. */
    String quote(String value, String before) throws UsageException;
  }

  private record Placeholder(String name, String suffix) {}

  private Optional<Placeholder> parse(String inside) {
    for (String suffix : SUFFIXES) {
      String name = inside.substring(0, Math.max(0, inside.length() - suffix.length()));
      if (inside.endsWith(suffix) && names.contains(name)) {
        return Optional.of(new Placeholder(name, suffix));
      }
    }
    return Optional.empty();
  }

  /** The text with the values of an item as they are. */
  String fill(String text, int item) throws UsageException {
    return fill(text, item, (value, _) -> value);
  }

  /** The text with the values of an item. Braces in a value are not filled again. */
  String fill(String text, int item, Quoting quoting) throws UsageException {
    if (names.isEmpty()) {
      return text;
    }
    StringBuilder filled = new StringBuilder();
    int end = 0;
    for (Matcher braces = BRACES.matcher(text); braces.find(); ) {
      Placeholder found = parse(braces.group(1)).orElse(null);
      if (found != null) {
        String value = part(items.item(item).getOrDefault(found.name(), ""), found.suffix());
        filled.append(text, end, braces.start());
        filled.append(quoting.quote(value, text.substring(0, braces.start())));
        end = braces.end();
      }
    }
    return filled.append(text, end, text.length()).toString();
  }

  private static String part(String path, String suffix) {
    int slash = path.lastIndexOf('/');
    int dot = path.lastIndexOf('.');
    int stem = dot > slash ? dot : path.length();
    return switch (suffix) {
      case "." -> path.substring(0, stem);
      case "/" -> path.substring(slash + 1);
      case "/." -> path.substring(slash + 1, stem);
      case "//" -> slash < 0 ? "." : path.substring(0, Math.max(1, slash));
      default -> path;
    };
  }

  /**
   * The command of an item. A value never becomes code of a script that is an argument.
   *
   * @throws UsageException if a value cannot be quoted for its place in such a script
   */
  List<String> command(List<String> words, int item) throws UsageException {
    if (names.isEmpty()) {
      return words;
    }
    List<String> command = new ArrayList<>();
    for (int index = 0; index < words.size(); index++) {
      String word = words.get(index);
      if (word.indexOf('{') < 0) {
        // The search for a script looks at all earlier words, which is too slow for a long list.
        command.add(word);
        continue;
      }
      Optional<Placeholder> whole = whole(word);
      // A script that is nothing but a placeholder is how a list of commands is run.
      Optional<InlineScript> script =
          whole.isPresent() ? Optional.empty() : InlineScript.at(words, index);
      String filled =
          script.isEmpty()
              ? fill(word, item)
              : fill(word, item, (value, before) -> quote(value, before, script.get()));
      if (!filled.isEmpty() || whole.filter(this::isFlag).isEmpty()) {
        command.add(filled);
      }
    }
    return command;
  }

  private static String quote(String value, String before, InlineScript script)
      throws UsageException {
    Optional<String> quoted =
        BARE.matcher(value).matches() ? Optional.of(value) : script.quote(value, before);
    return quoted.orElseThrow(
        () ->
            new UsageException(
                ("The item \"%s\" cannot be quoted safely in this script, and could run as code."
                        + " Let the script read it from the variable that has the name of its"
                        + " list, or from %s for a list without a name.")
                    .formatted(FileNames.printable(value), VARIABLE)));
  }

  private Optional<Placeholder> whole(String word) {
    Matcher braces = BRACES.matcher(word);
    return braces.matches() ? parse(braces.group(1)) : Optional.empty();
  }

  /** In a list of flags such as ",--fast", the empty value means no flag, not an empty argument. */
  private boolean isFlag(Placeholder placeholder) {
    List<String> values = items.lists().getOrDefault(placeholder.name(), List.of());
    return values.stream().allMatch(value -> value.isEmpty() || value.startsWith("-"))
        && !values.stream().allMatch(String::isEmpty);
  }

  /** The values of an item as variables. Dots and dashes in a name become underscores. */
  Map<String, String> variables(int item) {
    Map<String, String> variables = new TreeMap<>();
    items.item(item).forEach((name, value) -> variables.put(variable(name), value));
    return variables;
  }

  private static String variable(String name) {
    return name.isEmpty() ? VARIABLE : name.replace('.', '_').replace('-', '_');
  }

  /**
   * Refuses what looks like a mistake: braces around a misspelt name, and a list that none of the
   * texts uses, so that all its items would do the same.
   */
  void requireUsedIn(List<String> texts) throws UsageException {
    if (names.isEmpty()) {
      return;
    }
    String all = String.join("\n", texts);
    List<String> used = new ArrayList<>();
    for (Matcher braces = BRACES.matcher(all); braces.find(); ) {
      Optional<Placeholder> found = parse(braces.group(1));
      if (found.isPresent()) {
        used.add(found.get().name());
      } else {
        requireNoTypo(braces.group(1));
      }
    }
    for (String name : names) {
      Pattern asVariable = Pattern.compile("[$'\"{]" + variable(name) + "\\b");
      if (!used.contains(name) && !asVariable.matcher(all).find()) {
        throw new UsageException(
            ("The command does not use the items. Write {%s} where each belongs. If it reads the"
                    + " variable %s, add --yes.")
                .formatted(name, variable(name)));
      }
    }
  }

  private void requireNoTypo(String unknown) throws UsageException {
    String word = unknown.replaceFirst("[./]+$", "").toLowerCase(Locale.ROOT);
    for (String name : names) {
      if (name.length() > 2 && Words.isOneEditApart(word, name.toLowerCase(Locale.ROOT))) {
        throw new UsageException(
            "There is no list for {%s}. Write {%s}, or add --yes to keep the braces."
                .formatted(unknown, name));
      }
    }
  }
}
