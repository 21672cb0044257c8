// The schedules in this peer's store that the client may see.

import { get } from './api.js';
import { h, render } from './dom.js';
import { clock } from './format.js';
import { every } from './live.js';
import { heading } from './parts.js';
import { link } from './router.js';

const PAUSE = 3000;
const COLUMNS = ['Name', 'Type', 'Cron', 'Time zone', 'Next run', 'Owner'];

export async function show({ element, parameters: { cursor }, signal }) {
  const read = async () => {
    const { items, nextCursor } = await get('schedules', { cursor }, signal);
    render(element,
      heading('Schedules', h('a', { class: 'button quiet', href: link('jobs', { status: 'SCHEDULED' }) }, 'Scheduled jobs')),
      items.length ? table(items) : h('div', { class: 'empty' },
        h('p', null, 'There is no schedule yet.'),
        h('p', null, 'A schedule submits a job at each tick of a cron expression. Create one through the ',
          h('a', { href: 'swagger-ui.html' }, 'API'), '.')),
      nextCursor && h('p', null, h('a', { href: link('schedules', { cursor: nextCursor }) }, 'More')));
  };
  every(PAUSE, signal, () => read().catch(() => {}));
  await read();
}

function table(schedules) {
  return h('div', { class: 'scroll' }, h('table', null,
    h('thead', null, h('tr', null, COLUMNS.map(name => h('th', null, name)))),
    h('tbody', null, schedules.map(({ name, job, cron, zone, nextRunAt, submitter }) => h('tr', { 'data-key': name },
      h('td', null, h('a', { href: link('jobs', { label: `schedule=${name}` }), title: 'Show its jobs' }, name)),
      h('td', null, job.type),
      h('td', null, h('code', null, cron)),
      h('td', null, zone),
      h('td', null, h('time', { datetime: nextRunAt, title: nextRunAt }, clock(nextRunAt))),
      h('td', null, submitter))))));
}
