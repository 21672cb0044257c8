// Renders payloads and results by media type. HTML and SVG are shown as text, because they can contain scripts.

import { getBeginning } from './api.js';
import { h } from './dom.js';
import { essence, fileList, fileView } from './files.js';
import { indentedJson } from './format.js';
import { markdown } from './markdown.js';
import { csvRows, csvSeparator, recordRows, table } from './table.js';
import { placeOf } from './uploads.js';

/** Maximum number of bytes fetched, and maximum number of characters rendered. */
const MAX_READ = 2000000;
const MAX_SHOWN = 50000;

const STREAMS = ['text/event-stream', 'application/x-ndjson', 'application/jsonl'];
const SEPARATORS = new Map([
  ['text/csv', csvSeparator],
  ['text/tab-separated-values', () => '\t'],
]);
const SUFFIXES = new Map(
  Object.entries({
    'application/json': '.json',
    'application/x-ndjson': '.jsonl',
    'text/plain': '.txt',
    'text/html': '.html',
    'text/markdown': '.md',
    'text/csv': '.csv',
    'image/png': '.png',
    'image/jpeg': '.jpg',
    'application/pdf': '.pdf',
  }),
);

const suffix = mediaType => SUFFIXES.get(essence(mediaType)) ?? '';

const isText = mediaType => /^text\/|(jsonl?|[/+]xml)$/.test(essence(mediaType));

export const isJson = mediaType => /[/+]json$/.test(essence(mediaType));

/** Whether the response contains a value's JSON together with its list of files. */
const hasFiles = mediaType => essence(mediaType) === 'application/vnd.grapevine.files+json';

/**
 * Reads a job's "payload" or "result". In the returned object, "json" is set if the content is complete JSON without files, and "name" is
 * set if it is a single file. Any other value with files has "files", and its "text" has null in place of each file.
 */
export async function readStored(id, part, signal, most = MAX_READ) {
  const job = 'jobs/' + encodeURIComponent(id);
  const path = `${job}/${part}`;
  const stored = { id, part, path, ...(await getBeginning(path, signal, most)) };
  const value =
    isJson(stored.mediaType) && !stored.name && (stored.size <= most || hasFiles(stored.mediaType)) ? parsed(stored.text) : undefined;
  if (hasFiles(stored.mediaType) && Array.isArray(value?.files)) {
    const files = JSON.parse(stored.text).files.map(file => ({
      ...file,
      path: `${job}/files/${encodeURIComponent(file.digest)}?name=${encodeURIComponent(file.name)}`,
    }));
    return { ...stored, mediaType: value.mediaType, text: JSON.stringify(value.json), files };
  }
  return { ...stored, json: value === undefined ? undefined : stored.text };
}

/** Renders the result of readStored, with a download link for the content or for each file. */
export async function preview(stored, signal) {
  const { id, part, mediaType, size, text, name, files } = stored;
  if (files) {
    const named = withFileNames(parsed(text), new Map(files.map(file => [file.place, file.name])));
    return [named !== null && content(JSON.stringify(named), 'application/json', part === 'payload'), await fileList(files, signal)];
  }
  if (!size && !name) {
    return h('p', { class: 'quiet' }, `The ${part} is empty.`);
  }
  return [
    isText(mediaType) && [
      content(text, mediaType, part === 'payload'),
      size > MAX_READ && h('p', { class: 'quiet' }, 'This is a preview.'),
    ],
    await fileView({ ...stored, saveAs: name ?? `${part}-${id}${suffix(mediaType)}` }, signal),
  ];
}

/** Replaces each file in a value with "@name", the notation that the command line uses. */
function withFileNames(value, names, place = '') {
  if (value && typeof value === 'object' && !JSON.isRawJSON?.(value)) {
    Object.keys(value).forEach(key => (value[key] = withFileNames(value[key], names, place + placeOf(key))));
  }
  return names.has(place) ? '@' + names.get(place) : value;
}

/** Renders text in the most suitable view, with buttons to switch to the other views. */
function content(text, mediaType, isSourceFirst) {
  const views = viewsOf(text, mediaType);
  const names = Object.keys(views);
  const box = h('div', { class: 'result', tabindex: 0 });
  const buttons = names.map(name => h('button', { type: 'button', class: 'link', onclick: () => choose(name) }, name));
  function choose(name) {
    buttons.forEach(button => button.setAttribute('aria-pressed', button.textContent === name));
    box.replaceChildren(views[name]());
  }
  choose(isSourceFirst ? 'Source' : names[0]);
  return h('div', null, names.length > 1 && h('div', { class: 'actions views' }, buttons), box);
}

/** Returns the views that can display the text, as a map from name to render function. The preferred view is first. */
function viewsOf(text, mediaType) {
  const type = essence(mediaType);
  const value = isJson(type) ? parsed(text) : undefined;
  const pieces = STREAMS.includes(type) ? piecesOf(text) : null;
  const rows = SEPARATORS.has(type) ? csvRows(text, SEPARATORS.get(type)(text)) : recordRows(pieces ?? value);
  return {
    ...(type === 'text/markdown' && text && { Text: () => beginning(text, markdown) }),
    ...(rows && { Table: () => table(rows) }),
    Source: () => beginning(text, shown => h('pre', null, isJson(type) ? indentedJson(shown) : shown)),
  };
}

/** Extracts the JSON objects from an event stream or from NDJSON. */
const piecesOf = text => (text.match(/(?<=^(?:data: ?)?)\{.*/gm) ?? []).map(parsed).filter(Boolean);

function beginning(text, draw) {
  return h(
    'div',
    null,
    text.length > MAX_SHOWN && h('p', { class: 'quiet' }, 'Only the beginning is shown.'),
    draw(text.slice(0, MAX_SHOWN)),
  );
}

/** Parses JSON, or returns undefined if it is invalid. Numbers keep their source text, so that large ones lose no precision. */
function parsed(text) {
  try {
    return JSON.parse(text, (_, value, context) => (typeof value === 'number' && context ? JSON.rawJSON(context.source) : value));
  } catch {
    return undefined;
  }
}
