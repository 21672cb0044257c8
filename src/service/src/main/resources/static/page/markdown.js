// Renders a subset of Markdown: headings, lists, quotes, code, tables, emphasis and links. HTML is shown as text. Images become links,
// because loading one would reveal to its host who is viewing the result.

import { h } from './dom.js';
import { table } from './table.js';

/** Maximum nesting depth, as a defense against malicious input. The patterns have bounded lengths for the same reason. */
const MAX_DEPTH = 6;

const FENCE = /^ {0,3}(`{3,}|~{3,})/;
const HEADING = /^(#{1,6}) (.*)/;
const RULE = /^(-{3,}|\*{3,})$/;
const QUOTE = /^> ?/;
const ITEM = /^ ?(?:[-*+]|(\d{1,9})[.)]) +/;
const INLINE = new RegExp(
  [
    /\\(?<escaped>[^\w\s]|_)/,
    /`(?<code>[^`]{1,1000})`/,
    /!?\[(?<label>(?:\\.|[^[\]\\]){0,500})\]\((?<target>(?:[^\s()]|\([^\s()]{0,100}\)){1,2000})\)/,
    /\*\*(?<strong>\S.{0,1000}?)\*\*(?!\*)/,
    /(?<!\w)(?<mark>[*_])(?<emphasis>[^\s*_][^*_]{0,1000})\k<mark>(?!\w)/,
  ]
    .map(one => one.source)
    .join('|'),
  'g',
);

export const markdown = text => h('div', { class: 'prose' }, blocks(text.split(/\r?\n/), 0));

function blocks(lines, depth) {
  if (depth > MAX_DEPTH) {
    return lines.join('\n');
  }
  const made = [];
  let at = 0;
  /** Consumes the current line, and the following lines that match the predicate. */
  const takeWhile = belongs => {
    const from = at++;
    while (at < lines.length && belongs(lines[at])) {
      at++;
    }
    return lines.slice(from, at);
  };
  const isTable = () => lines[at].includes('|') && /^(?=.*--)[-:| ]+$/.test(lines[at + 1] ?? '');
  while (at < lines.length) {
    const line = lines[at];
    if (!line.trim()) {
      at++;
    } else if (FENCE.test(line)) {
      const [, fence] = FENCE.exec(line);
      made.push(
        h(
          'pre',
          null,
          takeWhile(next => !next.trim().startsWith(fence))
            .slice(1)
            .join('\n'),
        ),
      );
      at++;
    } else if (HEADING.test(line)) {
      const [, marks, title] = HEADING.exec(lines[at++]);
      made.push(h('h' + Math.min(6, marks.length + 2), null, inline(title)));
    } else if (RULE.test(line)) {
      made.push(h('hr'));
      at++;
    } else if (QUOTE.test(line)) {
      made.push(
        h(
          'blockquote',
          null,
          blocks(
            takeWhile(next => QUOTE.test(next)).map(one => one.replace(QUOTE, '')),
            depth + 1,
          ),
        ),
      );
    } else if (ITEM.test(line)) {
      const [{ length }, start] = ITEM.exec(line);
      const kind = start ? 'ol' : 'ul';
      const [, ...rest] = takeWhile(next => !next || next.startsWith('  '));
      if (made.at(-1)?.localName !== kind) {
        made.push(h(kind, { start }));
      }
      const inner = [line.slice(length), ...rest.map(one => one.slice(0, length).trimStart() + one.slice(length))];
      made.at(-1).append(h('li', null, blocks(inner, depth + 1)));
    } else if (isTable()) {
      made.push(
        table(
          takeWhile(next => next.includes('|'))
            .toSpliced(1, 1)
            .map(cells),
          inline,
        ),
      );
    } else {
      const paragraph = takeWhile(
        next => next.trim() && !isTable() && ![FENCE, HEADING, RULE, QUOTE, ITEM].some(start => start.test(next)),
      );
      made.push(h('p', null, inline(paragraph.join('\n'))));
    }
  }
  return made;
}

const cells = line =>
  line
    .trim()
    .replace(/^\||\|$/g, '')
    .split(/(?<!\\)\|/)
    .map(cell => cell.trim());

function inline(text) {
  const made = [];
  let end = 0;
  for (const match of text.matchAll(INLINE)) {
    made.push(text.slice(end, match.index), span(match.groups));
    end = match.index + match[0].length;
  }
  return [...made, text.slice(end)];
}

function span({ escaped, code, label, target, strong, emphasis }) {
  if (target) {
    // Link only absolute URLs, because a relative one would point to this peer.
    return /^https?:\/\//i.test(target)
      ? h('a', { href: target, target: '_blank', rel: 'noreferrer' }, label ? inline(label) : target)
      : label;
  }
  return escaped ?? (code ? h('code', null, code) : h(strong ? 'strong' : 'em', null, inline(strong ?? emphasis)));
}
