// Data sources for the timeline: loads and refreshes either the recent jobs or the children of one job.

import { get, now } from './api.js';
import { h, render } from './dom.js';
import { count } from './format.js';
import { nameOf } from './job-name.js';
import { every, paced, updates } from './updates.js';
import { network } from './network.js';
import { isOpen, OUTCOMES } from './parts.js';
import { link } from './router.js';
import { attemptBars, extent, inSlots } from './task-layout.js';
import { TaskStream } from './task-stream.js';

const MAX_JOBS = 10000;
const PAGE_FIRST = 100;
const PAGE_FURTHER = 1000;
const MAX_PARENTS = 20;
const CHILDREN_INTERVAL = 2000;
const DRAW_INTERVAL = 250;
const MINUTE = 60000;

/** An idle gap longer than this separates the "latest activity" period from earlier jobs. */
const IDLE = 2 * MINUTE;

/** Selectable periods in minutes. The empty value selects the latest activity. */
const PERIODS = [
  ['', 'latest activity'],
  ['1', 'last minute'],
  ['15', 'last 15 minutes'],
  ['60', 'last hour'],
  ['1440', 'last 24 hours'],
];

/** Caches the timeline bars of the jobs that match a filter. Retains the newest MAX_JOBS jobs. */
class JobList {
  #filter;
  #signal;
  #jobs = new Map();
  #cursor = null;
  #oldest = Infinity;
  #isRead = false;

  constructor(filter, signal) {
    // Jobs that wait for their first attempt have no bars, and a backlog of them would crowd out all others.
    this.#filter = { ...filter, status: OUTCOMES.join() };
    this.#signal = signal;
  }

  get size() {
    return this.#jobs.size;
  }

  get bars() {
    return [...this.#jobs.values()].flatMap(one => one.bars);
  }

  get parents() {
    return [...this.#jobs.values()].flatMap(one => one.asParent ?? []);
  }

  /** Stores the fields that the timeline needs. Responses can arrive out of order, so updates to a finished job are ignored. */
  put({ id, type, labels, status, finishedAt, attempts, bids, children, part }) {
    if (!this.#jobs.get(id)?.isOver) {
      const job = { id, type, labels, finishedAt, status, attempts, children, part, parent: this.#filter.parent };
      this.#jobs.set(id, { isOver: !isOpen({ status }), bars: attemptBars(job, bids), asParent: children && job });
    }
    // Evict in batches, because sorting on every insert would be too slow.
    if (this.#jobs.size > MAX_JOBS + PAGE_FURTHER) {
      [...this.#jobs.keys()]
        .sort()
        .slice(0, -MAX_JOBS)
        .forEach(old => this.#jobs.delete(old));
    }
  }

  /** Loads the first page. Later calls page back to the oldest job that may have changed, relying on ids being ordered by time. */
  async readNewest() {
    const ids = [...this.#jobs.keys()].sort();
    const until = ids.find(id => !this.#jobs.get(id).isOver) ?? ids.at(-1);
    const open = [...this.#jobs].filter(([, one]) => !one.isOver);
    let page = await this.#read(PAGE_FIRST);
    let pagesLeft = MAX_JOBS / PAGE_FURTHER;
    while (this.#isRead && page.nextCursor && !(page.items.at(-1)?.id <= until) && pagesLeft-- > 0) {
      page = await this.#read(PAGE_FURTHER, page.nextCursor);
    }
    // An open job may have been submitted long before the range.
    await this.include({ status: 'RUNNING' });
    await this.include({ retrying: true });
    // An unfinished job that was not returned again has finished and been deleted. Drop it, or its bar would grow forever.
    open.filter(([id, one]) => this.#jobs.get(id) === one).forEach(([id]) => this.#jobs.delete(id));
    this.#cursor = this.#isRead ? this.#cursor : page.nextCursor;
    this.#isRead = true;
  }

  /** Adds one page of the jobs that match a filter, however old they are. */
  async include(filter) {
    (await get('jobs', { parent: this.#filter.parent, ...filter, limit: PAGE_FURTHER }, this.#signal)).items.forEach(job => this.put(job));
  }

  /** Loads older pages until MAX_JOBS is reached, or "wants" returns false for the submission time of the oldest loaded job. */
  async readOlder(wants, progress) {
    while (this.#cursor && this.size < MAX_JOBS && wants(this.#oldest)) {
      this.#cursor = (await this.#read(PAGE_FURTHER, this.#cursor)).nextCursor;
      progress();
    }
  }

  async #read(limit, cursor) {
    const page = await get('jobs', { ...this.#filter, limit, cursor }, this.#signal);
    page.items.forEach(job => this.put(job));
    this.#oldest = Math.min(this.#oldest, Date.parse(page.items.at(-1)?.submittedAt) || Infinity);
    return page;
  }
}

/** Returns the start of the most recent sequence of bars that has no gap longer than IDLE. */
function startOfLatestActivity(bars) {
  let start = now();
  let end = -Infinity;
  for (const bar of bars.toSorted((one, other) => one.start - other.start)) {
    start = bar.start - end > IDLE ? bar.start : start;
    end = Math.max(end, bar.end);
  }
  return start;
}

/** Wraps an async action so that it never runs concurrently. Calls during a run are coalesced into one further run. */
function serial(action) {
  let isRunning = false;
  let isWanted = false;
  return async () => {
    isWanted = true;
    while (isWanted && !isRunning) {
      [isRunning, isWanted] = [true, false];
      // Ignore errors. The offline banner reports an unreachable peer, and the next call catches up.
      await action().catch(() => {});
      isRunning = false;
    }
  };
}

/** Shows a timeline of this peer's recent jobs. The element stays hidden until a job has started. */
export function showRecentWork(element, period, signal) {
  const jobs = new JobList({}, signal);
  const parents = new Map();
  const targetOf = job => [job.labels.name ?? job.type, 'jobs/' + job.id];
  let latestStart = now();
  const from = () => (Number(period) > 0 ? now() - period * MINUTE : latestStart);
  const stream = new TaskStream(signal, {
    isByType: true,
    range: (bars, time) => ({ from: from(), to: Number(period) > 0 ? time : Math.max(extent(bars, time).to, latestStart + 1) }),
    targetOf: job => parents.get(job.parent)?.target || targetOf(job),
  });
  const note = h('p', { class: 'hint' });
  // Deduplicate by key, because a child that is reused by a retry is listed under both parents.
  const allBars = () => [
    ...new Map([jobs, ...[...parents.values()].map(one => one.children)].flatMap(list => list.bars).map(bar => [bar.key, bar])).values(),
  ];
  const draw = paced(
    () => {
      const bars = inSlots(allBars());
      latestStart = startOfLatestActivity(bars);
      element.hidden = !bars.length;
      stream.show(
        bars,
        network.machines.filter(one => one.load),
      );
      render(note, jobs.size >= MAX_JOBS && `The timeline shows only the latest ${count(MAX_JOBS)} jobs.`);
    },
    DRAW_INTERVAL,
    signal,
  );
  const isInRange = time => time > (Number(period) > 0 ? from() : startOfLatestActivity(allBars())) - IDLE;

  const readJobs = serial(async () => {
    await jobs.readNewest();
    draw();
    await jobs.readOlder(isInRange, draw);
  });
  const readChildren = serial(async () => {
    const latest = [...jobs.parents].sort((one, other) => (one.id < other.id ? 1 : -1)).slice(0, MAX_PARENTS);
    for (const parent of latest.filter(one => !parents.get(one.id)?.isOver)) {
      if (!parent.finishedAt || isInRange(Date.parse(parent.finishedAt)) || !allBars().length) {
        const children = parents.get(parent.id)?.children ?? new JobList({ parent: parent.id }, signal);
        // A parent without attempts, such as a batch, has no bar, so its children's bars link to it.
        parents.set(parent.id, { children, target: !parent.attempts.length && targetOf(parent) });
        await children.readNewest();
        await children.readOlder(time => allBars().length < MAX_JOBS && isInRange(time), draw);
        parents.get(parent.id).isOver = !isOpen(parent);
        draw();
      }
    }
    [...parents.keys()].filter(id => !latest.some(parent => parent.id === id)).forEach(id => parents.delete(id));
  });
  const choose = value => {
    period = value;
    history.replaceState(history.state, '', link('', { period }));
    parents.forEach(parent => (parent.isOver = false));
    stream.showAll();
    readJobs().then(readChildren);
  };

  element.hidden = true;
  element.append(h('div', { class: 'heading' }, h('h2', null, 'Timeline'), periodChoice(period, choose)), stream.element, note);
  updates.addEventListener(
    'job',
    event => {
      if (event.detail.attempts.length || event.detail.children) {
        jobs.put(event.detail);
        draw();
      }
    },
    { signal },
  );
  updates.addEventListener('reload', readJobs, { signal });
  network.addEventListener('change', draw, { signal });
  every(CHILDREN_INTERVAL, signal, readChildren);
  readJobs().then(readChildren);
}

function periodChoice(period, choose) {
  return h(
    'label',
    { class: 'filter period' },
    h('span', null, 'Time'),
    h(
      'select',
      { onchange: event => choose(event.target.value) },
      PERIODS.map(([minutes, text]) => h('option', { value: minutes, selected: minutes === period }, text)),
    ),
  );
}

/** Shows a timeline of a job's children. They are polled, because the job event stream does not report them. */
export function showChildTimeline(element, parent, isParentOpen, signal) {
  let children = new JobList({ parent }, signal);
  const stream = new TaskStream(signal, {
    targetOf: job => [`${job.type} ${nameOf(job) || job.id}`, 'jobs/' + job.id],
    labelOf: job => job.part?.files[0],
  });
  const note = h('p', { class: 'hint' });
  let isComplete = false;
  const draw = () => {
    const bars = inSlots(children.bars);
    element.hidden = !bars.length;
    stream.show(bars);
    render(note, children.size >= MAX_JOBS && `The timeline shows only the latest ${count(MAX_JOBS)} children.`);
  };
  const read = serial(async () => {
    if (isComplete) {
      return;
    }
    const isLast = !isParentOpen();
    // Children finish in any order, so polling can miss an older one. Reload them all once the parent has finished.
    children = isLast ? new JobList({ parent }, signal) : children;
    await children.readNewest();
    draw();
    await children.readOlder(() => true, draw);
    isComplete = isLast;
    await new Promise(resolve => setTimeout(resolve, CHILDREN_INTERVAL / 2));
  });
  element.hidden = true;
  element.append(stream.element, note);
  every(CHILDREN_INTERVAL / 2, signal, read);
  read();
}
