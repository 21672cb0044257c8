// The table of a sweep as plain data: its rows, their order, and the points of its plot. This module knows no document,
// network or clock. All texts come from other machines, so each is checked for its type, cleaned and cut.

const TEXT_MAX = 200;
const PARAMETERS_MAX = 20;
const SERIES_MAX = 6;
const LABELS_MAX = 6;

const NUMBER = String.raw`[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?`;
const ONLY_NUMBER = new RegExp(`^(${NUMBER})$`, 'i');
const LAST_NUMBER = new RegExp(String.raw`(?:^|[\s=:])(${NUMBER}) ?%?$`, 'i');
const COLLATOR = new Intl.Collator('en', { numeric: true });

/** The statuses of table.csv, in the order in which they are sorted. */
export const STATUSES = ['failed', 'out of memory', 'not run', 'not lent', 'open', 'done'];

/** A text without colours, and without characters that control a terminal or the direction of writing. */
function clean(text) {
  return typeof text === 'string'
    ? text.slice(0, TEXT_MAX).replace(/\x1b\[[0-9;?]*[@-~]/g, '').replace(/\s/g, ' ').replace(/[\p{Cc}\p{Cf}]/gu, '?')
    : '';
}

const finite = value => (Number.isFinite(value) ? value : null);
const numberIn = (pattern, text) => finite(Number(pattern.exec(text.trim())?.[1]));

/** The number with which a line ends, as in "0.93", "loss=1e-3" and "accuracy: 93 %"; otherwise null. */
export const scoreOf = line => numberIn(LAST_NUMBER, line);

/** The table for the rows that the peer returns. "names" are those of the lists; a list without a name has the empty one. */
export function sweepOf(items) {
  const names = Object.keys(items[0].values).slice(0, PARAMETERS_MAX);
  const rows = items.map(item => ({
    ...item,
    name: itemName(item.values),
    values: names.map(name => clean(item.values[name])),
    machine: clean(item.machine),
    seconds: finite(item.seconds),
    lastLine: clean(item.lastLine),
    score: item.status === 'done' ? scoreOf(clean(item.lastLine)) : null,
  }));
  return { names, rows, columns: columnsOf(names) };
}

/** Each has a title, the text of a row's cell, and the key by which rows are sorted. */
function columnsOf(names) {
  const numberOrText = text => numberIn(ONLY_NUMBER, text) ?? text;
  return [
    { id: 'number', title: '#', text: row => String(row.number), key: row => row.number },
    ...names.map((name, place) => (
      { id: 'value' + place, title: titleOf(name), text: row => row.values[place], key: row => numberOrText(row.values[place]) })),
    { id: 'status', title: 'Status', text: statusOf, key: row => STATUSES.indexOf(row.status) },
    { id: 'machine', title: 'Machine', text: row => row.machine, key: row => row.machine },
    { id: 'seconds', title: 'Seconds', text: row => row.seconds?.toFixed(1) ?? '', key: row => row.seconds ?? '' },
    { id: 'lastLine', title: 'Last line', text: row => row.lastLine, key: row => row.score ?? row.lastLine },
  ];
}

export const titleOf = name => clean(name) || 'item';

/** Such as "a.wav" or "rate=0.1, seed=5". */
export const itemName = values => clean(Object.entries(values).map(([name, value]) => (name ? `${name}=${value}` : value)).join(', '));

export const statusOf = row => (row.status === 'failed' && row.exitCode ? `failed (${row.exitCode})` : row.status);

/** In both directions, numbers come before texts and empty cells come last, so the best score is always on top. */
export function sorted(rows, column, isDescending) {
  const rank = key => (typeof key === 'number' ? 0 : key ? 1 : 2);
  const compare = (one, other) => (typeof one === 'number' ? one - other : COLLATOR.compare(one, other));
  return rows.map(row => ({ row, key: column.key(row) }))
    .sort((one, other) => rank(one.key) - rank(other.key)
      || (isDescending ? -1 : 1) * compare(one.key, other.key)
      || one.row.number - other.row.number)
    .map(({ row }) => row);
}

/**
 * The scores over the parameter at a place; null if no row has a score. Positions go from 0 to 1. The horizontal axis has
 * the values of all rows, so it stands still while results arrive. Another parameter with few values gives the series.
 */
export function plotOf(rows, place) {
  const scored = rows.filter(row => row.score !== null);
  if (scored.length === 0) {
    return null;
  }
  const distinct = at => [...new Set(rows.map(row => row.values[at]))];
  const values = distinct(place);
  const x = values.every(value => numberIn(ONLY_NUMBER, value) !== null) ? numberAxis(values.map(Number), true) : textAxis(values);
  const y = numberAxis(scored.map(row => row.score), false);
  const seriesPlace = rows[0].values.findIndex((_, at) => at !== place && distinct(at).length > 1 && distinct(at).length <= SERIES_MAX);
  const series = seriesPlace < 0 ? [] : distinct(seriesPlace);
  return {
    x, y, seriesPlace, series,
    points: scored.map(row => (
      { x: x.position(row.values[place]), y: y.position(row.score), series: Math.max(0, series.indexOf(row.values[seriesPlace])) })),
    lowest: scored.reduce((best, row) => (row.score < best.score ? row : best)),
    highest: scored.reduce((best, row) => (row.score > best.score ? row : best)),
  };
}

function textAxis(values) {
  const places = new Map(values.map((value, place) => [value, (place + 0.5) / values.length]));
  const step = Math.ceil(values.length / LABELS_MAX);
  const ticks = values.filter((_, place) => place % step === 0).map(text => ({ text, at: places.get(text) }));
  return { isLogarithmic: false, position: value => places.get(value), ticks };
}

/** The axis is logarithmic for values such as 0.1, 0.01 and 0.001, most of which a linear one would put on one spot. */
function numberAxis(numbers, isParameter) {
  const all = [...new Set(numbers)].sort((one, other) => one - other);
  const [low, high] = [all[0], all.at(-1)];
  const isLogarithmic = low > 0 && high / low >= 50 && all.length > 2 && all[(all.length - 1) >> 1] < high / 5;
  // Halves, since the difference of two finite numbers may be infinite.
  const scale = isLogarithmic ? Math.log10 : value => value / 2;
  const width = scale(high) - scale(low);
  const position = value => (width > 0 ? (scale(Number(value)) - scale(low)) / width : 0.5);
  const between = share => (isLogarithmic ? low ** (1 - share) * high ** share : low * (1 - share) + high * share);
  const isEachNamed = isParameter && all.length <= LABELS_MAX
    && all.every((value, place) => place === 0 || position(value) - position(all[place - 1]) > 0.12);
  const marks = isEachNamed || width === 0 ? all : [0, 0.25, 0.5, 0.75, 1].map(between);
  // Enough digits to tell neighbours apart, and whole numbers between whole numbers.
  const digits = isLogarithmic ? 3 : Math.min(15, 3 + Math.max(0, Math.ceil(Math.log10(Math.max(-low, high) / width) || 0)));
  const round = value => (all.every(Number.isInteger) ? Math.round(value) : Number(value.toPrecision(digits)));
  const ticks = [...new Set(isEachNamed ? marks : marks.map(round))].map(value => ({ text: String(value), at: position(value) }));
  return { isLogarithmic, position, ticks };
}
