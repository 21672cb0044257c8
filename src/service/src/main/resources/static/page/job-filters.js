// The search field and time filter of the job list.

import { now } from './api.js';
import { h } from './dom.js';
import { choice } from './parts.js';
import { replace } from './router.js';

const TYPING_DELAY = 300;

/** In minutes. */
const PERIODS = [
  ['15', 'last 15 minutes'],
  ['60', 'last hour'],
  ['1440', 'last 24 hours'],
  ['10080', 'last 7 days'],
  ['range', 'from … to …'],
];

/** Converts the filters in the page's URL to API query parameters. */
export function queryOf({ period, from, to, ...others }) {
  const after = Number(period) ? now() - period * 60000 : from;
  return { submittedAfter: new Date(after).toJSON(), submittedBefore: new Date(to).toJSON(), ...others };
}

export function searchField(value, change) {
  let timer = 0;
  const oninput = ({ target }) => {
    clearTimeout(timer);
    timer = setTimeout(() => target.isConnected && change(target.value.trim()), TYPING_DELAY);
  };
  return h(
    'div',
    { class: 'filter search' },
    h('label', { for: 'search' }, 'Search'),
    h('input', { id: 'search', type: 'search', placeholder: 'name, label, error', value, oninput }),
  );
}

export function timeFilter(filters) {
  const field = (label, name) =>
    h('label', { class: 'filter' }, h('span', null, label), h('input', { type: 'datetime-local', name, value: filters[name] }));
  const onsubmit = event => {
    event.preventDefault();
    replace('jobs', { ...filters, ...Object.fromEntries(new FormData(event.target)) });
  };
  return [
    choice('Time', filters.period, PERIODS, period => replace('jobs', { ...filters, period, from: '', to: '' })),
    filters.period === 'range' &&
      h(
        'form',
        { class: 'actions range', onsubmit },
        field('From', 'from'),
        field('To', 'to'),
        h('button', { class: 'button quiet' }, 'Apply'),
      ),
  ];
}
