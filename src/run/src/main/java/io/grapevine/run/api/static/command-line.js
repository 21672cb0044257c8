// The command of a run as one line, the way a POSIX shell writes it.

const PLAIN = String.raw`[^\s'"\\|&;<>()$\`*?[\]{}~#!]`;
const PART = String.raw`${PLAIN}|'[^']*'|"[^"\\$\`]*"`;

/** The words of a line. A line that needs a shell, for a pipe or a variable, gets one. */
export function wordsOf(line) {
  const word = new RegExp(`(?:${PART})+`, 'g');
  if (line.replace(word, '').trim() || /^\s*(\w+=|cd\s)/.test(line)) {
    return ['sh', '-c', line];
  }
  return (line.match(word) ?? []).map(one => one.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
}

/** A line that does the same as these words. */
export function lineOf(words) {
  if (words.length === 3 && JSON.stringify(wordsOf(words[2])) === JSON.stringify(words)) {
    return words[2];
  }
  const plain = new RegExp(`^${PLAIN}+$`);
  return words.map(word => (plain.test(word) ? word : `'${word.replaceAll("'", `'"'"'`)}'`)).join(' ');
}
