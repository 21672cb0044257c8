// Multiple selection and bulk actions for the job list.

import { call } from './api.js';
import { announce, h, render } from './dom.js';
import { count, plural } from './format.js';
import { action, isOpen, isRetriable } from './parts.js';

/** Number of concurrent requests. Browsers allow six connections per host, and the rest of the web UI needs some of them. */
const AT_ONCE = 3;

const path = job => 'jobs/' + encodeURIComponent(job.id);
const cancel = job => call('POST', path(job) + '/cancel');
const retry = job => call('POST', path(job) + '/retry');
const remove = job => call('DELETE', path(job));

export class Selection {
  element = h('div', { class: 'actions selection' });
  #ids = new Set();
  #list;
  #readAll;
  #readAgain;
  #isBusy = false;
  #report = '';
  /** The jobs that the running bulk action has not processed yet, or null if none is running. */
  #left = null;

  /**
   * @param readAll loads all remaining pages of the list
   * @param readAgain reloads the list from the start
   */
  constructor(list, readAll, readAgain) {
    this.#list = list;
    this.#readAll = readAll;
    this.#readAgain = readAgain;
  }

  checkbox(job) {
    const onchange = () => {
      if (!this.#ids.delete(job.id)) {
        this.#ids.add(job.id);
      }
      this.draw();
    };
    return h('input', { type: 'checkbox', 'aria-label': `Select ${job.type} ${job.id}`, checked: this.#ids.has(job.id), onchange });
  }

  draw() {
    const jobs = this.#list.items.filter(job => this.#ids.has(job.id));
    const open = jobs.filter(isOpen);
    const over = jobs.filter(job => !isOpen(job));
    const dead = over.filter(isRetriable).reverse();
    const button = (text, onclick) => h('button', { type: 'button', class: 'button quiet', onclick }, text);
    const offer = (verb, some, ...how) => {
      const text = `${verb} ${plural(some.length, 'job')}`;
      return some.length > 0 && button(text, () => confirm(text + '?') && this.run(() => this.#apply(some, ...how)));
    };
    render(
      this.element,
      this.#left
        ? button('Stop', () => this.#left.splice(0))
        : !this.#isBusy && [
            this.#list.items.length > 0 &&
              action('Select all', () => this.#readAll().then(() => this.#select(this.#list.items)), { class: 'button quiet' }),
            jobs.length > 0 && button('Select none', () => this.#select([])),
            offer('Cancel', open, cancel, 'Cancelled'),
            // One at a time and the oldest first, so that the retries keep their order.
            offer('Retry', dead, retry, 'Retried', 1),
            offer('Delete', over, remove, 'Deleted'),
          ],
      h('span', { class: 'quiet' }, this.#report),
    );
  }

  /** Runs a bulk action unless one is already running, and shows the summary message that it resolves to. */
  async run(change) {
    if (this.#isBusy) {
      return;
    }
    [this.#isBusy, this.#report] = [true, 'Working…'];
    this.draw();
    const report = await change().catch(failure => failure.message);
    await this.#readAgain();
    [this.#isBusy, this.#report] = [false, report];
    this.draw();
    announce(report);
  }

  #select(jobs) {
    this.#ids = new Set(jobs.map(job => job.id));
    this.#report = '';
    this.#list.draw();
    this.draw();
  }

  /** Jobs for which the action fails stay selected. */
  async #apply(jobs, act, verb, atOnce = AT_ONCE) {
    let done = 0;
    let trouble = '';
    const work = async () => {
      for (let job = this.#left.shift(); job; job = this.#left.shift()) {
        try {
          await act(job);
          this.#ids.delete(job.id);
          done++;
        } catch (failure) {
          trouble = failure.message;
        }
        this.#report = `${verb} ${count(done)} of ${plural(jobs.length, 'job')}. ${trouble}`;
        this.draw();
      }
    };
    this.#left = [...jobs];
    this.draw();
    await Promise.all(Array.from({ length: atOnce }, work));
    this.#left = null;
    return this.#report;
  }
}
