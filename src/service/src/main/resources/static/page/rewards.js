// The rewards page: monthly earnings of each machine, each pool and the deployment itself, for the jobs in this store.

import { get, getBlob } from './api.js';
import { h, render } from './dom.js';
import { downloadButton } from './files.js';
import { count, peerName } from './format.js';
import { choice, heading, recordTable } from './parts.js';
import { link, replace } from './router.js';

const MONTHS = 24;

export async function show({ element, parameters: { month }, signal }) {
  const { items } = await get('rewards', { month }, signal);
  const months = recentMonths().map(it => [it, it]);
  const hasMachines = items.some(one => one.kind === 'MACHINE');
  render(
    element,
    heading('Rewards'),
    h(
      'p',
      { class: 'quiet' },
      'Each job that succeeds earns the reward of its queue. Months are in UTC.',
      hasMachines && ' A machine chooses its own name, so pay by its id.',
    ),
    h(
      'div',
      { class: 'filters' },
      choice('Month', month, months, chosen => replace('rewards', { month: chosen })),
      downloadButton(`rewards-${month || 'all'}.csv`, () => getBlob('rewards.csv', { month })),
    ),
    items.length
      ? recordTable(['Payee', 'Month', 'Jobs', 'Reward', hasMachines ? 'Id' : ''], [...items.map(row), total(items)])
      : h('p', { class: 'empty' }, 'Nothing was earned. You can set a reward for each ', h('a', { href: link('queues') }, 'queue'), '.'),
  );
}

function recentMonths() {
  const now = new Date();
  return Array.from({ length: MONTHS }, (_, ago) =>
    new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - ago)).toISOString().slice(0, 7),
  );
}

function row({ month, kind, id, name, reward, jobs }) {
  const payee = { MACHINE: `Machine ${peerName(name, id)}`, POOL: `Pool ${id}`, DEPLOYMENT: `This deployment${id && ', pool ' + id}` }[
    kind
  ];
  return [`${month} ${kind} ${id}`, [payee, month, jobs ? count(jobs) : '–', count(reward), kind === 'MACHINE' && h('code', null, id)]];
}

/** Builds the total row. Old entries have no job count, so the total omits the count if it includes such an entry. */
function total(items) {
  const sum = name => h('strong', null, items.every(one => one[name]) ? count(items.reduce((all, one) => all + one[name], 0)) : '–');
  return ['total', [h('strong', null, 'Total'), null, sum('jobs'), sum('reward'), null]];
}
