// Names of jobs. The list of jobs has no payloads, so the web UI asks for the beginning of each payload that it shows.

import { isJson, readStored } from './content.js';
import { h } from './dom.js';
import { paced } from './updates.js';

const BEGINNING = 2048;
const MAX_LENGTH = 80;
const MAX_REMEMBERED = 2000;

/** Limits the calls while new jobs rush through a list. */
const READ_AT_ONCE = 5;
const PAUSE = 200;

/** Members whose text names a job, the best first. */
const TELLING = ['name', 'title', 'prompt', 'content', 'input', 'file', 'path', 'url', 'query', 'text', 'message'];

const STRING = String.raw`"((?:[^"\\]|\\[^u]|\\u.{4})*)`;

/** Matches a JSON member whose value is a string, a number, a boolean or a list of those. */
const MEMBER = new RegExp(String.raw`"([^"\\]+)"\s*:\s*(?:${STRING}"?|(true|false|-?\d[\d.eE+-]*|\[(?!\s*[{[])[^\]]*\]?))`, 'g');

/** By the id of the job; empty for a payload that is private, or is neither JSON nor files. */
const names = new Map();

/** The number and the files of a child, else the label "name", else the names of the files or a text of the payload; empty if there is none. */
export function nameOf(job, stored) {
  const text =
    job.part?.files.join(', ') ||
    job.labels?.name ||
    ((stored?.json || stored?.name || stored?.files) && describe(stored)) ||
    names.get(job.id) ||
    '';
  return (numberOf(job) + text).trim();
}

const numberOf = job => (job.part?.number > 0 ? `#${job.part.number} ` : '');

const describe = ({ name, files, mediaType, text }) =>
  name ??
  (files
    ? shortened(
        files
          .slice(0, MAX_LENGTH)
          .map(file => file.name)
          .join(', '),
      )
    : isJson(mediaType)
      ? excerpt(text)
      : '');

const shortened = text => (text.length > MAX_LENGTH ? text.slice(0, MAX_LENGTH) + '…' : text);

/** The type and the name for a list. The id stands in for a missing name. */
export function jobName(job) {
  const isUnread = !job.labels?.name && !job.part?.files.length && !names.has(job.id);
  if (isUnread) {
    readSoon();
  }
  return [
    job.type,
    ' ',
    h('span', { class: 'job-name', 'data-unread': isUnread && job.id, 'data-prefix': numberOf(job) }, nameOf(job) || job.id),
  ];
}

/** Returns the best naming member, else all plain members, else the JSON itself. The payload may be cut off. */
function excerpt(payload) {
  const beginning = payload.slice(0, BEGINNING).trim();
  const found = beginning.startsWith('{') || /^\[\s*\{/.test(beginning) ? [...beginning.matchAll(MEMBER)] : [];
  const telling = TELLING.map(name => found.find(([, key, text]) => key === name && text)).find(Boolean);
  const members = found.map(([, key, text, other]) => `${key}: ${other ?? decoded(text)}`).join(', ');
  const string = telling?.[2] ?? new RegExp(`^${STRING}`).exec(beginning)?.[1];
  const text = string === undefined ? members || beginning.replace(/^\{\s*\}$/, '') : decoded(string);
  return shortened(text.replace(/\s+/g, ' ').trim());
}

const decoded = text => JSON.parse(`"${text}"`);

let isReading = false;

const readSoon = paced(
  async () => {
    const unread = new Set([...document.querySelectorAll('[data-unread]')].map(one => one.dataset.unread));
    if (unread.size && !isReading) {
      isReading = true;
      await Promise.all([...unread].slice(0, READ_AT_ONCE).map(read));
      isReading = false;
      readSoon();
    }
  },
  PAUSE,
  new AbortController().signal,
);

async function read(id) {
  const name = await readStored(id, 'payload', null, BEGINNING)
    .then(describe)
    .catch(() => '');
  names.set(id, name);
  if (names.size > MAX_REMEMBERED) {
    names.delete(names.keys().next().value);
  }
  for (const element of document.querySelectorAll(`[data-unread="${CSS.escape(id)}"]`)) {
    delete element.dataset.unread;
    element.textContent = name ? element.dataset.prefix + name : element.textContent;
  }
}
