// A sweep of `grapevine run --each`: its table and plot, kept up to date. The first try and each retry are batches of
// their own with the same label "sweep", and the page of any of them shows all together.

import { call, get, send } from '../api.js';
import { inputsOf } from '../batch-items.js';
import { progress } from '../batches.js';
import { h, render } from '../dom.js';
import { count, plural } from '../format.js';
import { every } from '../live.js';
import { action, age, copyable, duration, heading, isOpen, problem, status } from '../parts.js';
import { showShares } from '../task-sources.js';
import { lineOf } from './command-line.js';
import { sweepPlot } from './sweep-plot.js';
import { STATUSES, SweepRows } from './sweep-rows.js';
import { sweepTable } from './sweep-table.js';

const PAUSE = 1000;

/** Drawing 100 000 rows blocks the page for a moment, so it gets only one part in so many of the time. */
const PAUSE_FACTOR = 10;

/** The other batches of a sweep are sought among the latest 1000 at first, and then among the latest 20. */
const FIRST_SEARCH = { limit: 100, pages: 10 };
const LATER_SEARCH = { limit: 20, pages: 1 };

/** Returns false if the batch is no sweep, or if its items cannot be read. */
export async function showSweep({ element, signal, may }, batch) {
  if (!batch.labels.sweep || !/^\d+$/.test(batch.labels.run)) {
    return false;
  }
  const reader = new SweepReader(batch, signal);
  try {
    await reader.read(FIRST_SEARCH);
  } catch (failure) {
    if (failure.status === 403 || failure.status === 404) {
      return false;
    }
    throw failure;
  }
  const [top, failure, timeline, plot, table] = [h('div'), h('div'), h('div'), sweepPlot(signal), sweepTable()];
  let lanes = { id: null, leaving: new AbortController() };
  let isBusy = false;
  let dueAt = 0;

  function draw() {
    const began = performance.now();
    render(top, head(reader, may));
    plot.update(reader.sweep);
    table.update(reader.sweep);
    dueAt = began + PAUSE_FACTOR * (performance.now() - began);
    if (lanes.id !== reader.latest.id) {
      lanes.leaving.abort();
      lanes = { id: reader.latest.id, leaving: new AbortController() };
      timeline.replaceChildren(h('section'));
      showShares(timeline.firstChild, lanes.id, () => isOpen(reader.latest), AbortSignal.any([signal, lanes.leaving.signal]));
    }
  }

  element.append(top, failure, plot.element, table.element, timeline);
  draw();
  every(PAUSE, signal, async () => {
    if (!isBusy && performance.now() >= dueAt) {
      isBusy = true;
      try {
        if (await reader.read(LATER_SEARCH)) {
          draw();
        }
        render(failure);
      } catch (unread) {
        render(failure, unread.status > 0 && problem(unread));
      }
      isBusy = false;
    }
  });
  return true;
}

function head({ latest, sweep: { rows }, command }, may) {
  const number = latest.labels.run;
  const sizes = new Map(STATUSES.map(name => [name, rows.filter(row => row.status === name).length]));
  const [done, open] = [sizes.get('done'), sizes.get('open')];
  const canRetry = !isOpen(latest) && done < rows.length;
  const retry = () => call('POST', `runs/${number}/retry`, { parameters: { batch: latest.id } });
  const cancel = () => call('POST', `batches/${encodeURIComponent(latest.id)}/cancel`);
  return [
    heading(`Run ${number}`,
      isOpen(latest) && may('submit') && action('Cancel', cancel, { class: 'button quiet danger', 'data-key': 'cancel' }),
      canRetry && may('admin') && action(`Retry ${plural(rows.length - done, 'item')}`, retry, { class: 'button', 'data-key': 'retry' })),
    h('p', { class: 'summary' }, status(latest.status), latest.finishedAt ? ' after ' : ' for ',
      duration(latest.submittedAt, latest.finishedAt), latest.finishedAt && [', ', age(latest.finishedAt)],
      '. First item: ', h('code', null, command)),
    latest.waitsFor && h('p', { class: 'note plain' }, latest.waitsFor),
    progress({ items: rows.length, succeeded: done, failed: rows.length - done - open, running: latest.running }),
    h('p', null, plural(rows.length, 'item'), ': ',
      [...sizes].reverse().filter(([, size]) => size).map(([name, size]) => `${count(size)} ${name}`).join(', '),
      latest.running > 0 && `; ${count(latest.running)} running`),
    canRetry && !may('admin') && [h('p', null, 'To run the rest again, where the run was started:'), copyable(`grapevine retry ${number}`)],
  ];
}

/** Reads the batches of a sweep into its rows. Of a batch that it knows, it reads only the new results. */
class SweepReader {
  sweep = new SweepRows();
  command = '';
  #shown;
  #signal;

  /** For each batch, the oldest first: its state at the last complete read, and the item of its last line. */
  #known = [];

  constructor(batch, signal) {
    this.#shown = batch;
    this.#signal = signal;
  }

  get latest() {
    return this.#known.at(-1).batch;
  }

  /** Returns whether anything has changed. */
  async read(search) {
    for (const batch of await this.#newBatches(search)) {
      const items = [];
      const payload = await send('GET', `jobs/${encodeURIComponent(batch.id)}/payload`, { headers: { Accept: '*/*' }, signal: this.#signal });
      for (const input of await inputsOf(payload)) {
        const { item, command } = JSON.parse(input);
        items.push(item);
        this.command ||= lineOf(command ?? []).slice(0, 300);
      }
      this.sweep.addBatch(batch.id, items);
      this.#known.push({ batch, isRead: false, after: null });
    }
    let hasChanged = false;
    for (const known of this.#known.filter(({ batch, isRead }) => !isRead || isOpen(batch))) {
      hasChanged = await this.#readResults(known) || hasChanged;
    }
    return hasChanged;
  }

  async #newBatches({ limit, pages }) {
    const found = new Map([[this.#shown.id, this.#shown]]);
    for (let page = 0, cursor; page < pages && (page === 0 || cursor); page++) {
      const { items, nextCursor } = await get('batches', { type: this.#shown.type, limit, cursor }, this.#signal);
      items.filter(one => one.labels.sweep === this.#shown.labels.sweep && one.submitter === this.#shown.submitter)
        .forEach(one => found.set(one.id, one));
      cursor = nextCursor;
    }
    this.#known.forEach(({ batch }) => found.delete(batch.id));
    return [...found.values()].sort((one, other) => Date.parse(one.submittedAt) - Date.parse(other.submittedAt));
  }

  /** The state is read first: once it says that the batch is over, the lines are complete. */
  async #readResults(known) {
    const path = 'batches/' + encodeURIComponent(known.batch.id);
    const batch = await get(path, {}, this.#signal);
    if (known.isRead && JSON.stringify(batch) === JSON.stringify(known.batch)) {
      return false;
    }
    for await (const line of this.#lines(path + '/results', { after: known.after })) {
      this.sweep.addResult(batch.id, line);
      known.after = line.item;
    }
    if (!isOpen(batch)) {
      this.sweep.endBatch(batch.id);
    }
    Object.assign(known, { batch, isRead: true });
    return true;
  }

  /** The values of a resource that has one on each line. */
  async* #lines(path, parameters) {
    const response = await send('GET', path, { parameters, headers: { Accept: '*/*' }, signal: this.#signal });
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let isDone = false; !isDone;) {
      const piece = await reader.read();
      isDone = piece.done;
      const lines = (rest + (piece.value ?? '\n')).split('\n');
      rest = lines.pop();
      yield* lines.filter(Boolean).map(line => JSON.parse(line));
    }
  }
}
