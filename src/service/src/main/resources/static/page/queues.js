// The queues page: current job counts per work type, and the outcomes of the last hour.

import { call, get } from './api.js';
import { changeAll } from './dead-jobs.js';
import { h, render } from './dom.js';
import { count, milliseconds, span } from './format.js';
import { every } from './updates.js';
import { action, DEAD, heading, problem, recordTable, WAITING } from './parts.js';
import { link } from './router.js';

const INTERVAL = 3000;

/** The counts of a queue, each with its title and the filter that lists its jobs. */
export const COUNTS = [
  ['waiting', 'Waiting', { status: WAITING }],
  ['scheduled', 'Scheduled', { status: 'SCHEDULED' }],
  ['running', 'Running', { status: 'RUNNING' }],
  ['dead', 'Dead', { status: DEAD, retried: 'false' }],
];
const COLUMNS = [
  'Type',
  ...COUNTS.map(([, title]) => title),
  'Oldest waiting',
  'Workers',
  'Rate limit',
  'Reward',
  'Last hour',
  'Run time',
  'Actions',
];

export async function show({ element, parameters: { cursor }, signal, may }) {
  const [note, list] = [h('div', { role: 'status' }), h('div')];
  const read = async () => {
    const [{ items, nextCursor }, hour] = await Promise.all([get('queues', { cursor }, signal), get('activity/queues', {}, signal)]);
    const rows = items.map(queue =>
      row(
        queue,
        hour.items.find(one => one.type === queue.type),
      ),
    );
    render(
      list,
      items.length ? recordTable(COLUMNS, rows) : h('p', { class: 'empty' }, 'There are no jobs, and no machine offers a work type.'),
      nextCursor && h('p', null, h('a', { href: link('queues', { cursor: nextCursor }) }, 'More')),
    );
  };
  // The status message is outside the table, so that the next poll does not remove it.
  const button = (text, act) =>
    action(
      text,
      async () => {
        render(note, await act().then(report => report && h('p', { class: 'note plain' }, report), problem));
        await read();
      },
      { class: 'link' },
    );
  const row = (queue, hour) => [
    queue.type,
    [
      ...cells(queue),
      ...(hour ? lastHour(hour) : ['–', '–']),
      may('admin') &&
        h(
          'div',
          { class: 'actions' },
          button(queue.paused ? 'Resume' : 'Pause', () => togglePause(queue)),
          queue.dead > 0 && button('Retry dead', () => retryDead(queue)),
          button('Set reward', () => setReward(queue)),
        ),
    ],
  ];
  element.append(
    heading('Queues'),
    note,
    list,
    h(
      'p',
      { class: 'hint' },
      'The counts cover all clients, and a batch counts as one job. Each bar is five minutes. The run time is the median of recent successful jobs.',
    ),
  );
  every(INTERVAL, signal, () => read().catch(() => {}));
  await read();
}

function cells(queue) {
  const { type, paused, oldestWaitingFor, workers, rateLimit, reward } = queue;
  return [
    [h('a', { class: 'type', href: link('jobs', { type }) }, type), paused && h('span', { class: 'tries' }, ' Paused')],
    ...COUNTS.map(([name, , filter]) =>
      queue[name]
        ? h('a', { class: name === 'dead' && 'danger', href: link('jobs', { type, ...filter }) }, count(queue[name]))
        : h('span', { class: 'quiet' }, '0'),
    ),
    oldestWaitingFor ? span(milliseconds(oldestWaitingFor)) : '–',
    h('span', { class: !workers && queue.waiting > 0 && 'danger' }, count(workers)),
    rateLimit ? `${count(rateLimit.jobs)} per ${rateLimit.per.slice('PT'.length).toLowerCase()}` : '–',
    reward ? count(reward) : '–',
  ];
}

function lastHour({ succeeded, failed, medianRunTime, p95RunTime }) {
  const sum = numbers => numbers.reduce((total, number) => total + number, 0);
  const text = (good, bad) => `${count(good)} succeeded, ${count(bad)} failed`;
  const sizes = succeeded.map((good, place) => good + failed[place]);
  const chart = h(
    'div',
    { class: 'chart', style: { '--bars': sizes.length }, 'aria-hidden': 'true' },
    sizes.map(
      (size, place) =>
        size > 0 &&
        h('i', {
          title: text(succeeded[place], failed[place]),
          style: { '--share': size / Math.max(...sizes), '--failed': failed[place] / size, 'grid-column': place + 1 },
        }),
    ),
  );
  return [
    [chart, h('p', { class: 'hint' }, text(sum(succeeded), sum(failed)))],
    medianRunTime ? [span(milliseconds(medianRunTime)), h('p', { class: 'hint' }, `p95 ${span(milliseconds(p95RunTime))}`)] : '–',
  ];
}

async function togglePause({ type, paused }) {
  await call('PUT', 'queues/' + encodeURIComponent(type), { body: JSON.stringify({ paused: !paused }) });
}

async function setReward({ type, reward }) {
  const answer = prompt(`What does a worker earn for each ${type} job that succeeds? Enter a whole number, or 0 for no reward.`, reward);
  if (answer?.trim()) {
    await call('PUT', 'queues/' + encodeURIComponent(type), { body: JSON.stringify({ reward: Number(answer) }) });
  }
}

/** Resolves to a summary message, or to null if the user declines. */
async function retryDead({ type }) {
  return confirm(`Retry all dead ${type} jobs?`) ? changeAll('retry', { type }) : null;
}
