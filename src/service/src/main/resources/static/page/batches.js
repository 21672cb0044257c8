// The list of batches at this peer.

import { get } from './api.js';
import { h, render } from './dom.js';
import { count } from './format.js';
import { jobName } from './job-name.js';
import { every } from './updates.js';
import { age, columnHeads, duration, heading, jobStatus } from './parts.js';
import { link } from './router.js';

/** The stream of all jobs leaves batches out. */
const PAUSE = 2000;
const PAGE = 50;
const LATEST = 3;

export async function show({ element, parameters: { cursor }, signal }) {
  const read = async () => {
    const { items, nextCursor } = await get('batches', { limit: PAGE, cursor }, signal);
    render(element, heading('Batches'),
      items.length ? rows(items) : h('div', { class: 'empty' },
        h('p', null, 'No batch has been submitted yet.'),
        h('p', null, 'A batch has many inputs of one work type. Submit one through the ',
          h('a', { href: 'swagger-ui.html' }, 'API'), '.')),
      nextCursor && h('p', null, h('a', { href: link('batches', { cursor: nextCursor }) }, 'Older')));
  };
  every(PAUSE, signal, () => read().catch(() => {}));
  await read();
}

/** Keeps the latest batches in an element up to date; it stays empty if there are none. */
export function showLatestBatches(element, signal) {
  const draw = items => render(element, items.length > 0 && [
    h('div', { class: 'heading' }, h('h2', null, 'Latest batches'), h('a', { href: link('batches') }, 'All batches')),
    rows(items),
  ]);
  const read = () => get('batches', { limit: LATEST }, signal).then(({ items }) => draw(items), () => {});
  every(PAUSE, signal, read);
  read();
}

function rows(batches) {
  const heads = columnHeads('Status', 'Batch', 'Items done', 'Progress', 'Duration', 'Submitted');
  return [heads, h('ul', { class: 'rows short' }, batches.map(batch => h('li', { 'data-key': batch.id },
    h('a', { class: 'row', href: link('batches/' + batch.id) },
      jobStatus(batch),
      h('span', { class: 'type' }, jobName(batch)),
      h('span', { class: 'where' }, `${count(batch.succeeded)} of ${count(batch.items)}`,
        batch.failed > 0 && h('span', { class: 'tries' }, ` ${count(batch.failed)} failed`)),
      h('span', { class: 'labels' }, progress(batch)),
      h('span', { class: 'took' }, duration(batch.submittedAt, batch.finishedAt)),
      age(batch.submittedAt)))))];
}

export function progress({ items, succeeded, failed, running }) {
  const part = (tone, size) => h('i', { 'data-tone': tone, style: { width: `${100 * size / items}%` } });
  return h('span', { class: 'tally', role: 'progressbar', 'aria-label': 'Items that ended', 'aria-valuenow': succeeded + failed, 'aria-valuemax': items },
    part('good', succeeded), part('bad', failed), part('now', running));
}
