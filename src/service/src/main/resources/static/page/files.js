// A job's stored files, each with a download link and, for images, audio and video, a preview. Media types come from untrusted workers, so
// only types that cannot contain scripts are previewed: never SVG, other XML or HTML.

import { getStored, plainLink, requireComplete, send } from './api.js';
import { h } from './dom.js';
import { bytes, plural } from './format.js';
import { action } from './parts.js';

const PICTURE = /^image\/(png|jpeg|gif|webp|avif)$/;
const PLAYABLE = /^(audio|video)\/[\w.-]+$/;
const PAGE = 20;

/** The first MAX_PREVIEWS files are previewed automatically if they are at most SMALL bytes. Other files get a Preview button. */
const MAX_PREVIEWS = 3;
const SMALL = 10000000;

/** Files above this size in bytes are not loaded into memory, if possible. */
const LARGE = 200000000;

export const essence = mediaType => (mediaType ?? '').split(';')[0].trim().toLowerCase();

/** Renders one page of files starting at index "from", with a button that loads the next page. */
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

/** Renders one file. Unnamed content has no "name", and is downloaded under the name "saveAs". */
export async function fileView(file, signal, isEager = true) {
  const { name, saveAs = name, path, size, gone } = file;
  const type = essence(file.mediaType);
  const hasPreview =
    !gone && size > 0 && (PICTURE.test(type) ? size <= LARGE : PLAYABLE.test(type) && (size <= LARGE || Boolean(plainLink(path))));
  const draw = () => (PICTURE.test(type) ? picture : player)(file, type, saveAs, signal);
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

/** Renders an image from a data URL. A blob URL would share this page's origin, so a document opened from it could read the token. */
async function picture(file, type, alt, signal) {
  const blob = new Blob([await getStored(file, signal)], { type });
  const reader = new FileReader();
  await new Promise(resolve => {
    reader.onloadend = resolve;
    reader.readAsDataURL(blob);
  });
  return Object.assign(h('img', { class: 'result', alt, onerror: noPreview }), { src: reader.result });
}

/** Renders audio or video, which is too large for a data URL. The blob has the validated type, so it cannot be opened as HTML. */
async function player(file, type, name, signal) {
  const src = plainLink(file.path) ?? URL.createObjectURL(new Blob([await getStored(file, signal)], { type }));
  signal.addEventListener('abort', () => URL.revokeObjectURL(src));
  return Object.assign(h(type.split('/')[0], { controls: true, preload: 'metadata', 'aria-label': name, onerror: noPreview }), { src });
}

const noPreview = event => event.target.replaceWith(h('p', { class: 'hint' }, 'This browser cannot show the file.'));

/**
 * Renders a download control. A plain link cannot send the login token, so when logged in, a large file is fetched and streamed to disk if
 * the browser supports that.
 */
function download(name, path, size) {
  if (plainLink(path)) {
    return h('a', { class: 'link', href: plainLink(path), download: name }, 'Download');
  }
  if (size <= LARGE || !window.showSaveFilePicker) {
    return downloadButton(name, () => getStored({ path, size }));
  }
  return action(
    'Download',
    async () => {
      const target = await window
        .showSaveFilePicker({ suggestedName: name })
        .catch(failure => (failure.name === 'AbortError' ? null : Promise.reject(failure)));
      if (target) {
        const response = await send('GET', path, { headers: { Accept: '*/*' } });
        await response.body.pipeThrough(expecting(size)).pipeTo(await target.createWritable());
      }
    },
    { class: 'link' },
  );
}

/** A stream that passes its bytes on, and fails at the end unless there were exactly "size" of them. */
function expecting(size) {
  let received = 0;
  return new TransformStream({
    transform(chunk, controller) {
      received += chunk.length;
      controller.enqueue(chunk);
    },
    flush: () => requireComplete(received === size),
  });
}

/** A button that downloads the blob returned by "read". */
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
