// The attempts of a job, each with its own stack trace, progress and log.

import { getText } from './api.js';
import { h, render } from './dom.js';
import { age, duration, progressBar, startedAttempts } from './parts.js';
import { attemptTitle, attemptTone } from './timeline.js';
import { every } from './updates.js';

/** Logs are polled, because each stream would hold one of the six connections that a browser opens to a peer. */
const LOG_INTERVAL = 1000;

/** Returns a function that renders a job's attempts into the element. Logs are fetched only for expanded attempts. */
export function showAttempts(element, path, signal) {
  const logs = new Map();
  /** The numbers of the attempts whose logs are complete, or are being read. */
  const skipped = new Set();
  let job;

  function draw(next = job) {
    job = next;
    // The key changes when a newer attempt starts, which collapses this one.
    render(
      element,
      startedAttempts(job)
        .reverse()
        .map((attempt, place) =>
          h(
            'details',
            {
              class: 'attempt',
              open: place === 0,
              'data-key': `${attempt.number} ${place === 0}`,
              'data-number': attempt.number,
              'data-tone': attemptTone(attempt, job),
              ontoggle: readLogs,
            },
            describe(attempt, job, logs.get(attempt.number)),
          ),
        ),
    );
  }

  async function readLog({ number, end }) {
    const isComplete = end || job.finishedAt;
    skipped.add(number);
    const text = await getText(`${path}/log?attempt=${number}`, signal).catch(() => null);
    if (text === null || !isComplete) {
      skipped.delete(number);
    }
    if (text) {
      logs.set(number, plainLog(text));
      draw();
    }
  }

  function readLogs() {
    (job ? startedAttempts(job) : [])
      .filter(({ number }) => !skipped.has(number) && element.querySelector(`[open][data-number="${number}"]`))
      .forEach(readLog);
  }

  every(LOG_INTERVAL, signal, readLogs);
  return draw;
}

/** Renders one attempt. Omits its detail if the job's error or the stack trace already contains it. */
function describe(attempt, job, log) {
  const { number, startedAt, endedAt, end, stackTrace, progress, codeVersion } = attempt;
  const detail = end === 'SUCCEEDED' ? '' : attempt.detail.trim();
  const trace = [detail !== job.error && !stackTrace?.includes(detail) && detail, stackTrace].filter(Boolean).join('\n\n');
  return [
    h(
      'summary',
      null,
      h('strong', null, `Attempt ${number}: `),
      attemptTitle(attempt, job),
      ' ',
      h('span', { class: 'quiet' }, duration(startedAt, endedAt), endedAt && [', ', age(endedAt)]),
      codeVersion && [' ', h('span', { class: 'label' }, `code ${codeVersion}`)],
    ),
    trace && traceView(trace),
    progress && end !== 'SUCCEEDED' && h('p', { class: 'progress' }, progressBar(progress)),
    log && [h('h2', null, 'Log'), code('Log', log, true)],
  ];
}

/** Shows a Python traceback scrolled to the end, where the failing line is. Java stack traces have it at the top. */
export const traceView = trace => code('Error', trace, trace.startsWith('Traceback'));

function code(name, text, showsEnd) {
  return h(
    'div',
    { class: showsEnd ? 'code tail' : 'code', 'data-key': name, tabindex: 0, role: 'group', 'aria-label': name },
    h('pre', null, text),
  );
}

/** Drops ANSI escape sequences, and the text that a carriage return overwrites in a terminal, as in a progress bar. */
const plainLog = text =>
  text
    // biome-ignore lint/suspicious/noControlCharactersInRegex: These sequences begin with the character ESC.
    .replace(/\x1b\[[\d;?]*[A-Za-z]/g, '')
    .split('\n')
    .map(line => line.split('\r').findLast(Boolean))
    .join('\n');
