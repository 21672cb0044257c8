// The job detail page: error, input, result and history.

import { call, get } from './api.js';
import { showAttempts, traceView } from './attempts.js';
import { showChildren } from './children.js';
import { preview, readStored } from './content.js';
import { announce, h, render } from './dom.js';
import { clock, milliseconds, span, words } from './format.js';
import { jobName, nameOf } from './job-name.js';
import { every, paced, updates } from './updates.js';
import { network } from './network.js';
import {
  action,
  age,
  copyable,
  dueAt,
  duration,
  facts,
  heading,
  isOpen,
  isRetriable,
  jobStatus,
  labels,
  machine,
  problem,
  startedAttempts,
  STATUS_TEXT,
  timesOf,
} from './parts.js';
import { curlButton, optionsOf, requestBody } from './request.js';
import { link } from './router.js';
import { attemptBars, waitBars } from './task-layout.js';
import { TaskStream } from './task-stream.js';
import { protocol, steps } from './timeline.js';

const MAX_RELATED = 10;

/** Polling interval, because a job's wait reason can change without an event. */
const RECHECK = 3000;

/** The shortest time between two reads of a job that keeps changing. */
const MIN_INTERVAL = 300;

export async function show({ element, id, signal, may }) {
  const path = 'jobs/' + encodeURIComponent(id);
  let events = [];
  const [top, attempts, story] = [h('div'), h('div'), h('div')];
  const [input, result, related, children] = [0, 1, 2, 3].map(() => h('section', { hidden: true }));
  const options = h('section', { class: 'options' });
  const drawAttempts = showAttempts(attempts, path, signal);
  const stream = new TaskStream(signal, { isOneJob: true });
  const timeline = h(
    'section',
    { class: 'history', hidden: true },
    h('h2', null, 'Timeline'),
    stream.element,
    h('details', null, h('summary', null, 'The six steps of the protocol'), story),
  );
  let job = null;
  let payload;
  let drawChildren;
  element.append(top, children, attempts, h('div', { class: 'columns' }, input, result), related, timeline, options);

  const draw = () => {
    render(
      top,
      heading(
        [job.type, nameOf(job, payload)].filter(Boolean).join(': '),
        may('submit') && !job.outcomeOnly && buttons(job, path, readJob),
      ),
      summary(job),
    );
    drawAttempts(job);
    timeline.hidden = job.outcomeOnly;
    stream.show([...waitBars(job), ...attemptBars(job)], [], job.requester);
    render(story, protocol(events), h('ol', { class: 'steps' }, steps(job, events)));
    render(options, h('h2', null, 'Details'), settings(job));
  };

  const readJob = async () => {
    const next = await get(path, {}, signal);
    // Responses can arrive out of order, so ignore a stale one.
    if (job?.finishedAt && isOpen(next)) {
      return;
    }
    if (job && job.status !== next.status) {
      announce(`The job is now: ${STATUS_TEXT[next.status]}`);
    }
    job = next;
    refreshRelated();
    draw();
    drawChildren ??= job.children && showChildren(children, job, signal);
    await Promise.all([
      !job.outcomeOnly && readEvents(),
      job.children && drawChildren(job),
      job.result && fillOnce(result, 'Result', readResult),
      // If the input is another job's result, it is not available until that job has finished.
      !job.outcomeOnly && (!job.payloadFrom || job.attempts.length > 0) && fillOnce(input, 'Input', readInput),
    ]);
  };
  let hasFailed = false;
  const read = async () => {
    try {
      await readJob();
      hasFailed = false;
    } catch (failure) {
      hasFailed = isTemporary(failure);
      if (!job) {
        render(top, heading('Job'), problem(failure));
      }
    }
  };
  const refresh = paced(read, MIN_INTERVAL, signal);
  const refreshRelated = paced(() => showRelated(related, job, signal).catch(() => {}), RECHECK, signal);
  const poll = () => (hasFailed || (job && isOpen(job)) ? refresh() : related.hidden || refreshRelated());
  every(RECHECK, signal, poll);
  updates.addEventListener('reload', poll, { signal });
  updates.addEventListener('job', ({ detail }) => detail.id === id && refresh(), { signal });
  network.whenRead().then(() => job && draw());

  async function readEvents() {
    const { items } = await get(path + '/events', {}, signal);
    // A history only grows, so a shorter one is a stale response.
    if (items.length > events.length) {
      events = items;
      draw();
    }
  }

  async function readInput() {
    payload = await readStored(id, 'payload', signal);
    draw();
    return [
      await preview(payload, signal),
      payload.json && curlButton(async () => requestBody(job.type, payload.json, await optionsOf(job))),
    ];
  }

  /** Uses the media type from the job, because the download may not report it, for example if the charset is unknown. */
  async function readResult() {
    const stored = await readStored(id, 'result', signal);
    return preview(stored.files ? stored : { ...stored, mediaType: job.result.mediaType }, signal);
  }

  await read();
}

function buttons(job, path, changed) {
  const button = (text, style, act) => action(text, act, { class: style, 'data-key': text });
  return [
    isRetriable(job) &&
      button('Retry', 'button', async () => {
        location.hash = link('jobs/' + (await call('POST', path + '/retry')).id);
      }),
    dueAt(job) && button(job.retrying ? 'Retry now' : 'Run now', 'button', () => call('POST', path + '/run').then(changed)),
    h('a', { class: 'button quiet', href: link('new', { from: job.id }) }, 'Edit a copy'),
    isOpen(job) && button('Cancel', 'button quiet danger', () => call('POST', path + '/cancel').then(changed)),
    !isOpen(job) &&
      !job.parent &&
      !job.retriedBy &&
      button('Delete', 'button quiet danger', async () => {
        const parts = (job.retryOf ? 'earlier runs, ' : '') + (job.children ? 'children, ' : '');
        if (confirm(`Delete this job with its ${parts}payload, result and log?`)) {
          await call('DELETE', path);
          location.replace(link('jobs'));
        }
      }),
  ];
}

/** Resolves to a filter for the cancelled successors of the jobs that this one repeats, or to null if all have a retry. */
async function cancelledSuccessors({ retryOf }, signal) {
  if (!retryOf) {
    return null;
  }
  const filter = { after: retryOf, status: 'CANCELLED', retried: 'false' };
  const { items } = await get('jobs', { ...filter, limit: 1 }, signal);
  return items.length ? filter : cancelledSuccessors(await get('jobs/' + retryOf, {}, signal).catch(() => ({})), signal);
}

/** Shows the predecessors and successors. Predecessors that were deleted or exceed MAX_RELATED are shown by id only. */
async function showRelated(element, job, signal) {
  const ids = [...new Set([job.payloadFrom, ...job.after, ...job.afterAny].filter(Boolean))];
  const [leftBehind, successors, ...predecessors] = await Promise.all([
    !job.parent && cancelledSuccessors(job, signal),
    get('jobs', { after: job.id, limit: MAX_RELATED }, signal),
    ...ids.map((id, place) => (place < MAX_RELATED ? get('jobs/' + id, {}, signal).catch(() => ({ id })) : { id })),
  ]);
  const entry = other =>
    h(
      'li',
      { 'data-key': other.id },
      other.type ? [jobStatus(other), ' ', h('a', { class: 'type', href: link('jobs/' + other.id) }, jobName(other))] : jobLink(other.id),
      h(
        'span',
        { class: 'quiet' },
        other.id === job.payloadFrom ? ' (its result is the input)' : job.afterAny.includes(other.id) && ' (it may fail)',
      ),
    );
  const list = (title, jobs, more) => jobs.length > 0 && h('div', null, h('h2', null, title), h('ul', null, jobs.map(entry)), more);
  element.hidden = !ids.length && !successors.items.length && !leftBehind;
  render(
    element,
    leftBehind &&
      h(
        'p',
        { class: 'note warn' },
        'A retry does not repeat the jobs that were cancelled because of the failure. ',
        h('a', { href: link('jobs', leftBehind) }, 'Select and retry them'),
        '.',
      ),
    h(
      'div',
      { class: 'columns related' },
      list('Before this job', predecessors),
      list('After this job', successors.items, successors.nextCursor && h('a', { href: link('jobs', { after: job.id }) }, 'Show all')),
    ),
  );
}

const jobLink = id => h('a', { href: link('jobs/' + id) }, h('code', null, id));

const isTemporary = failure => failure.status === 0 || failure.status >= 500;

/** Loads immutable content into a section only once, so that the selected view and scroll position are preserved. */
async function fillOnce(section, title, read) {
  if (section.hidden) {
    section.hidden = false;
    render(
      section,
      h('h2', null, title),
      await read().catch(failure => {
        if (isTemporary(failure)) {
          section.hidden = true;
          throw failure;
        }
        return h('p', { class: 'quiet' }, failure.message);
      }),
    );
  }
}

/** The status, and why the job waits or has failed. */
function summary(job) {
  const { waited, worked } = timesOf(job);
  const due = dueAt(job);
  // The job's error is only one line. The rest is shown with its attempt, or here if there is none.
  const error = startedAttempts(job).length || job.failure?.job ? job.error : job.failure?.detail;
  return [
    h(
      'p',
      { class: 'summary' },
      jobStatus(job),
      due && [' ', age(due)],
      job.finishedAt && [' after ', duration(job.submittedAt, job.finishedAt), ', ', age(job.finishedAt)],
      !job.outcomeOnly && [waited && [' · waited ', waited], worked && [' · worked ', worked]],
      job.parent && [' · Child of ', jobLink(job.parent)],
      job.retryOf && [' · Retry of ', jobLink(job.retryOf)],
      job.retriedBy && [' · Retried by ', jobLink(job.retriedBy)],
      labels(job.labels),
    ),
    error && job.status !== 'RUNNING' && h('div', { class: 'note bad error' }, withNames(error, job)),
    job.failure?.job && failedPart(job.failure),
    job.status === 'FAILED' && !job.children && replayHint(job),
    job.waitsFor && !(job.retrying && due) && h('p', { class: 'note warn', role: 'status' }, job.waitsFor),
    job.outcomeOnly &&
      h(
        'p',
        { class: 'note warn' },
        machine(job.requester, job.requesterName),
        ' accepted the job. This peer knows only the outcome. The submitter can see the details there.',
      ),
  ];
}

/** Links to the failed child. The last line of the detail identifies the child and its machine. */
function failedPart({ job, detail, stackTrace }) {
  return h(
    'div',
    { class: 'attempt' },
    h('p', null, detail.split('\n').at(-1), ' ', h('a', { class: 'link', href: link('jobs/' + job) }, 'Open the failed part')),
    stackTrace && traceView(stackTrace),
  );
}

/** Only a traceback proves that a job is a Python task. */
function replayHint({ id, type, parent, attempts }) {
  const isPython = attempts.some(attempt => attempt.stackTrace?.includes('Traceback'));
  return (
    (isPython || parent) &&
    h(
      'div',
      null,
      h(
        'p',
        { class: 'hint' },
        isPython ? 'Replay it' : 'If this is a Python task, replay it',
        ' on your machine with the same arguments and files, for example in a debugger:',
      ),
      copyable(`${type.replace(/[^\w.]/g, '_')}.replay("${id}")`),
    )
  );
}

/** Replaces the abbreviated peer ids in a message with the workers' names. */
function withNames(text, job) {
  return job.attempts.reduce(
    (known, attempt) => (attempt.workerName ? known.replaceAll('…' + attempt.worker.slice(-6), attempt.workerName) : known),
    text,
  );
}

function callbackText({ callback, callbackStatus: { state, attempts, lastError } }) {
  return [
    h('code', null, callback),
    ` ${words(state)}`,
    attempts > 1 ? ` after ${attempts} attempts` : '',
    lastError ? `. ${lastError}` : '',
  ];
}

function settings(job) {
  return facts([
    ['Id', h('code', null, job.id)],
    ['Submitted', [age(job.submittedAt), job.submitter ? ` by ${job.submitter}` : '', ' to ', machine(job.requester, job.requesterName)]],
    ['Not before', job.runAt && clock(job.runAt)],
    ['Unique key', job.uniqueKey],
    ['Concurrency key', job.concurrencyKey && `${job.concurrencyKey}, ${job.concurrencyLimit} at a time`],
    ['Next attempt', job.nextAttemptAt && clock(job.nextAttemptAt)],
    ['Time limit', job.timeout && span(milliseconds(job.timeout))],
    ['Attempt limit', job.attemptTimeout && span(milliseconds(job.attemptTimeout))],
    ['Attempts', job.maxAttempts && `${startedAttempts(job).length} of at most ${job.maxAttempts}`],
    ['Delivery', job.delivery && words(job.delivery)],
    ['Callback', job.callbackStatus && callbackText(job)],
    ['Priority', job.priority && job.priority !== 'NORMAL' && words(job.priority)],
    ['Only at', job.workers?.length > 0 && job.workers.map(id => [machine(id), ' '])],
  ]);
}
