// One job: its result, and what happened to it.

import { address, call, get } from './api.js';
import { announce, h, render } from './dom.js';
import { bytes, indentedJson, milliseconds, span, words } from './format.js';
import { paced } from './live.js';
import { action, age, duration, facts, heading, isOpen, labels, machine, problem, status, STATUS_TEXT } from './parts.js';
import { lanes, steps } from './timeline.js';

const SHOWN_MAX = 200000;
const IMAGES = ['image/png', 'image/jpeg', 'image/gif', 'image/webp'];
const RETRY = 1500;

/** What a job waits for changes without an entry in its history. */
const RECHECK = 3000;

export async function show({ element, id, signal, may }) {
  const path = 'jobs/' + encodeURIComponent(id);
  const events = [];
  let job = null;
  let result = null;
  let source = null;
  let recheck = 0;

  const draw = () => job && render(element,
    heading(job.type,
      isOpen(job) && may('submit') && action('Cancel', cancel, { class: 'button quiet danger' })),
    h('p', { class: 'summary' }, status(job.status),
      job.finishedAt
        ? [' after ', duration(job.submittedAt, job.finishedAt), ', ', age(job.finishedAt)]
        : [' for ', duration(job.submittedAt)],
      labels(job.labels)),
    job.failure && h('p', { class: 'note bad' }, withNames(job.failure.detail, job), h('span', { class: 'advice' },
      job.failure.retryable ? 'The same job may succeed later.' : 'The same job would fail again.')),
    job.outcomeOnly && h('p', { class: 'note warn' }, machine(job.requester, job.requesterName),
      ' accepted the job and cannot be reached. The outcome told all machines this much.'),
    h('div', { class: 'columns' },
      h('section', { class: 'story', 'aria-label': 'What happened' }, lanes(job), h('ol', { class: 'steps' }, steps(job, events))),
      job.result && h('section', null, h('h2', null, 'Result'), result(), h('p', { class: 'quiet' },
        h('a', { href: address(path + '/result'), download: `result-${job.id}${suffix(job.result.mediaType)}` }, 'Download'),
        ` ${bytes(job.result.size)}, ${job.result.mediaType ?? 'unknown type'}`)),
      h('section', { class: 'settings' }, h('h2', null, 'Job'), settings(job))));

  const readJob = async () => {
    const before = job?.status;
    job = await get(path, {}, signal);
    if (before && before !== job.status) {
      announce(`The job is now: ${STATUS_TEXT[job.status]}`);
    }
    if (job.result && !result) {
      result = await preview(job, path, signal);
    }
    draw();
    clearTimeout(recheck);
    recheck = job.waitsFor ? setTimeout(() => signal.aborted || readJob().catch(() => {}), RECHECK) : 0;
  };

  async function cancel() {
    job = await call('POST', path + '/cancel');
    draw();
  }

  /** An open job is followed, from its beginning: the entries have numbers, so that none counts twice. */
  async function read() {
    await readJob();
    if (isOpen(job)) {
      source = new EventSource(address(path + '/events'));
      const refresh = paced(() => readJob().catch(() => {}), 150, signal);
      KINDS.forEach(kind => source.addEventListener(kind, event => {
        const entry = JSON.parse(event.data);
        events[entry.sequence - 1] = entry;
        refresh();
      }));
      source.onerror = () => {
        source.close();
        setTimeout(() => signal.aborted || read().catch(retry), RETRY);
      };
    } else if (!job.outcomeOnly) {
      events.splice(0, events.length, ...(await get(path + '/events', {}, signal)).items);
      draw();
    }
  }

  const retry = failure => {
    if (!signal.aborted && (failure.status === 0 || failure.status >= 500)) {
      setTimeout(() => signal.aborted || read().catch(retry), RETRY);
    }
  };

  signal.addEventListener('abort', () => source?.close());
  try {
    await read();
  } catch (failure) {
    if (!job) {
      render(element, heading('Job'), problem(failure));
    }
    retry(failure);
  }
}

const KINDS = ['SUBMITTED', 'RESUMED', 'OFFER_ANNOUNCED', 'BID_REFUSED', 'AWARDED', 'ATTEMPT_STARTED',
  'PROGRESS_REPORTED', 'ATTEMPT_ENDED', 'CONCLUDED'];

/** What makes the element that shows a result. Text and pictures are shown; what could run in a browser is text here, or only saved. */
async function preview(job, path, signal) {
  const type = (job.result.mediaType ?? '').split(';')[0].trim().toLowerCase();
  if (IMAGES.includes(type)) {
    return () => h('img', { class: 'result', src: address(path + '/result'), alt: 'The result' });
  }
  const isJson = type === 'application/json' || type.endsWith('+json');
  if ((!isJson && !type.startsWith('text/')) || job.result.size > SHOWN_MAX) {
    return () => null;
  }
  const response = await fetch(address(path + '/result'), { signal });
  if (!response.ok) {
    return () => null;
  }
  const text = await response.text();
  return () => h('pre', { class: 'result', tabindex: 0 }, isJson ? indentedJson(text) : text);
}

/** Texts of peers name workers by the end of their ids. */
function withNames(text, job) {
  return job.attempts.reduce((known, attempt) =>
    (attempt.workerName ? known.replaceAll('…' + attempt.worker.slice(-6), attempt.workerName) : known), text);
}

function suffix(mediaType) {
  const known = { 'application/json': '.json', 'text/plain': '.txt', 'text/html': '.html', 'image/png': '.png', 'image/jpeg': '.jpg' };
  return known[(mediaType ?? '').split(';')[0]] ?? '';
}

function settings(job) {
  return facts([
    ['Id', h('code', null, job.id)],
    ['Submitted', [age(job.submittedAt), ' to ', machine(job.requester, job.requesterName)]],
    ['Time limit', job.timeout && span(milliseconds(job.timeout))],
    ['Limit for an attempt', job.attemptTimeout && span(milliseconds(job.attemptTimeout))],
    ['Attempts', job.maxAttempts && `${job.attempts?.length ?? 0} of at most ${job.maxAttempts}`],
    ['Delivery', job.delivery && words(job.delivery)],
    ['Priority', job.priority && job.priority !== 'NORMAL' && words(job.priority)],
    ['Chosen by', job.policy && words(job.policy)],
    ['Only at', job.workers?.length > 0 && job.workers.map(id => [machine(id), ' '])],
  ]);
}
