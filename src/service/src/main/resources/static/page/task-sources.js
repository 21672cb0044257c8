// Reads the jobs that a task stream shows and keeps them up to date: the recent jobs, or the children of one.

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
const CHILDREN_PAUSE = 2000;
const DRAW_PAUSE = 250;
const MINUTE = 60000;

/** A pause of this length, in which no job ran, separates the latest activity from what came before. */
const IDLE = 2 * MINUTE;

/** In minutes; the empty one is the latest activity. */
const PERIODS = [
  ['', 'latest activity'],
  ['1', 'last minute'],
  ['15', 'last 15 minutes'],
  ['60', 'last hour'],
  ['1440', 'last 24 hours'],
];

/** The jobs of one list of the API, as bars. It holds the newest MAX_JOBS of those that were read. */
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

  /** Keeps only what a task stream needs of a job. Answers overtake each other, so a job that is over stays so. */
  put({ id, type, labels, status, finishedAt, attempts, bids, children, part }) {
    if (!this.#jobs.get(id)?.isOver) {
      const job = { id, type, labels, finishedAt, status, attempts, children, part, parent: this.#filter.parent };
      this.#jobs.set(id, { isOver: !isOpen({ status }), bars: attemptBars(job, bids), asParent: children && job });
    }
    // Sorting is too slow for each new job.
    if (this.#jobs.size > MAX_JOBS + PAGE_FURTHER) {
      [...this.#jobs.keys()]
        .sort()
        .slice(0, -MAX_JOBS)
        .forEach(old => this.#jobs.delete(old));
    }
  }

  /** Reads the first page. Later calls read back to the oldest job that may have changed; ids grow with time. */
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
    // An open job that the list no longer has has ended and was deleted. Its bar must not grow for ever.
    open.filter(([id, one]) => this.#jobs.get(id) === one).forEach(([id]) => this.#jobs.delete(id));
    this.#cursor = this.#isRead ? this.#cursor : page.nextCursor;
    this.#isRead = true;
  }

  /** Adds one page of the jobs that match a filter, however old they are. */
  async include(filter) {
    (await get('jobs', { parent: this.#filter.parent, ...filter, limit: PAGE_FURTHER }, this.#signal)).items.forEach(job => this.put(job));
  }

  /** Reads older pages while there is room and "wants" is true for the time at which the last job read was submitted. */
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

/** The start of the latest run of bars that no long pause interrupts. */
function startOfLatestActivity(bars) {
  let start = now();
  let end = -Infinity;
  for (const bar of bars.toSorted((one, other) => one.start - other.start)) {
    start = bar.start - end > IDLE ? bar.start : start;
    end = Math.max(end, bar.end);
  }
  return start;
}

/** Runs an action that may take long, never twice at once. A call meanwhile makes it run once more. */
function serial(action) {
  let isRunning = false;
  let isWanted = false;
  return async () => {
    isWanted = true;
    while (isWanted && !isRunning) {
      [isRunning, isWanted] = [true, false];
      // The web UI says when the peer does not answer, and the next call reads what was missed.
      await action().catch(() => {});
      isRunning = false;
    }
  };
}

/** Shows the recent jobs of this peer in an element, which stays empty until one of them has begun. */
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
  // A child that a retry has kept is in the lists of both parents.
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
      render(note, jobs.size >= MAX_JOBS && `The timeline has only the latest ${count(MAX_JOBS)} jobs.`);
    },
    DRAW_PAUSE,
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
        // A parent without attempts, such as a batch, has no bar of its own, so those of its children lead to it.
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
  every(CHILDREN_PAUSE, signal, readChildren);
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

/** Shows the children of a job in an element. The stream of all jobs leaves children out, so they are polled. */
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
    render(note, children.size >= MAX_JOBS && `The timeline has only the latest ${count(MAX_JOBS)} children.`);
  };
  const read = serial(async () => {
    if (isComplete) {
      return;
    }
    const isLast = !isParentOpen();
    // Children end in any order, so polling can miss an older one. The last round reads them all again.
    children = isLast ? new JobList({ parent }, signal) : children;
    await children.readNewest();
    draw();
    await children.readOlder(() => true, draw);
    isComplete = isLast;
    await new Promise(resolve => setTimeout(resolve, CHILDREN_PAUSE / 2));
  });
  element.hidden = true;
  element.append(stream.element, note);
  every(CHILDREN_PAUSE / 2, signal, read);
  read();
}
