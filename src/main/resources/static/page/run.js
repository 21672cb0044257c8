// The output and the new files of a command.

import { get, getBlob, send } from './api.js';
import { downloadButton, SHOWN_MAX } from './content.js';
import { h, render } from './dom.js';
import { bytes } from './format.js';
import { isOpen } from './parts.js';

const PAUSE = 1000;

/** Most bytes of an output that are read, and most files that are listed. */
const READ_MAX = 20000000;
const LISTED_MAX = 200;

const pause = () => new Promise(resolve => setTimeout(resolve, PAUSE));

/** Sections that fill themselves until the job, which a function gives, is over. */
export function runSections(job, signal) {
  return [output(job, 'stdout', 'Output', signal), output(job, 'stderr', 'Errors', signal), files(job, signal)];
}

/** Asks again and again, since a browser has only six connections to a peer. Shows the end of what it has read. */
function output(job, name, title, signal) {
  const text = h('pre', { class: 'result', tabindex: 0 });
  const note = h('p', { class: 'quiet' });
  const section = h('section', { hidden: true }, h('h2', null, title), text, note);
  let decoder, attempt;
  let offset = 0;

  async function read() {
    const response = await send('GET', `jobs/${job().id}/${name}`, { parameters: { attempt, offset }, signal, headers: { Accept: '*/*' } });
    const number = response.headers.get('Grapevine-Attempt');
    if (number !== attempt && number !== '0') {
      [attempt, offset, decoder, text.textContent] = [number, 0, new TextDecoder(), ''];
    }
    const reader = response.body.getReader();
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      const isAtEnd = text.scrollHeight - text.scrollTop - text.clientHeight < 30;
      offset += piece.value.length;
      section.hidden = false;
      text.textContent = (text.textContent + decoder.decode(piece.value, { stream: true })).slice(-SHOWN_MAX);
      text.scrollTop = isAtEnd ? text.scrollHeight : text.scrollTop;
      if (offset >= READ_MAX) {
        note.textContent = `This page stops after ${bytes(READ_MAX)}. The command grapevine logs shows all.`;
        return reader.cancel();
      }
    }
  }

  repeat(signal, async () => {
    const isLast = !isOpen(job());
    await read();
    return isLast || offset >= READ_MAX;
  });
  return section;
}

function files(job, signal) {
  const section = h('section', { hidden: true });
  repeat(signal, async () => {
    const outputs = job().result?.json?.outputs;
    if (!outputs) {
      return !isOpen(job());
    }
    const tree = 'trees/' + encodeURIComponent(outputs);
    const page = await get(tree, { limit: LISTED_MAX }, signal).catch(async missing => {
      // The files may be on their way, or at the peer that has the job.
      await send('POST', `${tree}/fetch?from=${job().worker}&from=${job().requester}`, { signal });
      throw Object.assign(missing, { status: 0 });
    });
    const found = page.items.filter(entry => entry.path.startsWith('files/') && entry.modifiedAt);
    section.hidden = !found.length;
    render(section, h('h2', null, 'New files'),
      found.map(({ path, size }) => h('p', null, h('code', null, path.slice('files/'.length)), ` ${bytes(size)} `,
        downloadButton(path.split('/').pop(), () => getBlob(tree + '/file', { path })))),
      h('p', { class: 'quiet' }, page.nextCursor && 'There are more. ', 'All as a tar archive: ',
        downloadButton(`files-${job().id}.tar`, () => getBlob(tree + '/archive', { path: 'files' }))));
    return true;
  });
  return section;
}

/** Repeats a step until it returns true, or the peer refuses it. */
async function repeat(signal, step) {
  while (!signal.aborted && !await step().catch(failure => failure.status >= 400 && failure.status < 500)) {
    await pause();
  }
}
