// Formats numbers, times and names for display.

import { now } from './api.js';

/** An ISO 8601 duration in milliseconds. */
export function milliseconds(duration) {
  const parts = /^PT(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?$/.exec(duration ?? '');
  return parts ? ((parts[1] ?? 0) * 3600 + (parts[2] ?? 0) * 60 + Number(parts[3] ?? 0)) * 1000 : 0;
}

/** Formats a duration in milliseconds: 340 ms, 1.2 s, 2 min 5 s, 3 h 10 min, 4 d. */
export function span(time) {
  const seconds = Math.max(0, time) / 1000;
  if (seconds < 1) {
    return `${Math.round(seconds * 1000)} ms`;
  }
  if (seconds < 10) {
    return `${seconds.toFixed(1)} s`;
  }
  if (seconds < 60) {
    return `${Math.floor(seconds)} s`;
  }
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) {
    return `${minutes} min ${Math.floor(seconds % 60)} s`;
  }
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d`;
}

/** Formats an ISO 8601 duration without rounding it: PT1H30M as 1 h 30 min. */
export const exactSpan = duration =>
  duration
    .replace('PT', '')
    .replace(/[HMS]/g, unit => ({ H: ' h ', M: ' min ', S: ' s ' })[unit])
    .trim();

/** The time since or until a moment, roughly: 12 s, 3 min. */
export function elapsed(time) {
  const seconds = Math.abs(now() - Date.parse(time)) / 1000;
  const [size, unit] = [
    [86400, 'd'],
    [3600, 'h'],
    [60, 'min'],
  ].find(([least]) => seconds >= least) ?? [1, 's'];
  return `${Math.round(seconds / size)} ${unit}`;
}

/** Formats a time relative to now: 3 min ago, now, in 12 s. */
export function relativeTime(time) {
  const past = now() - Date.parse(time);
  return past >= 2000 ? `${elapsed(time)} ago` : past <= -2000 ? `in ${elapsed(time)}` : 'now';
}

/** Formats a time of day, including the date unless it is today. */
export function clock(time) {
  const date = new Date(time);
  const isToday = date.toDateString() === new Date(now()).toDateString();
  return isToday ? date.toLocaleTimeString() : date.toLocaleString();
}

/** A date and time in a zone, with the zone's name. It is in UTC if the browser does not know the zone. */
export function zonedClock(time, timeZone) {
  try {
    return new Date(time).toLocaleString([], { timeZone, timeZoneName: 'short' });
  } catch {
    return zonedClock(time, 'UTC');
  }
}

export function bytes(size) {
  const units = ['B', 'kB', 'MB', 'GB'];
  let unit = 0;
  let amount = size;
  while (amount >= 1000 && unit < units.length - 1) {
    amount /= 1000;
    unit++;
  }
  return `${unit && amount < 10 ? amount.toFixed(1) : Math.round(amount)} ${units[unit]}`;
}

export const count = number => Number(number).toLocaleString('en').replaceAll(',', '\u2009');

/** 1 job, 2 jobs. */
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;

/** A 32-bit hash based on FNV-1a. */
export const hash = text => [...text].reduce((value, letter) => Math.imul(value ^ letter.codePointAt(0), 16777619), 2166136261) >>> 0;

/** CONNECTION_LOST as "connection lost". */
export const words = constant => constant.toLowerCase().replaceAll('_', ' ');

/** Machine names by peer id, for responses that contain only the id. Populated by network.js. */
export const knownNames = new Map();

/** Names used by more than one machine, which is the default for peers on the same host. Populated by network.js. */
export const sharedNames = new Set();

/** Returns a peer's display name, followed by the end of its id if the name is ambiguous. A machine that is still joining has no name. */
export function peerName(name, id) {
  const shown = name || knownNames.get(id) || (id ? 'unnamed machine' : '');
  return id && sharedNames.has(shown) ? `${shown} (${id.slice(-4)})` : shown;
}

/** A JSON.parse reviver that preserves the digits of large numbers, in browsers that expose the source text. */
export const exactly = (_, value, context) =>
  typeof value === 'number' && context?.source.length > 15 ? JSON.rawJSON(context.source) : value;

/**
 * Pretty-prints JSON token by token, because parsing would round large numbers. The text may be truncated or not JSON at all.
 */
export function indentedJson(text) {
  const tokens = text.match(/"(?:[^"\\]|\\.)*"?|[[\]{},:]|[^\s[\]{},:"]+/g) ?? [];
  let depth = 0;
  let result = '';
  const line = () => '\n' + '  '.repeat(Math.max(0, Math.min(depth, 20)));
  tokens.forEach((token, place) => {
    if (token === '{' || token === '[') {
      depth++;
      result += token + ('}]'.includes(tokens[place + 1]) ? '' : line());
    } else if (token === '}' || token === ']') {
      depth--;
      result += ('{['.includes(tokens[place - 1]) ? '' : line()) + token;
    } else {
      result += token === ',' ? ',' + line() : token === ':' ? ': ' : token;
    }
  });
  return result;
}
