// The files of a new job, in a map keyed by their JSON pointer in the payload. Each value is either a File chosen by the user, or a file of
// an earlier job, which has a "digest" and is not uploaded again.

import { uniqueKey } from './api.js';
import { h, render } from './dom.js';
import { bytes } from './format.js';

const MAX_NAMED = 10;

export const placeOf = name => '/' + name.replaceAll('~', '~0').replaceAll('/', '~1');

const stepsOf = place =>
  place
    .split('/')
    .slice(1)
    .map(step => step.replaceAll('~1', '/').replaceAll('~0', '~'));

export const fileNames = files =>
  files
    .slice(0, MAX_NAMED)
    .map(file => `${file.name} (${file.gone ? 'no longer stored' : bytes(file.size)})`)
    .join(', ') + (files.length > MAX_NAMED ? ` and ${files.length - MAX_NAMED} more` : '');

/** Returns a file input that stores its files in the map, a function that reads its JSON (undefined if empty), and a file name list. */
export function fileControl(id, files, place, isList, isRequired) {
  const places = () => [...files.keys()].filter(one => one === place || one.startsWith(place + '/'));
  const input = h('input', { id, type: 'file', multiple: isList, onchange: change });
  const note = h('span', { class: 'hint' });
  function change() {
    places().forEach(one => files.delete(one));
    [...input.files].forEach((file, index) => files.set(isList ? `${place}/${index}` : place, file));
    draw();
  }
  function remove() {
    input.value = '';
    change();
  }
  function draw() {
    const own = places().map(one => files.get(one));
    input.required = own.length ? own.some(file => file.gone) : isRequired;
    render(
      note,
      own.length > 0 && [
        own[0].digest && 'From the original: ',
        fileNames(own),
        ' ',
        h('button', { type: 'button', class: 'link', onclick: remove }, 'Remove'),
      ],
    );
  }
  draw();
  return [input, () => (places().length ? JSON.stringify(isList ? places().map(() => null) : null) : undefined), note];
}

/** Returns the map entries whose null placeholder is still present in the JSON. */
export function filesIn(json, files) {
  const value = JSON.parse(json);
  return [...files].filter(([place]) => stepsOf(place).reduce((inner, step) => inner?.[step], value) === null);
}

/**
 * Encodes JSON and its files as multipart/form-data. FormData is not used because it cannot reference a file by digest. The blob only
 * points to the chosen files, so they are not read into memory.
 *
 * @param isPlain whether each member is sent as a separate field, as curl does, instead of as JSON in the part "$"
 */
export function multipart(json, entries, isPlain) {
  const boundary = uniqueKey();
  const quoted = text => `"${text.replace(/["\\\r\n]/g, '_')}"`;
  const head = name => `--${boundary}\r\nContent-Disposition: form-data; name=${quoted(name)}`;
  const textPart = (name, text) => [head(name), '\r\n\r\n', text, '\r\n'];
  const filePart = (name, file) => [
    head(name),
    `; filename=${quoted(file.name)}\r\nContent-Type: ${file.mediaType || file.type || 'application/octet-stream'}\r\n`,
    file.digest ? `Grapevine-Digest: ${file.digest}\r\n\r\n` : ['\r\n', file],
    '\r\n',
  ];
  const files = new Map(entries);
  const fieldParts = ([name, values]) =>
    [values].flat().map((value, index) => {
      const file = files.get(placeOf(name)) ?? files.get(`${placeOf(name)}/${index}`);
      return file ? filePart(name, file) : textPart(name, typeof value === 'string' ? value : JSON.stringify(value));
    });
  const parts = isPlain
    ? Object.entries(JSON.parse(json)).map(fieldParts)
    : [textPart('$', json), entries.map(([place, file]) => filePart(place ? stepsOf(place).map(encodeURIComponent).join('/') : '$', file))];
  return new Blob([parts, `--${boundary}--\r\n`].flat(Infinity), { type: `multipart/form-data; boundary=${boundary}` });
}
