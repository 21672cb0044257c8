// Queue depth, throughput and waiting time of the last hour, with one bar for each minute.

import { get } from './api.js';
import { h, render } from './dom.js';
import { count, milliseconds, span } from './format.js';
import { every } from './updates.js';

const MINUTE = 60000;
const MINUTES = 60;

/** Keeps the charts in an element up to date. */
export function showActivity(element, signal) {
  const read = () =>
    get('activity', {}, signal).then(
      ({ items }) => render(element, charts(items)),
      () => {},
    );
  render(element, charts([]));
  every(3000, signal, read);
  read();
}

function charts(minutes) {
  const sum = value => minutes.reduce((total, one) => total + value(one), 0);
  const started = sum(one => one.started);
  const waited = one => milliseconds(one.waited);
  return h(
    'section',
    { class: 'activity', 'aria-label': 'The last hour' },
    chart('Queue depth', `at most ${count(Math.max(0, ...minutes.map(one => one.waiting)))}`, minutes, one => one.waiting, count),
    chart('Throughput', `${count(sum(one => one.finished))} in the last hour`, minutes, one => one.finished, count),
    chart(
      'Waiting time',
      started ? `${span(sum(waited) / started)} on average` : '–',
      minutes,
      one => waited(one) / (one.started || 1),
      span,
    ),
  );
}

function chart(title, summary, minutes, value, format) {
  const most = Math.max(1, ...minutes.map(value));
  const latest = Date.parse(minutes.at(-1)?.minute);
  return h(
    'figure',
    null,
    h('figcaption', null, h('span', null, title), ' ', h('span', { class: 'quiet' }, summary)),
    h(
      'div',
      { class: 'chart', role: 'img', 'aria-label': `${title} for each minute of the last hour` },
      minutes.filter(value).map(one =>
        h('i', {
          title: `${new Date(one.minute).toLocaleTimeString([], { timeStyle: 'short' })}: ${format(value(one))}`,
          style: { '--share': value(one) / most, 'grid-column': MINUTES - (latest - Date.parse(one.minute)) / MINUTE },
        }),
      ),
    ),
  );
}
