package io.grapevine.cli.commands;

import java.util.List;

/** An option of a {@link Command}. Parsing, help and completion read it. */
public interface Option {
  /** The short spelling, if there is one, and the long one. */
  List<String> spellings();

  /**
   * The kind of its value, as the help shows it; empty for a switch. The shells complete {@code
   * MACHINE}, {@code PATH}, and the kinds that a {@link CommandSet} knows.
   */
  String value();

  /** What it does, in one line without a full stop. */
  String summary();

  /** The long spelling. */
  default String word() {
    return spellings().getLast();
  }
}
