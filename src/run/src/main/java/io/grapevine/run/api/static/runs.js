// The list of the user's runs, with the numbers and the words of `grapevine jobs`.

import { send } from '../api.js';
import { h, render } from '../dom.js';
import { every } from '../live.js';
import { age, heading } from '../parts.js';
import { link } from '../router.js';

const PAGE = 20;
const LATEST = 5;
const TITLE_MAX = 200;
const PAUSE = 1000;
const PAUSE_MAX = 15000;

/** A sweep of 100 000 items takes a while to read and to draw, so that gets only one part in so many of the time. */
const PAUSE_FACTOR = 5;

/** For each status of a run, its text and the job status whose mark it borrows. */
const STATUSES = {
  open: ['Open', 'RUNNING'],
  succeeded: ['Succeeded', 'SUCCEEDED'],
  failed: ['Failed', 'FAILED'],
  cancelled: ['Cancelled', 'CANCELLED'],
  'timed-out': ['Timed out', 'EXPIRED'],
  error: ['Could not run', 'REFUSED'],
};

export const hasConflicts = run => (run.result ?? run.sweep)?.files?.conflicts.length > 0;

export function runStatus(run) {
  const [text, mark] = STATUSES[run.status];
  return h('span', { class: 'status', 'data-status': mark }, text, hasConflicts(run) && ', with conflicts');
}

export function show({ element, parameters: { cursor }, signal }) {
  return poll('runs', { limit: PAGE, cursor }, signal, ({ items, nextCursor }) => render(element, heading('Runs'),
    items.length ? table(items) : h('div', { class: 'empty' },
      h('p', null, 'There is no run yet.'),
      h('p', null, 'Start one in a terminal on this machine: ', h('code', null, 'grapevine run -- COMMAND'))),
    nextCursor && h('p', null, h('a', { href: link('runs', { cursor: nextCursor }) }, 'Older'))));
}

/** The element stays empty if there are no runs. */
export function showLatest({ element, signal, may }) {
  if (may('admin')) {
    poll('runs', { limit: LATEST }, signal, ({ items }) => render(element, items.length > 0 && [
      h('div', { class: 'heading' }, h('h2', null, 'Latest runs'), h('a', { href: link('runs') }, 'All runs')),
      table(items),
    ])).catch(() => {});
  }
}

/** Draws a resource whenever it has changed, since runs have no event stream. It rejects only if the first read fails. */
export async function poll(path, parameters, signal, draw) {
  let [drawn, dueAt] = ['', 0];
  const read = async () => {
    const began = performance.now();
    dueAt = Infinity;
    try {
      const text = await (await send('GET', path, { parameters, signal })).text();
      if (text !== drawn) {
        draw(JSON.parse(text));
        drawn = text;
      }
    } finally {
      dueAt = began + Math.min(PAUSE_FACTOR * (performance.now() - began), PAUSE_MAX);
    }
  };
  await read();
  every(PAUSE, signal, () => performance.now() >= dueAt && read().catch(() => {}));
}

function table(runs) {
  return h('table', { class: 'runs' },
    h('thead', null, h('tr', null, ['Run', 'Status', 'Command', 'Project', 'Machine', 'Details'].map(text => h('th', null, text)), h('th', { class: 'end' }, 'Started'))),
    h('tbody', null, runs.map(run => h('tr', { 'data-key': run.number },
      h('td', null, h('a', { href: link('runs/' + run.number), 'aria-label': `Run ${run.number}` }, run.number)),
      h('td', null, runStatus(run)),
      h('td', null, h('code', null, run.title.length > TITLE_MAX ? run.title.slice(0, TITLE_MAX) + '…' : run.title)),
      h('td', null, run.project.split('/').at(-1)),
      h('td', null, run.machines.join(', ')),
      h('td', { class: 'quiet' }, run.state),
      h('td', { class: 'end quiet' }, age(run.startedAt))))));
}
