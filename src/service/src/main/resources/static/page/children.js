// A job's children: counts by status, the failed children, and a timeline by machine.

import { get } from './api.js';
import { showChildResults } from './child-results.js';
import { h, render } from './dom.js';
import { count, plural } from './format.js';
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
  element.append(
    h('div', { class: 'heading' }, h('h2', null, 'Children'), h('a', { href: link('jobs', { parent }) }, 'All children')),
    counts,
    failures,
    timeline,
  );
  showChildTimeline(timeline, parent, () => isOpen(job), signal);
  // A parent without attempts is a batch. Its client submitted the items directly, so show the result of each.
  if (!job.attempts.length) {
    showChildResults(element, parent, () => job.children, signal);
  }

  return async latest => {
    job = latest;
    const { total, succeeded, failed, running, lastStep, codeVersions } = job.children;
    // "running" includes children that a worker is holding until a slot is free.
    const numbers = { failed, 'at workers': running, [isOpen(job) ? 'waiting' : 'not started']: total - succeeded - failed - running };
    const hasStepFailed = Boolean(lastStep) && job.status === 'FAILED';
    // Count combining the results as an extra step, so that the bar is fully green only once the parent has succeeded.
    const steps = total + Number(isOpen(job) || (succeeded === total && job.status !== 'SUCCEEDED') || hasStepFailed);
    render(
      counts,
      Object.entries(codeVersions).map(mixedVersions),
      total > 0 && progress({ items: steps, succeeded, failed: failed + Number(hasStepFailed), running }),
      h(
        'p',
        null,
        total ? `${count(succeeded)} of ${count(total)} succeeded` : isOpen(job) && !lastStep ? 'Creating children' : 'It has no children',
        Object.entries(numbers).map(([name, number]) => number > 0 && `, ${count(number)} ${name}`),
        lastStep && [
          ' · ',
          h('a', { href: link('jobs/' + lastStep) }, 'Last step'),
          hasStepFailed && h('span', { class: 'danger' }, ' failed'),
        ],
      ),
    );
    if (failed !== shownFailures) {
      const { items, nextCursor } = await get('jobs', { parent, status: DEAD, limit: MAX_FAILED }, signal);
      shownFailures = failed;
      render(
        failures,
        items.length > 0 && [
          jobHeads(),
          h(
            'ul',
            { class: 'rows short' },
            items.map(child => h('li', { 'data-key': child.id }, jobRow(child))),
          ),
        ],
        nextCursor && h('p', null, h('a', { href: link('jobs', { parent, status: DEAD }) }, 'All failed children')),
      );
    }
  };
}

function mixedVersions([type, numbers]) {
  const versions = Object.entries(numbers).map(([version, number]) => `${version} (${plural(number, 'job')})`);
  return (
    versions.length > 1 &&
    h('p', { class: 'note warn' }, `The children of type ${type} ran with different code versions: ${versions.join(', ')}.`)
  );
}

function progress({ items, succeeded, failed, running }) {
  const part = (tone, size) => h('i', { 'data-tone': tone, style: { width: `${(100 * size) / items}%` } });
  return h(
    'span',
    { class: 'tally', role: 'progressbar', 'aria-label': 'Finished items', 'aria-valuenow': succeeded + failed, 'aria-valuemax': items },
    part('good', succeeded),
    part('bad', failed),
    part('now', running),
  );
}
