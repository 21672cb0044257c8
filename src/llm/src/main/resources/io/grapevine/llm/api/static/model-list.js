// The language models of each machine, its room for more, and the tokens that keys have used.

import { call, get } from '../api.js';
import { h, render } from '../dom.js';
import { bytes, count, peerName } from '../format.js';
import { every } from '../updates.js';
import { network } from '../network.js';
import { action, heading, problem } from '../parts.js';
import { link } from '../router.js';
import { table } from '../table.js';

const PULL = 'pull-model';
const PERIODS = [['1', 'Today (UTC)'], ['7', '7 days'], ['30', '30 days']];

export async function show({ element, parameters: { days = '1' }, signal, may }) {
  await network.whenRead();
  const [machines, pull, usage] = [h('div', { class: 'figures' }), h('div'), h('div', { class: 'figures' })];
  const draw = () => {
    const workers = network.machines.filter(one => one.load);
    render(machines, table([['Machine', 'Models', 'Free memory', 'Free GPU memory'], ...workers.map(one =>
      [peerName(one.name, one.peerId), one.models.join(', ') || '–', size(one.freeMemoryMb), size(one.freeGpuMemoryMb)])]));
    render(pull, may('admin') && pullForm(workers.filter(one => one.workTypes.includes(PULL))));
  };
  const read = () => get('usage', { days }, signal).then(
    found => render(usage, sums(found)), failure => signal.aborted || render(usage, problem(failure)));
  render(element, heading('Models'), machines, pull,
    h('div', { class: 'heading' }, h('h2', null, 'Tokens'), h('p', { class: 'actions' }, PERIODS.map(([number, text]) =>
      number === days ? h('strong', null, text) : h('a', { href: link('models', { days: number }) }, text)))),
    usage);
  network.addEventListener('change', draw, { signal });
  every(5000, signal, read);
  draw();
  await read();
}

const size = mebibytes => (mebibytes === null ? '–' : bytes(mebibytes * 2 ** 20));

/** The machine with the most room comes first. */
function pullForm(machines) {
  if (!machines.length) {
    return h('p', { class: 'quiet' }, 'To pull models from here, set grapevine.inference.allow-pull=true on a machine with Ollama.');
  }
  machines.sort((one, other) => other.freeGpuMemoryMb - one.freeGpuMemoryMb || other.freeMemoryMb - one.freeMemoryMb);
  const pull = async ({ name }) => {
    const job = await call('POST', 'jobs', { body: JSON.stringify({
      type: PULL,
      payload: { model: document.getElementById('model').value.trim() },
      requirements: { hard: [{ attribute: 'name', is: 'EQUALS', value: name }] },
    }) });
    location.hash = link('jobs/' + job.id);
  };
  return h('p', { class: 'actions' },
    h('label', { class: 'filter' }, h('span', null, 'Model'), h('input', { id: 'model', placeholder: 'llama3.2', autocapitalize: 'off' })),
    machines.map(one => action(`Pull on ${peerName(one.name, one.peerId)}`, () => pull(one), { class: 'button quiet', 'data-key': one.peerId })));
}

function sums({ items, tokensPerDay }) {
  return [
    tokensPerDay !== null && h('p', { class: 'quiet' }, `Your key may use ${count(tokensPerDay)} tokens a day.`),
    items.length
      ? table([['Key', 'Model', 'Machine', 'Requests', 'Tokens in', 'Tokens out'],
        ...items.map(one => [one.key, one.model, one.machine, ...[one.requests, one.input, one.output].map(count)])])
      : h('p', { class: 'empty' }, 'No tokens were used through this peer.'),
  ];
}
