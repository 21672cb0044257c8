// What each machine, each pool and the deployment itself have earned with the jobs of this store, by month.

import { get, getBlob } from './api.js';
import { h, render } from './dom.js';
import { downloadButton } from './files.js';
import { count, peerName } from './format.js';
import { choice, heading } from './parts.js';
import { link, replace } from './router.js';
import { table } from './table.js';

const PAGE = 200;
const MONTHS = 24;

export async function show({ element, parameters: { month, cursor }, signal }) {
  const { items, nextCursor } = await get('rewards', { month, cursor, limit: PAGE }, signal);
  const months = [...recentMonths(), 'earlier'].map(it => [it, it]);
  render(
    element,
    heading('Rewards'),
    h('p', { class: 'quiet' }, 'Months are in UTC. A machine chooses its own name, so pay by its id.'),
    h(
      'div',
      { class: 'filters' },
      choice('Month', month, months, chosen => replace('rewards', { month: chosen })),
      downloadButton(`rewards-${month || 'all'}.csv`, () => getBlob('rewards.csv', { month })),
    ),
    items.length
      ? h('div', { class: 'scroll rewards' }, table([['Month', 'Payee', 'Reward', 'Id'], ...items.map(row)]))
      : h('p', { class: 'empty' }, 'Nothing was earned. You can set a reward for each ', h('a', { href: link('queues') }, 'queue'), '.'),
    nextCursor && h('p', null, h('a', { href: link('rewards', { month, cursor: nextCursor }) }, 'Next page')),
  );
}

function recentMonths() {
  const now = new Date();
  return Array.from({ length: MONTHS }, (_, ago) =>
    new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - ago)).toISOString().slice(0, 7),
  );
}

function row({ month, kind, id, name, reward }) {
  const payee = { MACHINE: `Machine ${peerName(name, id)}`, POOL: `Pool ${id}`, DEPLOYMENT: 'This deployment' }[kind];
  return [month, payee, count(reward), kind === 'MACHINE' ? id : ''];
}
