// The children of a job: their counts, those that have failed, and a timeline by machine.

import { get } from './api.js';
import { progress } from './batches.js';
import { h, render } from './dom.js';
import { count } from './format.js';
import { jobHeads, jobRow } from './jobs.js';
import { DEAD, isOpen } from './parts.js';
import { link } from './router.js';
import { showChildTimeline } from './task-sources.js';

const MAX_FAILED = 10;

/** Fills an element, and returns the function that updates it with the latest state of the parent. */
export function showChildren(element, job, signal) {
  const [counts, failures, timeline] = [h('div'), h('div'), h('div', { class: 'child-timeline' })];
  const parent = job.id;
  let shownFailures = 0;
  element.hidden = false;
  element.append(h('div', { class: 'heading' }, h('h2', null, 'Children'), h('a', { href: link('jobs', { parent }) }, 'All children')),
    counts, failures, timeline);
  showChildTimeline(timeline, parent, () => isOpen(job), signal);

  return async latest => {
    job = latest;
    const { total, succeeded, failed, running, lastStep } = job.children;
    const numbers = { failed, running, [isOpen(job) ? 'waiting' : 'not started']: total - succeeded - failed - running };
    render(counts, progress({ items: total, succeeded, failed, running }),
      h('p', null, `${count(succeeded)} of ${count(total)} succeeded`,
        Object.entries(numbers).map(([name, number]) => number > 0 && `, ${count(number)} ${name}`),
        lastStep && [' · ', h('a', { href: link('jobs/' + lastStep) }, 'Last step')]));
    if (failed !== shownFailures) {
      const { items, nextCursor } = await get('jobs', { parent, status: DEAD, limit: MAX_FAILED }, signal);
      shownFailures = failed;
      render(failures,
        items.length > 0 && [jobHeads(), h('ul', { class: 'rows short' }, items.map(child => h('li', { 'data-key': child.id }, jobRow(child))))],
        nextCursor && h('p', null, h('a', { href: link('jobs', { parent, status: DEAD }) }, 'All failed children')));
    }
  };
}
