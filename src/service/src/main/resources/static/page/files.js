// The stored files of a job, each with a download and, for pictures, sound and video, a preview.
// Workers name the media types, so a preview gets only a type that no browser runs: never SVG, other XML or HTML.

import { getBlob, plainLink, send } from './api.js';
import { h } from './dom.js';
import { bytes, plural } from './format.js';
import { action } from './parts.js';

const PICTURE = /^image\/(png|jpeg|gif|webp|avif)$/;
const PLAYABLE = /^(audio|video)\/[\w.-]+$/;
const PAGE = 20;

/** So many files of up to this size have a preview at once. The others have a button for it. */
const MAX_PREVIEWS = 3;
const SMALL = 10000000;

/** A larger file is not read into memory if that can be avoided. */
const LARGE = 200000000;

export const essence = mediaType => (mediaType ?? '').split(';')[0].trim().toLowerCase();

/** The files from an index on. A long list has a button for the next ones. */
export async function fileList(files, signal, from = 0) {
  const left = files.length - from - PAGE;
  const more =
    left > 0 &&
    action(`Show more (${plural(left, 'file')} left)`, async () => more.replaceWith(await fileList(files, signal, from + PAGE)), {
      class: 'link',
    });
  return h(
    'div',
    null,
    await Promise.all(files.slice(from, from + PAGE).map((file, index) => fileView(file, signal, from + index < MAX_PREVIEWS))),
    more,
  );
}

/** One file. Content without a name has only a name to "saveAs". */
export async function fileView(file, signal, isEager = true) {
  const { name, saveAs = name, path, size, gone } = file;
  const type = essence(file.mediaType);
  const hasPreview =
    !gone && size > 0 && (PICTURE.test(type) ? size <= LARGE : PLAYABLE.test(type) && (size <= LARGE || Boolean(plainLink(path))));
  const draw = () => (PICTURE.test(type) ? picture : player)(path, type, saveAs, signal);
  const shown = hasPreview && isEager && size <= SMALL && (await draw().catch(() => false));
  const button =
    hasPreview &&
    !shown &&
    action(
      'Preview',
      async () => {
        view.append(await draw());
        button.remove();
      },
      { class: 'link' },
    );
  const view = h(
    'div',
    { class: 'file' },
    h(
      'p',
      { class: 'actions' },
      name && h('span', { class: 'type', title: file.place }, name),
      h('span', { class: 'quiet' }, `${bytes(size)}, ${type}`),
      gone ? h('span', { class: 'danger' }, 'This file is no longer stored.') : download(saveAs, path, size),
      button,
    ),
    shown,
  );
  return view;
}

/** With a data URL: a blob URL has the origin of this page, so a document that is opened from it could read the token. */
async function picture(path, type, alt, signal) {
  const blob = new Blob([await getBlob(path, {}, signal)], { type });
  const reader = new FileReader();
  await new Promise(resolve => {
    reader.onloadend = resolve;
    reader.readAsDataURL(blob);
  });
  return Object.assign(h('img', { class: 'result', alt, onerror: noPreview }), { src: reader.result });
}

/** Sound and video are too large for a data URL. Their blob gets the checked type, so it cannot be opened as a document with scripts. */
async function player(path, type, name, signal) {
  const src = plainLink(path) ?? URL.createObjectURL(new Blob([await getBlob(path, {}, signal)], { type }));
  signal.addEventListener('abort', () => URL.revokeObjectURL(src));
  return Object.assign(h(type.split('/')[0], { controls: true, preload: 'metadata', 'aria-label': name, onerror: noPreview }), { src });
}

const noPreview = event => event.target.replaceWith(h('p', { class: 'hint' }, 'This browser cannot show the file.'));

/** A link cannot send the token of a login. So with one, a large file is streamed to the disk in browsers that can do that. */
function download(name, path, size) {
  if (plainLink(path)) {
    return h('a', { class: 'link', href: plainLink(path), download: name }, 'Download');
  }
  if (size <= LARGE || !window.showSaveFilePicker) {
    return downloadButton(name, () => getBlob(path));
  }
  return action(
    'Download',
    async () => {
      const target = await window
        .showSaveFilePicker({ suggestedName: name })
        .catch(failure => (failure.name === 'AbortError' ? null : Promise.reject(failure)));
      if (target) {
        const response = await send('GET', path, { headers: { Accept: '*/*' } });
        await response.body.pipeTo(await target.createWritable());
      }
    },
    { class: 'link' },
  );
}

/** A button that saves the blob which a function gives. */
export function downloadButton(name, read) {
  return action(
    'Download',
    async () => {
      const anchor = h('a', { download: name });
      anchor.href = URL.createObjectURL(new Blob([await read()], { type: 'application/octet-stream' }));
      anchor.click();
      URL.revokeObjectURL(anchor.href);
    },
    { class: 'link' },
  );
}
