package io.grapevine.run.command;

import io.grapevine.run.console.OutputCursor;
import io.grapevine.run.store.Run;

/**
 * How far a command has come. Its client hands this back after a restart of the peer.
 *
 * @param run 0 while the command has none
 * @param attempt whose machine was named last, and in whose output the position counts
 */
record Bookmark(int run, int attempt, OutputCursor position) {
  static final Bookmark START = new Bookmark(0, 0, OutputCursor.START);

  static Bookmark parse(String text) {
    if (!text.matches("([0-9]{1,9} ){2}[0-9]{1,18} [0-9]{1,18}")) {
      return START;
    }
    String[] numbers = text.split(" ", -1);
    return new Bookmark(
        Integer.parseInt(numbers[0]),
        Integer.parseInt(numbers[1]),
        new OutputCursor(Long.parseLong(numbers[2]), Long.parseLong(numbers[3])));
  }

  /** This bookmark if it is about the run, and else the beginning of that run. */
  Bookmark in(Run other) {
    return run == other.number() ? this : new Bookmark(other.number(), 0, OutputCursor.START);
  }

  @Override
  public String toString() {
    return run + " " + attempt + " " + position.stdout() + " " + position.stderr();
  }
}
