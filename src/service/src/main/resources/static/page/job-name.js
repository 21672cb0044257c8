// Display names for jobs. The job list API returns no payloads, so the start of each visible job's payload is fetched separately.

import { isJson, readStored } from './content.js';
import { h } from './dom.js';
import { paced } from './updates.js';

const BEGINNING = 2048;
const MAX_LENGTH = 80;
const MAX_REMEMBERED = 2000;

/** Limits the request rate while new jobs are arriving quickly. */
const READ_AT_ONCE = 5;
const INTERVAL = 200;

/** JSON members that can serve as a job's name, in order of preference. */
const NAME_MEMBERS = ['name', 'title', 'prompt', 'content', 'input', 'file', 'path', 'url', 'query', 'text', 'message'];

const STRING = String.raw`"((?:[^"\\]|\\[^u]|\\u.{4})*)`;

/** Matches a JSON member whose value is a string, a number, a boolean or a list of those. */
const MEMBER = new RegExp(String.raw`"([^"\\]+)"\s*:\s*(?:${STRING}"?|(true|false|-?\d[\d.eE+-]*|\[(?!\s*[{[])[^\]]*\]?))`, 'g');

/** Cached names by job id. The name is empty if the payload is private, or is neither JSON nor files. */
const names = new Map();

/** Returns a job's display name: a child's number and files, the "name" label, the file names, or a payload excerpt. May be empty. */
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

/** Renders a job's type and name for a list, falling back to the id if it has no name. */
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

/** Returns the preferred name member, or else all simple members, or else the JSON itself. The payload may be truncated. */
function excerpt(payload) {
  const beginning = payload.slice(0, BEGINNING).trim();
  const found = beginning.startsWith('{') || /^\[\s*\{/.test(beginning) ? [...beginning.matchAll(MEMBER)] : [];
  const naming = NAME_MEMBERS.map(name => found.find(([, key, text]) => key === name && text)).find(Boolean);
  const members = found.map(([, key, text, other]) => `${key}: ${other ?? decoded(text)}`).join(', ');
  const string = naming?.[2] ?? new RegExp(`^${STRING}`).exec(beginning)?.[1];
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
  INTERVAL,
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
