// Renders CSV, JSON records and Markdown tables. The first row contains the column names.

import { h } from './dom.js';

const MAX_ROWS = 200;
const MAX_COLUMNS = 30;
const MAX_CELL = 500;

/** Renders a table, truncated to the row and column limits. "draw" converts a cell's text to its content. */
export function table([head = [], ...rows], draw = text => text) {
  const row = (cells, name) =>
    h(
      'tr',
      null,
      cells.slice(0, MAX_COLUMNS).map(text => h(name, null, draw(text.length > MAX_CELL ? text.slice(0, MAX_CELL) + '…' : text))),
    );
  return h(
    'div',
    null,
    rows.length > MAX_ROWS && h('p', { class: 'quiet' }, `Only the first ${MAX_ROWS} rows are shown.`),
    head.length > MAX_COLUMNS && h('p', { class: 'quiet' }, `Only the first ${MAX_COLUMNS} columns are shown.`),
    h(
      'table',
      null,
      h('thead', null, row(head, 'th')),
      h(
        'tbody',
        null,
        rows.slice(0, MAX_ROWS).map(cells => row(cells, 'td')),
      ),
    ),
  );
}

/** Returns the separator of a CSV text: a tab if its header has one outside quotes, or else a semicolon, or else a comma. */
export function csvSeparator(text) {
  const [header] = text.match(/(?:"[^"]*"|[^"\r\n])+/) ?? [''];
  return ['\t', ';'].find(separator => header.replace(/"[^"]*"/g, '').includes(separator)) ?? ',';
}

/** Parses CSV (RFC 4180). Returns at most one row more than a table shows, so that truncation can be detected. */
export function csvRows(text, separator) {
  const cell = new RegExp(`(?:"([^"]*(?:""[^"]*)*)"|([^${separator}\r\n]*))(${separator}|\r\n?|\n|$)`, 'gy');
  const rows = [[]];
  for (const [, quoted, plain, end] of text.trimEnd().matchAll(cell)) {
    rows.at(-1).push(plain ?? quoted.replaceAll('""', '"'));
    if (end !== separator) {
      if (!end || rows.length > MAX_ROWS + 1) {
        break;
      }
      rows.push([]);
    }
  }
  return rows;
}

/** Converts an array of objects to rows, keeping one row and column more than a table shows. Returns null for other values. */
export function recordRows(value) {
  if (!Array.isArray(value) || !value.length || !value.every(one => one && Object.getPrototypeOf(one) === Object.prototype)) {
    return null;
  }
  const records = value.slice(0, MAX_ROWS + 1);
  const names = [...new Set(records.flatMap(Object.keys))].slice(0, MAX_COLUMNS + 1);
  const text = member => (typeof member === 'string' ? member : (JSON.stringify(member) ?? ''));
  return [names, ...records.map(record => names.map(name => text(record[name])))];
}
