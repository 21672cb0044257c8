// The command of a run as one line, the way a POSIX shell writes it.

const PLAIN = /^[^\s'"\\|&;<>()$`*?[\]{}~#!]+$/;

/** A line that does the same as these words. */
export function lineOf(words) {
  return words.map(word => (PLAIN.test(word) ? word : `'${word.replaceAll("'", `'"'"'`)}'`)).join(' ');
}
