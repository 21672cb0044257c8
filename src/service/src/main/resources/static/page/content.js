// Payloads and results, shown by their media type. HTML and SVG are shown as text, since they could run in a browser.

import { getBeginning, getBlob } from './api.js';
import { h } from './dom.js';
import { bytes, indentedJson } from './format.js';
import { markdown } from './markdown.js';
import { action } from './parts.js';
import { csvRows, recordRows, table } from './table.js';

/** Most bytes that are fetched, and most characters that are drawn. */
const MAX_READ = 2000000;
const MAX_SHOWN = 50000;

const MAX_PICTURE = 10000000;
const PICTURE = /^image\/(png|jpeg|gif|webp|avif)$/;
const STREAMS = ['text/event-stream', 'application/x-ndjson', 'application/jsonl'];
const SEPARATORS = new Map([['text/csv', ','], ['text/tab-separated-values', '\t']]);
const SUFFIXES = new Map(Object.entries({
  'application/json': '.json', 'application/x-ndjson': '.jsonl', 'text/plain': '.txt', 'text/html': '.html',
  'text/markdown': '.md', 'text/csv': '.csv', 'image/png': '.png', 'image/jpeg': '.jpg', 'application/pdf': '.pdf',
}));

export const essence = mediaType => (mediaType ?? '').split(';')[0].trim().toLowerCase();

const suffix = mediaType => SUFFIXES.get(essence(mediaType)) ?? '';

const isText = mediaType => /^text\/|(jsonl?|[/+]xml)$/.test(essence(mediaType));

export const isJson = mediaType => /[/+]json$/.test(essence(mediaType));

/** Whether the peer has answered with the JSON of a value and the list of its files. */
export const hasFiles = mediaType => essence(mediaType) === 'application/vnd.grapevine.files+json';

/** Reads the "payload" or the "result" of a job. The member "json" is its text, if that is complete JSON without files. */
export async function readStored(id, part, signal) {
  const path = `jobs/${encodeURIComponent(id)}/${part}`;
  const { mediaType, size, disposition, text } = await getBeginning(path, signal, MAX_READ);
  const json = isJson(mediaType) && !hasFiles(mediaType) && !disposition && size <= MAX_READ && parsed(text) !== undefined ? text : undefined;
  return { id, part, path, mediaType, size, disposition, text, json };
}

/** A preview of what "readStored" gives, if it is text or a raster image, and a button that saves all its bytes. */
export async function preview({ id, part, path, mediaType, size, text }, signal) {
  if (!size) {
    return h('p', { class: 'quiet' }, `The ${part} is empty.`);
  }
  return [
    PICTURE.test(essence(mediaType)) && size <= MAX_PICTURE && await picture(await getBlob(path, {}, signal), `The ${part}`),
    isText(mediaType) && content(text, mediaType, part === 'payload'),
    h('p', { class: 'quiet' },
      downloadButton(`${part}-${id}${suffix(mediaType)}`, () => getBlob(path)),
      ` ${bytes(size)}, ${essence(mediaType)}`, size > MAX_READ && isText(mediaType) && '. This is a preview.',
      hasFiles(mediaType) && '. This lists the files, and does not contain them.'),
  ];
}

/** With a data URL: a blob URL has the origin of this page, so a document that is opened from it could read the token. */
async function picture(blob, alt) {
  const reader = new FileReader();
  await new Promise(resolve => {
    reader.onloadend = resolve;
    reader.readAsDataURL(blob);
  });
  return Object.assign(h('img', { class: 'result', alt }), { src: reader.result });
}

/** A button that saves the blob which a function gives. */
export function downloadButton(name, read) {
  return action('Download', async () => {
    const anchor = h('a', { download: name });
    anchor.href = URL.createObjectURL(new Blob([await read()], { type: 'application/octet-stream' }));
    anchor.click();
    URL.revokeObjectURL(anchor.href);
  }, { class: 'link' });
}

/** A text in its best view, with buttons for the others. */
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

/** The views that fit a text by their names, the best first. Each makes an element. */
function viewsOf(text, mediaType) {
  const type = essence(mediaType);
  const value = isJson(type) ? parsed(text) : undefined;
  const pieces = STREAMS.includes(type) ? piecesOf(text) : null;
  const prose = type === 'text/markdown' ? text : typeof value?.markdown === 'string' && value.markdown;
  const rows = SEPARATORS.has(type) ? csvRows(text, SEPARATORS.get(type)) : recordRows(pieces ?? value);
  return {
    ...(prose && { Text: () => beginning(prose, markdown) }),
    ...(rows && { Table: () => table(rows) }),
    Source: () => beginning(text, shown => h('pre', null, isJson(type) ? indentedJson(shown) : shown)),
  };
}

/** The objects in an event stream or in lines of JSON. */
const piecesOf = text => (text.match(/(?<=^(?:data: ?)?)\{.*/gm) ?? []).map(parsed).filter(Boolean);

function beginning(text, draw) {
  return h('div', null, text.length > MAX_SHOWN && h('p', { class: 'quiet' }, 'Only the beginning is shown.'), draw(text.slice(0, MAX_SHOWN)));
}

/** Undefined if the text is not JSON. Numbers become the text that they were written as, so that long ones stay exact. */
function parsed(text) {
  try {
    return JSON.parse(text, (_, value, context) => (typeof value === 'number' && context ? JSON.rawJSON(context.source) : value));
  } catch {
    return undefined;
  }
}
