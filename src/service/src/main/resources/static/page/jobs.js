// The list of all jobs at this peer.

import { call, get } from './api.js';
import { changeAll, deadGroups } from './dead-jobs.js';
import { h, render } from './dom.js';
import { count, peerName, plural } from './format.js';
import { queryOf, searchField, timeFilter } from './job-filters.js';
import { jobName } from './job-name.js';
import { every, paced, updates } from './updates.js';
import { network } from './network.js';
import { action, age, choice, DEAD, dueAt, heading, jobStatus, problem, progressBar, timesOf } from './parts.js';
import { COUNTS } from './queues.js';
import { link, replace } from './router.js';
import { Selection } from './selection.js';
import { VirtualList } from './virtual-list.js';

/** Page sizes: a small first page for a fast start, then large pages for fewer requests. */
const FIRST = 100;
const FURTHER = 1000;
const COUNTS_INTERVAL = 3000;

/** Filters that have no form control. They are set by links and shown as removable labels. */
const REMOVABLE = [
  ['label', 'Label'],
  ['submitter', 'Client'],
  ['concurrencyKey', 'Concurrency key'],
  ['error', 'Error'],
  ['after', 'After'],
  ['parent', 'Parent'],
];

/** The status tabs above the list. "Retrying" has no count, because the peer counts those jobs as waiting or scheduled. */
const STATES = [
  [null, 'All', {}],
  ...COUNTS.toSpliced(-1, 0, [null, 'Retrying', { retrying: 'true' }]),
  [null, 'Retried', { retried: 'true' }],
  [null, 'Succeeded', { status: 'SUCCEEDED' }],
  [null, 'Cancelled', { status: 'CANCELLED' }],
];

/** The jobs loaded for the latest filters, cached so that the Back button returns to the same position in a long list. */
let remembered = { filters: '', items: [], cursor: null };

const HEADS = [
  ['state', 'Status'],
  ['type', 'Job'],
  ['where', 'Machine'],
  ['took', 'Waited'],
  ['took', 'Worked'],
  ['when', 'Submitted'],
];

export const jobHeads = () =>
  h(
    'div',
    { class: 'row heads of-jobs', 'aria-hidden': 'true' },
    HEADS.map(([name, title]) => h('span', { class: name }, title)),
  );

export function jobRow(job) {
  const { waited, worked } = timesOf(job);
  const due = dueAt(job);
  const tries = job.attempts.at(-1)?.number;
  const error = job.status === 'RUNNING' ? job.waitsFor : job.error;
  const labels = Object.entries(job.labels)
    .filter(([name]) => name !== 'name')
    .map(pair => pair.join('='));
  return h(
    'a',
    { class: 'row job', href: link('jobs/' + job.id) },
    h('span', { class: 'state', title: job.waitsFor }, jobStatus(job), due && [' ', age(due)]),
    h('span', { class: 'type' }, jobName(job)),
    h('span', { class: 'where' }, peerName(job.workerName, job.worker), tries > 1 && h('span', { class: 'tries' }, `${tries} attempts`)),
    h(
      'span',
      { class: 'notes', title: [error, ...labels].filter(Boolean).join('\n') },
      error && h('span', { class: job.status !== 'CANCELLED' && 'danger' }, error),
      job.children?.total > 0 && h('span', { class: 'label' }, `${count(job.children.succeeded)} of ${count(job.children.total)} children`),
      job.progress && h('span', null, progressBar(job.progress)),
      labels.map(text => h('span', { class: 'label' }, text)),
      // The second line shows the id if it would otherwise be empty.
      !error && !job.children?.total && !job.progress && !labels.length && h('span', { class: 'id' }, job.id),
    ),
    h('span', { class: 'took' }, waited),
    h('span', { class: 'took' }, worked),
    age(job.submittedAt),
  );
}

/** Whether an updated job matches the list's filters. */
function matches(job, filters) {
  const [name, ...value] = (filters.label ?? '').split('=');
  return (
    (!filters.status || filters.status.split(',').includes(job.status)) &&
    (!filters.retried || String(Boolean(job.retriedBy)) === filters.retried) &&
    (!filters.retrying || String(job.retrying) === filters.retrying) &&
    (!filters.error || job.error === filters.error) &&
    (!filters.after || [job.payloadFrom, ...job.after, ...job.afterAny].includes(filters.after)) &&
    (!filters.parent || job.parent === filters.parent) &&
    (!filters.type || job.type === filters.type) &&
    (!filters.submitter || job.submitter === filters.submitter) &&
    (!filters.concurrencyKey || job.concurrencyKey === filters.concurrencyKey) &&
    (!filters.worker || job.worker === filters.worker || job.workerName === filters.worker) &&
    (!filters.submittedAfter || new Date(job.submittedAt) > new Date(filters.submittedAfter)) &&
    (!filters.submittedBefore || new Date(job.submittedAt) < new Date(filters.submittedBefore)) &&
    (!filters.label || job.labels[name] === value.join('='))
  );
}

export function show(view) {
  const { parameters: filters, signal } = view;
  const found = h('div', { class: 'job-list' });
  const states = h('div', { class: 'actions states' });
  let listing = null;
  const list = isReturn => {
    listing?.abort();
    listing = new AbortController();
    const part = { ...view, isReturn, signal: AbortSignal.any([signal, listing.signal]) };
    showStates({ ...part, element: states });
    showList({ ...part, element: found });
  };
  /** Re-renders only the list, so that the search field keeps the focus. */
  const search = text => {
    filters.search = text;
    history.replaceState(history.state, '', link('jobs', filters));
    list(false);
  };
  const change = name => value => replace('jobs', { ...filters, [name]: value });
  const choices = h('div', { class: 'filters' });
  const drawChoices = () =>
    render(
      choices,
      searchField(filters.search, search),
      choice('Type', filters.type, network.typeChoices(filters.type), change('type')),
      choice('Machine', filters.worker, network.workerChoices(filters.worker), change('worker')),
      timeFilter(filters),
      REMOVABLE.map(
        ([name, title]) =>
          filters[name] &&
          h(
            'span',
            { class: 'filter' },
            h('span', null, title),
            h(
              'a',
              { class: 'label removable', href: link('jobs', { ...filters, [name]: '' }), title: 'Remove this filter' },
              filters[name],
            ),
          ),
      ),
    );
  network.addEventListener('change', drawChoices, { signal });
  drawChoices();
  render(
    view.element,
    heading('Jobs', view.may('submit') && h('a', { class: 'button', href: link('new', { type: filters.type }) }, 'New job')),
  );
  view.element.append(states, choices, found);
  list(view.isReturn);
}

/**
 * Renders the status tabs. The counts cover the entire store, so they are shown only to admins, and only if no filter other than type or
 * status is set.
 */
function showStates({ element, parameters: { status: chosen, retried, retrying, type, ...others }, signal, may }) {
  const draw = queues =>
    render(
      element,
      STATES.map(([name, title, filter]) =>
        h(
          'a',
          {
            href: link('jobs', { ...others, type, ...filter }),
            'aria-current':
              filter.status === chosen &&
              (filter.retried === retried || (chosen === DEAD && !retried)) &&
              filter.retrying === retrying &&
              'true',
          },
          title,
          name &&
            queues && [
              ' ',
              h('strong', { title: 'Children are listed under their parent.' }, count(queues.reduce((sum, queue) => sum + queue[name], 0))),
            ],
        ),
      ),
    );
  const read = () =>
    get('queues', {}, signal).then(
      ({ items, nextCursor }) => draw(!nextCursor && items.filter(queue => !type || queue.type === type)),
      () => {},
    );
  draw(null);
  if (may('admin') && !Object.values(others).some(Boolean)) {
    every(COUNTS_INTERVAL, signal, read);
    read();
  }
}

function showList(view) {
  const { parameters: filters, signal } = view;
  const query = queryOf(filters);
  const key = link('jobs', filters);
  const isReturn = remembered.filters === key && view.isReturn;
  let { items, cursor } = isReturn ? remembered : { items: [], cursor: null };
  const isDead = Boolean(filters.status?.split(',').every(name => DEAD.split(',').includes(name)));
  let isRead = isReturn;
  let reading = null;
  let waiting = [];
  let asked = 0;
  let answered = 0;

  const note = h('div');
  const row = view.may('submit') ? job => [selection.checkbox(job), jobRow(job)] : jobRow;
  const list = new VirtualList('Jobs', row, () => cursor && more().catch(fail), signal);
  const readAll = async () => {
    while (cursor) {
      await more();
    }
  };
  /** Reloads the list from the start, because the job event stream does not report deleted or retried jobs. */
  const readAgain = () => {
    [items, cursor, isRead] = [[], null, false];
    return refresh();
  };
  const selection = new Selection(list, readAll, readAgain);
  const changeGroup = (verb, group) => selection.run(() => changeAll(verb, { ...query, ...group }));
  selection.element.hidden = !view.may('submit');
  view.element.replaceChildren(selection.element, note, jobHeads(), list.element);

  function draw() {
    remembered = { filters: key, items, cursor };
    list.items = items;
    selection.draw();
    const isFiltered = Object.values(filters).some(Boolean);
    render(
      note,
      // Hide the bulk actions during a search, because the bulk API cannot search and would affect too many jobs. It also skips children.
      isDead && deadGroups(items, filters, Boolean(cursor), view.may('submit') && !query.search && !query.parent && changeGroup),
      isDead &&
        cursor &&
        h(
          'p',
          { class: 'hint' },
          `The counts cover the newest ${plural(items.length, 'job')}. `,
          action('Include all', readAll, { class: 'link' }),
        ),
      waiting.length > 0 &&
        h('button', { type: 'button', class: 'news', onclick: showWaiting }, `Show ${plural(waiting.length, 'new job')}`),
      !isRead && h('p', { class: 'empty' }, 'Loading…'),
      cursor && !items.length && h('p', { class: 'empty' }, 'Searching older jobs…'),
      isRead &&
        !cursor &&
        !items.length &&
        (isFiltered
          ? h('p', { class: 'empty' }, 'No job matches these filters. ', h('a', { href: link('jobs') }, 'Show all jobs'))
          : emptyJobs(view.may)),
    );
  }

  function showWaiting() {
    items = [...waiting, ...items];
    waiting = [];
    scrollTo(0, 0);
    draw();
  }

  /** Reloads the first page, and keeps the older jobs that are already loaded. */
  async function refresh() {
    // Buffer the updates that arrive during the request, because the response may be older than they are.
    const meanwhile = [];
    const number = ++asked;
    const keep = event => meanwhile.push(event.detail);
    updates.addEventListener('job', keep);
    try {
      const page = await get('jobs', { ...query, limit: query.search ? FURTHER : FIRST }, signal);
      if (number < answered) {
        return; // A newer response has already been applied.
      }
      answered = number;
      // The cursor is the last job scanned, which need not match the search.
      const older = page.nextCursor ? items.filter(job => job.id < page.nextCursor) : [];
      cursor = older.length || (query.search && isRead) ? cursor : page.nextCursor;
      items = [...page.items, ...older];
      waiting = [];
      isRead = true;
      meanwhile.forEach(changed);
      draw();
      drawChanges();
    } catch (failure) {
      fail(failure);
    } finally {
      updates.removeEventListener('job', keep);
    }
  }

  function more() {
    reading ??= get('jobs', { ...query, limit: FURTHER, cursor }, signal)
      .then(page => {
        cursor = page.nextCursor;
        items = [...items, ...page.items];
        draw();
      })
      .finally(() => (reading = null));
    return reading;
  }

  function fail(failure) {
    if (failure.name !== 'AbortError') {
      render(note, problem(failure));
    }
  }

  function changed(job) {
    const place = items.findIndex(one => one.id === job.id);
    const isWanted = matches(job, query);
    if (place >= 0) {
      items = isWanted ? items.with(place, job) : items.toSpliced(place, 1);
    } else if (isWanted && query.search) {
      searchAgain();
    } else if (waiting.some(one => one.id === job.id)) {
      waiting = waiting.map(one => (one.id === job.id ? job : one)).filter(one => isWanted || one !== job);
    } else if (isWanted && (!items.length || job.id > items[0].id)) {
      waiting = [job, ...waiting].sort((one, other) => (one.id < other.id ? 1 : -1));
    } else if (isWanted && (!cursor || job.id >= cursor)) {
      // An older job now matches the filters, for example because it has failed again.
      items = items.toSpliced(items.findLastIndex(one => one.id > job.id) + 1, 0, job);
    }
  }

  /** Repeats the search on the server, because the client cannot tell whether an updated job matches the search terms. */
  const searchAgain = paced(refresh, 3000, signal);
  /** Renders updates. New jobs are held back while the user has scrolled down, so that the list does not shift. */
  const drawChanges = paced(() => (scrollY > 200 || !waiting.length ? draw() : showWaiting()), 100, signal);
  // Poll for children and their counts, which the job event stream does not report.
  every(
    COUNTS_INTERVAL,
    signal,
    () => (query.parent || items.slice(0, FIRST).some(job => job.children && !job.finishedAt)) && scrollY <= 200 && refresh(),
  );
  updates.addEventListener('reload', refresh, { signal });
  updates.addEventListener(
    'job',
    event => {
      // Ignore updates until the first page has loaded, or they would appear to be the entire list.
      if (isRead) {
        changed(event.detail);
        drawChanges();
      }
    },
    { signal },
  );
  draw();
  list.drawNow();
  refresh();
}

/** The empty state that is shown before any job has been submitted. */
export function emptyJobs(may) {
  return h(
    'div',
    { class: 'empty' },
    h('p', null, 'No job has been submitted yet.'),
    may('submit') &&
      h(
        'div',
        { class: 'actions' },
        action('Run an example', runExample, { class: 'button' }),
        h('a', { class: 'button quiet', href: link('new') }, 'Write your own'),
      ),
  );
}

async function runExample() {
  const body = JSON.stringify({ type: 'echo', payload: { hello: 'world', delay: 'PT3S' }, labels: { from: 'page' } });
  const job = await call('POST', 'jobs', { body });
  location.hash = link('jobs/' + job.id);
}
