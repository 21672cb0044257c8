package io.grapevine.run.request;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An argument that a program runs as code, such as the one after {@code sh -c}. It quotes a value
 * for its place in the code, or declines where it cannot be sure.
 *
 * @param isShell whether the language is that of a POSIX shell (POSIX.1-2024, section 2.2)
 */
record InlineScript(String text, boolean isShell) {
  private static final Pattern SHELL = Pattern.compile("(.*/)?(a|ba|da|k|mk|z)?sh");
  private static final Pattern SHELL_OPTION = Pattern.compile("-[a-zA-Z]*c[a-zA-Z]*");
  private static final Pattern INTERPRETER =
      Pattern.compile("(.*/)?(python[0-9.]*|perl|ruby|node|php|Rscript|julia|lua|fish|t?csh|pwsh)");
  private static final Pattern INTERPRETER_OPTION = Pattern.compile("-[a-zA-Z]{0,3}[ceEpr]|--eval");

  /** Commands that read their arguments as code again, so that one layer of quotes is too few. */
  private static final Pattern EVALUATES =
      Pattern.compile(
          "\\b(eval|trap|ssh|su|watch|xargs|parallel|let|awk|perl)\\b"
              + "|\\b(\\w{0,2}sh|python[0-9.]*|ruby|node)\\s+(\\S+\\s+)*?-\\w*[ce]\\b"
              + "|\\|\\s*\\w{0,2}sh\\b");

  /** Constructs in which quotes follow other rules, or in which a parenthesis has no partner. */
  private static final Pattern UNUSUAL =
      Pattern.compile("`|<<|\\(\\(|\\$'|\\$\\[|\\[\\[|(^|[\\s;&|(])#|\\bcase\\b|\\$\\{(?!\\w+})");

  /** Characters that end or expand a string in some language. */
  private static final Pattern SPECIAL = Pattern.compile("['\"`\\\\$@{}();|&<>#\\p{Cntrl}]");

  /** The script that a word of a command is, also behind programs such as env or timeout. */
  static Optional<InlineScript> at(List<String> words, int index) {
    for (int program = index - 2; program >= 0; program--) {
      boolean isShell = SHELL.matcher(words.get(program)).matches();
      if (isShell || INTERPRETER.matcher(words.get(program)).matches()) {
        int script = scriptAfter(words, program, isShell ? SHELL_OPTION : INTERPRETER_OPTION);
        if (script == index) {
          return Optional.of(new InlineScript(words.get(index), isShell));
        }
      }
    }
    return Optional.empty();
  }

  /** The index of the first operand of a program if it has the option for code; else -1. */
  private static int scriptAfter(List<String> words, int program, Pattern option) {
    boolean hasOption = false;
    for (int index = program + 1; index < words.size(); index++) {
      String word = words.get(index);
      if (!word.startsWith("-") && !word.startsWith("+")) {
        return hasOption ? index : -1;
      }
      hasOption |= option.matcher(word).matches();
      // These take a value, as in: bash -eo pipefail -c
      index += word.matches("[-+][a-z]*[oO]|-[WX]") ? 1 : 0;
    }
    return -1;
  }

  /**
   * The value as the script has to spell it.
   *
   * @param before the script up to the value
   * @return empty if the value could become code there
   */
  Optional<String> quote(String value, String before) {
    if (!isShell) {
      return Optional.of(value).filter(_ -> !SPECIAL.matcher(value).find());
    }
    if (UNUSUAL.matcher(before).find() || before.endsWith("\\") || mayEvaluate(value, before)) {
      return Optional.empty();
    }
    String literal = value.replace("'", "'\\''");
    return Optional.of(
        switch (openQuote(before)) {
          case '\'' -> literal;
          case '"' -> "\"'" + literal + "'\"";
          default -> "'" + literal + "'";
        });
  }

  /** A value may reach such a command as its argument, or by a pipe or a variable. */
  private boolean mayEvaluate(String value, String before) {
    String command =
        before.substring(Math.max(before.lastIndexOf(';'), before.lastIndexOf('|')) + 1);
    return EVALUATES.matcher(SPECIAL.matcher(value).find() ? text : command).find();
  }

  /** The quote that is open at the end of a text; a space if there is none. */
  private static char openQuote(String text) {
    Deque<Character> outer = new ArrayDeque<>();
    char quote = ' ';
    for (int at = 0; at < text.length(); at++) {
      char next = text.charAt(at);
      if (quote == '\'') {
        quote = next == '\'' ? ' ' : quote;
      } else if (next == '\\') {
        at++;
      } else if (text.startsWith("$(", at) || (quote == ' ' && next == '(')) {
        at += next == '$' ? 1 : 0;
        outer.push(quote);
        quote = ' ';
      } else if (quote == '"') {
        quote = next == '"' ? ' ' : quote;
      } else if (next == '\'' || next == '"') {
        quote = next;
      } else if (next == ')' && !outer.isEmpty()) {
        quote = outer.pop();
      }
    }
    return quote;
  }
}
