// What a command gives: its output while it is written, its exit code, and its files.

import { call, get, getBlob, send } from '../api.js';
import { lineOf } from './command-line.js';
import { downloadButton, SHOWN_MAX } from '../content.js';
import { h, render } from '../dom.js';
import { bytes, plural, span } from '../format.js';
import { every } from '../live.js';
import { facts, problem } from '../parts.js';

/** The page asks again and again. A browser opens six connections to a peer for all its tabs, too few to follow. */
const PAUSE = 500;

const LISTED_MAX = 200;
const FILES = 'files/';
const DELETED = 'deleted/';

/** The section, and what brings it up to date with each state of the job. As a part of a run, it leaves the exit code to the report. */
export function runResult({ id, signal, may, isPart }) {
  const path = 'jobs/' + encodeURIComponent(id);
  const streams = [stream('stdout', 'Output'), stream('stderr', 'Standard error')];
  const ending = h('div');
  const files = h('div');
  const element = h('section', { class: 'run', hidden: true }, ending, streams.map(one => one.element), files);
  let job = null;
  let isBusy = false;
  let isComplete = false;

  async function refresh() {
    if (isBusy || isComplete || !job) {
      return;
    }
    isBusy = true;
    try {
      if (job.result?.json) {
        isComplete = await showOutputs(job.result.json);
      } else if (job.status === 'RUNNING') {
        await Promise.all(streams.map(one => one.readNews(path, signal)));
      }
    } catch (failure) {
      // The output of a running job continues with the next call.
      if (job.result && failure.status >= 400 && failure.status < 500) {
        isComplete = true;
        render(files, problem(failure.status === 404 ? new Error('The output and the files are gone. Run the command again.') : failure));
      }
    }
    isBusy = false;
  }

  /** False while the files are on their way to this peer. */
  async function showOutputs({ outputs, peerId, console: turns }) {
    const tree = 'trees/' + encodeURIComponent(outputs);
    if (outputs && may('run')) {
      const from = [...new Set([job.requester, peerId])].join();
      const { complete, presentBytes, totalBytes } = await call('POST', tree + '/fetch', { parameters: { from }, signal });
      if (!complete) {
        render(files, h('p', { class: 'quiet' }, `The files are on their way: ${bytes(presentBytes)} of ${bytes(totalBytes)}.`));
        return false;
      }
    }
    const { items, nextCursor } = outputs ? await get(tree, { limit: LISTED_MAX }, signal) : { items: [] };
    await Promise.all(streams.map(one => turns
      ? one.readAll(path, signal)
      : one.readEnd(tree, Boolean(nextCursor) || items.some(entry => entry.path === one.name), signal)));
    render(files, fileList(tree, items, Boolean(nextCursor), id), deletedList(items, Boolean(nextCursor)));
    return true;
  }

  every(PAUSE, signal, refresh);
  return {
    element,
    update(next) {
      job = next;
      element.hidden &&= job.status !== 'RUNNING' && !job.result?.json;
      render(ending, !isPart && job.result?.json && exitNote(job.result.json));
      refresh();
    },
  };
}

function exitNote({ exitCode, seconds, machine, outOfMemory, workspaces, bytes: freed }) {
  if (workspaces !== undefined) {
    return h('p', { class: 'note good' }, `Removed ${plural(workspaces, 'workspace')}, and freed ${bytes(freed)}.`);
  }
  return h('p', { class: exitCode === 0 ? 'note good' : 'note bad' },
    h('strong', null, `Exit code ${exitCode}`), ` after ${span(seconds * 1000)} on ${machine}.`,
    outOfMemory && ' The command ran out of memory. Ask for more under Needs.');
}

/** The end of stdout or stderr. The second is seen only if it has any text. */
function stream(name, title) {
  const box = h('pre', { class: 'result', tabindex: 0, role: 'region', 'aria-label': title });
  const extras = h('span', { class: 'quiet' });
  const element = h('div', { hidden: name === 'stderr' }, h('div', { class: 'heading' }, h('h2', null, title), extras), box);
  let decoder = new TextDecoder();
  let text = '';
  let offset = 0;
  let attempt = null;

  function draw(download) {
    const isAtEnd = box.scrollTop + box.clientHeight >= box.scrollHeight - 10;
    element.hidden &&= !text;
    render(box, asInTerminal(text) || h('span', { class: 'quiet' }, 'None.'));
    render(extras, offset > SHOWN_MAX && `The end of ${bytes(offset)}. `, download);
    if (isAtEnd) {
      box.scrollTop = box.scrollHeight;
    }
  }

  async function readNews(jobPath, signal) {
    const response = await send('GET', `${jobPath}/${name}`, { parameters: { offset, attempt }, headers: { Accept: '*/*' }, signal });
    if (response.headers.get('Grapevine-Attempt') !== attempt) {
      [attempt, decoder, text, offset] = [response.headers.get('Grapevine-Attempt'), new TextDecoder(), '', 0];
    }
    const reader = response.body.getReader();
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      offset += piece.value.length;
      text = (text + decoder.decode(piece.value, { stream: true })).slice(-SHOWN_MAX);
    }
    draw();
  }

  async function readEnd(tree, mayExist, signal) {
    const options = { parameters: { path: name }, headers: { Accept: '*/*', Range: `bytes=-${SHOWN_MAX}` }, signal };
    const response = mayExist && await send('GET', tree + '/file', options).catch(failure => failure.status !== 404 && Promise.reject(failure));
    text = response ? await response.text() : '';
    offset = response ? Number(response.headers.get('Content-Range').split('/')[1]) : 0;
    draw(response && downloadButton(name + '.txt', () => getBlob(tree + '/file', { path: name }), `Download ${name}`));
  }

  /** Small output is inside the result, and not in its tree. */
  async function readAll(jobPath, signal) {
    const blob = await (await send('GET', `${jobPath}/${name}`, { headers: { Accept: '*/*' }, signal })).blob();
    [text, offset] = [await blob.text(), blob.size];
    draw(blob.size > 0 && downloadButton(name + '.txt', async () => blob, `Download ${name}`));
  }

  return { name, element, readNews, readEnd, readAll };
}

/** Without colours, and with only the last state of a line that a progress bar has written again. */
export function asInTerminal(text) {
  return text.replace(/\x1b\[[0-9;?]*[ -/]*[@-~]/g, '').split('\n').map(line => line.split('\r').findLast(Boolean) ?? '').join('\n');
}

function fileList(tree, entries, hasMore, id) {
  const inside = entries.filter(entry => entry.path.startsWith(FILES));
  const files = inside.filter(entry => entry.type === 'FILE');
  const archive = () => getBlob(tree + '/archive', { path: 'files' });
  return [
    h('div', { class: 'heading' }, h('h2', null, 'New and changed files'),
      (inside.length > 0 || hasMore) && downloadButton(`run-${id}.tar`, archive, 'Download all as .tar')),
    inside.length === 0 && !hasMore && h('p', { class: 'quiet' }, 'None.'),
    h('ul', { class: 'files' }, files.map(({ path, size }) => h('li', null,
      downloadButton(path.split('/').pop(), () => getBlob(tree + '/file', { path }), path.slice(FILES.length)),
      h('span', { class: 'quiet' }, bytes(size))))),
    hasMore && h('p', { class: 'quiet' }, `These are the first ${plural(files.length, 'file')}. The archive has all.`),
  ];
}

/** A folder is only the parent of what is gone. The deleted paths come first in the tree. */
function deletedList(entries, hasMore) {
  const gone = entries.filter(entry => entry.path.startsWith(DELETED) && entry.type !== 'FOLDER');
  return gone.length > 0 && [
    h('h2', null, 'Deleted'),
    h('ul', { class: 'files' }, gone.map(({ path }) => h('li', null, path.slice(DELETED.length)))),
    hasMore && entries.at(-1).path.startsWith(DELETED) && h('p', { class: 'quiet' }, 'More were deleted.'),
  ];
}

/** The payload for people. Of variables it has only the names. */
export function runInput(payload) {
  const { command, clean, env, cpus = 1, memoryMb, gpus, image } = JSON.parse(payload);
  if (clean) {
    return facts([['Removes', clean === 'all' ? 'all workspaces of this machine' : 'the workspaces of one project']]);
  }
  return facts([
    ['Command', h('code', null, lineOf(command))],
    ['Needs', [plural(cpus, 'processor'), memoryMb && `${memoryMb} MiB`, gpus && plural(gpus, 'GPU')].filter(Boolean).join(', ')],
    ['Image', image],
    ['Variables', Object.keys(env ?? {}).map(name => name + '=***').join(', ')],
  ]);
}
