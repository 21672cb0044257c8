// The outcomes of all jobs in the network, and the totals per worker.

import { get } from './api.js';
import { h, render } from './dom.js';
import { bytes, count, milliseconds, peerName, span, words } from './format.js';
import { every, paced, updates } from './updates.js';
import { network } from './network.js';
import { age, choice, columnHeads, heading, OUTCOMES, problem, status, STATUS_TEXT } from './parts.js';
import { link, replace } from './router.js';
import { VirtualList } from './virtual-list.js';

const PAGE = 200;
const BARS = 8;

export function show({ element, parameters: filters, signal }) {
  const change = name => value => replace('outcomes', { ...filters, [name]: value });
  const note = h('div');
  const totals = h('div');
  let items = [];
  let cursor = null;
  let isReading = false;

  const list = new VirtualList('Outcomes', row, () => cursor && read(cursor), signal);
  render(
    element,
    heading('Outcomes'),
    h(
      'p',
      { class: 'quiet' },
      'The outcomes of all jobs in the network that this peer received. A peer that is only a worker receives none.',
    ),
  );
  const choices = h('div', { class: 'filters' });
  const drawChoices = () =>
    render(
      choices,
      choice(
        'Status',
        filters.status,
        OUTCOMES.map(name => [name, STATUS_TEXT[name]]),
        change('status'),
      ),
      choice('Type', filters.type, network.typeChoices(filters.type), change('type')),
      choice('Worker', filters.worker, network.workerChoices(filters.worker), change('worker')),
      (filters.requester || filters.since) && h('a', { href: link('outcomes') }, 'Show all'),
    );
  network.addEventListener('change', drawChoices, { signal });
  drawChoices();
  element.append(totals, choices, note, columnHeads('Status', 'Type', 'Machine', 'Details', 'Duration', 'Received'), list.element);

  /** Loads the page after the given cursor, or reloads the first page if there is no cursor. */
  async function read(from) {
    if (isReading) {
      return;
    }
    isReading = true;
    try {
      const page = await get('outcomes', { ...filters, limit: PAGE, cursor: from }, signal);
      const found = page.items.map(one => ({ ...one, id: one.position }));
      const isFirst = !from;
      const known = new Set(found.map(one => one.id));
      items = isFirst ? [...found, ...items.filter(one => !known.has(one.id))] : [...items, ...found];
      cursor = isFirst && items.length > found.length ? cursor : page.nextCursor;
      render(note, !items.length && h('p', { class: 'empty' }, 'No outcome matches. Outcomes appear here when jobs end.'));
      list.items = items;
    } catch (failure) {
      if (failure.name !== 'AbortError') {
        render(note, problem(failure));
      }
    }
    isReading = false;
  }

  const refresh = paced(
    async () => {
      read();
      const by = await get('outcomes/totals', { by: 'worker', limit: 1000 }, signal).catch(() => null);
      if (by) {
        render(totals, bars(by.items));
      }
    },
    2000,
    signal,
  );
  updates.addEventListener('reload', refresh, { signal });
  updates.addEventListener('job', refresh, { signal });
  every(10000, signal, refresh);
  refresh();
}

function row(outcome) {
  return h(
    'a',
    { class: 'row outcome', href: link('jobs/' + outcome.jobId) },
    status(outcome.status),
    h('span', { class: 'type' }, outcome.type),
    h(
      'span',
      { class: 'where' },
      peerName(outcome.workerName, outcome.worker),
      outcome.attempts > 1 && h('span', { class: 'tries' }, `${outcome.attempts} attempts`),
    ),
    h(
      'span',
      { class: 'labels quiet' },
      outcome.failure ? words(outcome.failure.code) : `for ${peerName(outcome.requesterName, outcome.requester)}`,
    ),
    h('span', { class: 'took' }, outcome.usage ? span(milliseconds(outcome.usage.runTime)) : ''),
    age(outcome.heardAt),
  );
}

/** Renders a bar chart of each worker's total run time, scaled to the largest total. */
function bars(all) {
  const most = Math.max(1, ...all.map(total => milliseconds(total.runTime)));
  return (
    all.length > 0 &&
    h(
      'ul',
      { class: 'bars', 'aria-label': 'Work done by each machine' },
      all
        .slice(0, BARS)
        .map(total =>
          h(
            'li',
            { 'data-key': total.peerId },
            h(
              'a',
              { href: link('outcomes', { worker: total.peerId }) },
              h('span', { class: 'name' }, peerName(total.name, total.peerId)),
              h('span', { class: 'track', 'aria-hidden': 'true' }, h('i', { style: { '--share': milliseconds(total.runTime) / most } })),
              h('span', { class: 'number' }, `${count(total.jobs)} done`),
              h('span', { class: 'number' }, span(milliseconds(total.runTime))),
              h('span', { class: 'number wide' }, bytes(total.resultSize)),
            ),
          ),
        ),
    )
  );
}
