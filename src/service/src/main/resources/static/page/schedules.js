// The schedules in this peer's store that the client may see.

import { call, get } from './api.js';
import { h, render } from './dom.js';
import { exactSpan, plural, zonedClock } from './format.js';
import { every } from './updates.js';
import { action, heading, problem, recordTable, status } from './parts.js';
import { link } from './router.js';

const INTERVAL = 3000;
const COLUMNS = ['Name', 'Type', 'When', 'Time zone', 'Next run', 'Last result', 'Owner', 'Actions'];

export async function show({ element, parameters: { cursor }, signal, may }) {
  const [note, list] = [h('div'), h('div')];
  const read = async () => {
    const { items, nextCursor } = await get('schedules', { cursor }, signal);
    render(
      list,
      items.length
        ? recordTable(COLUMNS, items.map(row))
        : h(
            'div',
            { class: 'empty' },
            h('p', null, 'There is no schedule yet.'),
            h(
              'p',
              null,
              'A schedule submits a job by a cron expression or at an interval. Create one through the ',
              h('a', { href: 'swagger-ui.html' }, 'API'),
              '.',
            ),
          ),
      nextCursor && h('p', null, h('a', { href: link('schedules', { cursor: nextCursor }) }, 'More')),
    );
  };
  // Errors are shown outside the table, so that the next poll does not remove them.
  const button = (text, act) =>
    action(
      text,
      async () => {
        render(note, await act().then(() => null, problem));
        await read();
      },
      { class: 'link' },
    );
  const row = schedule => {
    const { name, submitter, paused, stopped } = schedule;
    const [path, parameters] = ['schedules/' + encodeURIComponent(name), { submitter }];
    return [
      `${name}~${submitter}`,
      [
        ...cells(schedule),
        may('submit') &&
          h(
            'div',
            { class: 'actions' },
            button(paused ? 'Resume' : 'Pause', () => call('PUT', path, { parameters, body: JSON.stringify({ paused: !paused }) })),
            !stopped && button('Run now', () => call('POST', path + '/run', { parameters })),
          ),
      ],
    ];
  };
  element.append(
    heading('Schedules', h('a', { class: 'button quiet', href: link('jobs', { status: 'SCHEDULED' }) }, 'Scheduled jobs')),
    note,
    list,
  );
  every(INTERVAL, signal, () => read().catch(() => {}));
  await read();
}

function cells({
  name,
  job,
  cron,
  zone,
  every: interval,
  nextRunAt,
  paused,
  stopped,
  lastJob,
  lastJobStatus,
  skippedTurns,
  lastSkippedAt,
  lastSkipReason,
  submitter,
}) {
  const time = at => h('time', { datetime: at, title: `Your time: ${zonedClock(at)}` }, zonedClock(at, zone ?? undefined));
  return [
    h('a', { class: 'type', href: link('jobs', { label: `schedule=${name}`, submitter }), title: 'Show its jobs' }, name),
    job?.type,
    interval ? `Every ${exactSpan(interval)}` : h('code', null, cron),
    zone ?? '–',
    stopped ? h('span', { class: 'danger' }, `Stopped. ${stopped}`) : paused ? 'Paused' : time(nextRunAt),
    [
      lastJobStatus ? h('a', { href: link('jobs/' + lastJob) }, status(lastJobStatus)) : '–',
      skippedTurns > 0 &&
        h('p', { class: 'hint' }, `${plural(skippedTurns, 'run')} skipped, the last at `, time(lastSkippedAt), '. ', lastSkipReason),
    ],
    submitter,
  ];
}
