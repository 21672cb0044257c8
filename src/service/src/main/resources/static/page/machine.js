// The machine detail page: hardware, current load and recent jobs.

import { call, get } from './api.js';
import { h, render } from './dom.js';
import { count, milliseconds, peerName, span } from './format.js';
import { hardware, load, reached } from './home.js';
import { jobHeads, jobRow } from './jobs.js';
import { paced, updates } from './updates.js';
import { network } from './network.js';
import { action, age, facts, heading } from './parts.js';
import { link } from './router.js';

const SHOWN = 10;

export async function show({ element, id, signal, may }) {
  await network.whenRead();
  const body = h('div');
  let seen = { jobs: [], totals: [], connections: [] };
  const draw = () => {
    const one = network.machines.find(machine => machine.peerId === id);
    const known = one ?? network.off.find(machine => machine.peerId === id);
    const connection = seen.connections.find(other => other.peerId === id);
    render(
      body,
      heading(peerName(known?.name ?? connection?.name, id)),
      one?.load && h('div', { class: 'card wide' }, load(one)),
      one?.failing?.map(lastFailure),
      !one && h('p', { class: 'note warn' }, 'This machine is off, or cannot be reached.'),
      facts([
        ...hardware(one?.attributes ?? {}),
        ['Attributes', one && attributes(one)],
        [
          'Work types',
          one?.workTypes.length > 0 && one.workTypes.map(type => h('a', { class: 'label', href: link('new', { type }) }, type)),
        ],
        ['Code version', one?.codeVersion],
        ['Last seen', known?.lastSeen && (known.self ? 'now (this peer)' : age(known.lastSeen))],
        ['Connection', one?.reach && [reached(one.reach), '. ', one.reach.detail]],
        ['Version', one?.version],
        ['Peer id', h('code', null, id)],
        ...seen.totals
          .filter(total => total.peerId === id)
          .map(total => [
            'Work done',
            h('a', { href: link('outcomes', { worker: id }) }, `${count(total.jobs)} jobs, ${span(milliseconds(total.runTime))}`),
          ]),
      ]),
      seen.jobs.length > 0 && [
        h('div', { class: 'heading' }, h('h2', null, 'Latest jobs from this peer'), h('a', { href: link('jobs', { worker: id }) }, 'All')),
        jobHeads(),
        h(
          'ul',
          { class: 'rows short' },
          seen.jobs.map(job => h('li', { 'data-key': job.id }, jobRow(job))),
        ),
      ],
      known &&
        !known.self &&
        may('admin') &&
        seen.isInvited &&
        h(
          'p',
          { class: 'actions' },
          action('Remove from the network', () => remove(id, peerName(known.name, id)), { class: 'button quiet danger' }),
        ),
    );
  };
  const read = paced(
    async () => {
      try {
        const [jobs, totals, connected, members] = await Promise.all([
          get('jobs', { worker: id, limit: SHOWN }, signal),
          get('outcomes/totals', { by: 'worker', limit: 1000 }, signal),
          get('network', {}, signal),
          get('network/members', {}, signal),
        ]);
        seen = {
          jobs: jobs.items,
          totals: totals.items,
          connections: connected.connections,
          isInvited: members.items.some(member => member.peerId === id && member.invitedBy),
        };
        draw();
      } catch {
        // Ignored. The event stream triggers a reload when the peer is back.
      }
    },
    1000,
    signal,
  );
  element.append(body);
  updates.addEventListener('reload', read, { signal });
  updates.addEventListener('job', read, { signal });
  network.addEventListener('change', draw, { signal });
  draw();
  read();
}

/** The peer leaves the error out if this client may not read the job. */
function lastFailure({ type, lastJob, lastError }) {
  return lastError
    ? h('p', { class: 'note bad' }, h('a', { href: link('jobs/' + lastJob) }, `Last error in ${type}`), ': ', lastError)
    : null;
}

const SHOWN_ELSEWHERE = ['name', 'cpus', 'memory-mb', 'gpus', 'gpu-model', 'os', 'arch', 'code-version'];

/** The attributes that the operator has added, which jobs can require; null if there are none. */
function attributes(one) {
  const added = Object.entries(one.attributes).filter(([name]) => !SHOWN_ELSEWHERE.includes(name));
  return added.length ? added.map(([name, value]) => h('span', { class: 'label' }, `${name}=${value}`)) : null;
}

/** Removes a machine from the network after confirmation, since it needs a new invitation to rejoin. */
export async function remove(id, name) {
  if (confirm(`Remove ${name} from the network? It cannot run or submit jobs until it is invited again.`)) {
    await call('DELETE', 'network/members/' + encodeURIComponent(id));
    location.hash = link('add');
  }
}
