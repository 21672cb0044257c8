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

/** A member's name, and its text or its number or Boolean. */
const MEMBER = /"([^"\\]+)"\s*:\s*(?:"((?:[^"\\]|\\[^u]|\\u.{4})*)|(true|false|-?\d[\d.eE+-]*))/g;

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

/** A telling member, else the plain members as in "customer: acme, copies: 3", else the JSON itself. The JSON may be cut off. */
function excerpt(payload) {
  const beginning = payload.slice(0, BEGINNING);
  const members = [...beginning.matchAll(MEMBER)].map(([, name, text, other]) => [name, other ?? JSON.parse(`"${text}"`)]);
  const telling = TELLING.map(name => members.find(([key, value]) => key === name && value)).find(Boolean);
  const text = telling?.[1] ?? (members.map(pair => pair.join(': ')).join(', ') || beginning.replace(/^"|"\s*$/g, ''));
  return shortened(text.replace(/\s+/g, ' ').trim());
}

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
