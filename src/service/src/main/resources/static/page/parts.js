// UI components and helpers that are shared by several views.

import { now } from './api.js';
import { h } from './dom.js';
import { clock, peerName, relativeTime, span, words } from './format.js';
import { link } from './router.js';

const OPEN = ['SCHEDULED', 'QUEUED', 'SOLICITING', 'DIALING', 'RUNNING'];

export const OUTCOMES = ['SUCCEEDED', 'FAILED', 'REFUSED', 'CANCELLED', 'EXPIRED'];

/** Status filter values that combine several statuses. */
export const WAITING = 'QUEUED,SOLICITING';
export const DEAD = 'FAILED,EXPIRED,REFUSED';

/** Whether a job is unfinished. */
export const isOpen = job => OPEN.includes(job.status);

export const isRetriable = job => !isOpen(job) && job.status !== 'SUCCEEDED' && !job.retriedBy && !job.parent && !job.outcomeOnly;

/** Returns the attempts that a worker actually started. */
export const startedAttempts = job => job.attempts.filter(attempt => attempt.startedAt && attempt.end !== 'NOT_BEGUN');

/** When the delay or the backoff of a job ends; null if it waits for neither. */
export function dueAt(job) {
  const time = job.retrying ? job.nextAttemptAt : job.status === 'SCHEDULED' && job.runAt;
  return Date.parse(time) > now() ? time : null;
}

export const STATUS_TEXT = {
  RETRYING: 'Retrying',
  SCHEDULED: 'Scheduled',
  QUEUED: 'Queued',
  SOLICITING: 'Looking for a worker',
  DIALING: 'Connecting',
  RUNNING: 'Running',
  SUCCEEDED: 'Succeeded',
  FAILED: 'Failed',
  REFUSED: 'Refused',
  CANCELLED: 'Cancelled',
  EXPIRED: 'Expired',
};

export function status(name) {
  return h('span', { class: 'status', 'data-status': name }, STATUS_TEXT[name] ?? words(name));
}

export const jobStatus = job => status(job.retrying ? 'RETRYING' : job.status);

export const progressBar = ({ percent, message }) => [
  h('progress', { max: 100, value: percent, 'aria-label': 'Progress' }),
  ` ${percent}\u2009% ${message}`,
];

/** Renders a relative time, such as "3 min ago", which updates automatically. */
export function age(time) {
  return h('time', { datetime: time, title: clock(time), 'data-shows': 'age' }, relativeTime(time));
}

/** How long something took, or has taken so far. */
export function duration(start, end) {
  return end
    ? h('span', null, span(Date.parse(end) - Date.parse(start)))
    : h('time', { datetime: start, 'data-shows': 'span' }, span(now() - Date.parse(start)));
}

/** Returns how long a job has waited since it was due, including backoffs, and its total run time. Either may be false. */
export function timesOf(job) {
  const attempts = startedAttempts(job);
  const time = now();
  // The time during which children run counts as neither waiting time nor run time of the parent.
  const end = Date.parse(job.children ? (attempts.at(-1)?.endedAt ?? job.submittedAt) : job.finishedAt) || time;
  const due = Math.max(Date.parse(job.submittedAt), Date.parse(job.runAt) || 0);
  // "Run now" lets a job start before it is due.
  const start = Math.min(due, Date.parse(attempts[0]?.startedAt) || end);
  const work = attempts.reduce((sum, attempt) => sum + (Date.parse(attempt.endedAt) || end) - Date.parse(attempt.startedAt), 0);
  const shown = (length, grows) => (grows ? duration(new Date(time - length).toJSON()) : span(length));
  return {
    waited: start < end && shown(end - start - work, isOpen(job) && job.status !== 'RUNNING'),
    worked: attempts.length > 0 && shown(work, job.status === 'RUNNING' && !job.children),
  };
}

/** Refreshes all relative times and running durations on the page. */
export function tick() {
  for (const time of document.querySelectorAll('time[data-shows]')) {
    const text = time.dataset.shows === 'age' ? relativeTime(time.dateTime) : span(now() - Date.parse(time.dateTime));
    if (time.textContent !== text) {
      time.textContent = text;
    }
  }
}

/** A link to a machine. */
export function machine(id, name) {
  return h('a', { href: link('machines/' + encodeURIComponent(id)), title: id }, peerName(name, id));
}

export function labels(all) {
  return Object.entries(all ?? {}).map(([name, value]) =>
    h('a', { class: 'label', href: link('jobs', { label: `${name}=${value}` }) }, `${name}=${value}`),
  );
}

/** Renders an error as an alert. */
export function problem(failure) {
  return h('div', { class: 'note bad', role: 'alert' }, errorText(failure.message));
}

/** Renders an error message, preserving the line breaks of a stack trace. */
export function errorText(text) {
  return text.includes('\n') ? h('pre', { class: 'trace' }, text) : text;
}

/** Renders a view's heading and its action buttons. */
export function heading(title, ...actions) {
  return h('div', { class: 'heading' }, h('h1', { tabindex: -1 }, title), h('div', { class: 'actions' }, actions));
}

const COLUMNS = ['state', 'type', 'where', 'labels', 'took', 'when'];

/** Renders the six column headers of a list. They are hidden from screen readers, which read each row as one link. */
export function columnHeads(...titles) {
  return h(
    'div',
    { class: 'row heads', 'aria-hidden': 'true' },
    titles.map((title, place) => h('span', { class: COLUMNS[place] }, title)),
  );
}

/** A table whose rows become cards on a narrow screen. Each row is a pair of its key and its cells. */
export function recordTable(titles, rows) {
  return h(
    'div',
    { class: 'scroll' },
    h(
      'table',
      { class: 'records' },
      h(
        'thead',
        null,
        h(
          'tr',
          null,
          titles.map(title => h('th', null, title)),
        ),
      ),
      h(
        'tbody',
        null,
        rows.map(([key, cells]) =>
          h(
            'tr',
            { 'data-key': key },
            cells.map((cell, place) => h('td', { 'data-title': titles[place] }, cell)),
          ),
        ),
      ),
    ),
  );
}

/** A drop-down filter with an additional "all" option. */
export function choice(label, value, options, change) {
  return h(
    'label',
    { class: 'filter' },
    h('span', null, label),
    h(
      'select',
      { onchange: event => change(event.target.value) },
      h('option', { value: '' }, 'all'),
      options.map(([key, text]) => h('option', { value: key, selected: key === value }, text)),
    ),
  );
}

/** Renders [name, value] pairs as a definition list, skipping empty values. */
export function facts(pairs) {
  return h(
    'dl',
    { class: 'facts' },
    pairs.filter(([, value]) => value).map(([name, value]) => h('div', null, h('dt', null, name), h('dd', null, value))),
  );
}

/** A button that is disabled while its action runs, and shows the error if the action fails. */
export function action(text, act, properties = {}) {
  return h(
    'button',
    {
      type: 'button',
      ...properties,
      onclick: async event => {
        const button = event.currentTarget;
        button.disabled = true;
        button.parentElement.querySelector('.failure')?.remove();
        try {
          await act();
        } catch (failure) {
          button.after(h('span', { class: 'failure', role: 'alert' }, failure.message));
        }
        button.disabled = false;
      },
    },
    text,
  );
}

/** A code snippet with a Copy button. */
export function copyable(text) {
  const code = h('code', { tabindex: 0 }, text);
  return h('div', { class: 'copyable' }, code, h('button', { type: 'button', onclick: event => copy(code, event.currentTarget) }, 'Copy'));
}

/** Copies the snippet. The clipboard API requires HTTPS or localhost, so the text is also selected for manual copying. */
async function copy(code, button) {
  getSelection().selectAllChildren(code);
  try {
    await navigator.clipboard.writeText(code.textContent);
    button.textContent = 'Copied';
  } catch {
    button.textContent = 'Press Ctrl+C';
  }
}
