// One batch: its progress, why items failed, and its first results.

import { call, decoderFor, get, getBlob } from './api.js';
import { readItems } from './batch-items.js';
import { progress } from './batches.js';
import { h, render } from './dom.js';
import { downloadButton } from './files.js';
import { count, plural } from './format.js';
import { action, age, duration, errorText, heading, isOpen, jobStatus, labels, problem } from './parts.js';
import { link } from './router.js';
import { recordRows, table } from './table.js';
import { showChildTimeline } from './task-sources.js';

const PAUSE = 1000;
const MAX_RESULTS = 200;
const MAX_REASONS = 20;
const MAX_EXAMPLES = 20;

export async function show({ element, id, signal, may }) {
  const path = 'batches/' + encodeURIComponent(id);
  const parts = { head: h('div'), timeline: h('section', null, h('h2', null, 'Timeline')), failures: h('section'), results: h('section') };
  let batch;

  async function readBatch() {
    batch = await get(path, {}, signal);
    return head(batch, may('submit') && (isOpen(batch)
      ? action('Cancel', () => call('POST', path + '/cancel'), { class: 'button quiet danger', 'data-key': 'cancel' })
      : batch.failed > 0 && action('Retry the failed ones', async () => {
        location.hash = link('batches/' + (await call('POST', `jobs/${encodeURIComponent(id)}/retry`)).id);
      }, { class: 'button' })));
  }

  /** Reads a part again whenever its version has changed. Large batches take long to read, so they get longer pauses. */
  async function follow(part, version, read) {
    let drawn = 0;
    while (!signal.aborted) {
      const began = performance.now();
      const latest = version();
      if (latest !== drawn && !document.hidden) {
        try {
          render(part, await read());
          drawn = latest;
        } catch (failure) {
          if (failure.status) {
            render(part, problem(failure));
          }
        }
      }
      await new Promise(resolve => setTimeout(resolve, PAUSE + Math.min(3 * (performance.now() - began), 10 * PAUSE)));
    }
  }

  render(parts.head, await readBatch());
  signal.throwIfAborted();
  element.append(...Object.values(parts));
  showChildTimeline(parts.timeline, id, () => isOpen(batch), signal);
  follow(parts.head, () => (isOpen(batch) ? performance.now() : 0), readBatch);
  follow(parts.failures, () => batch.failed,
    async () => failures(path, await readItems(id, { failed: true, signal })));
  follow(parts.results, () => Math.min(batch.succeeded, MAX_RESULTS),
    async () => results(path, await readItems(id, { failed: false, most: MAX_RESULTS, signal })));
}

function head(batch, button) {
  const counts = { succeeded: batch.succeeded, failed: batch.failed, running: batch.running, waiting: batch.queued };
  return [
    heading(batch.labels.name ?? `Batch of ${batch.type}`, button),
    h('p', { class: 'summary' }, jobStatus(batch), batch.finishedAt ? ' after ' : ' for ',
      duration(batch.submittedAt, batch.finishedAt), batch.finishedAt && [', ', age(batch.finishedAt)], labels(batch.labels)),
    batch.waitsFor && h('p', { class: 'note plain' }, batch.waitsFor),
    progress(batch),
    h('p', null, plural(batch.items, 'item'), ': ',
      Object.entries(counts).filter(([, number]) => number).map(([name, number]) => `${count(number)} ${name}`).join(', '),
      ' · ', h('a', { href: link('jobs', { parent: batch.id }) }, 'Show as jobs')),
  ];
}

/** Failures have the same reason if they differ only in addresses and numbers. A status of HTTP does make a difference. */
const reasonOf = ({ failure }) => failure.code + String(failure.detail)
  .replace(/https?:\S+/g, '').replace(/((?:status|HTTP|answered) \d{3})|\d+/g, '$1');

function failures(path, lines) {
  const reasons = [...Map.groupBy(lines, reasonOf)].sort(([, one], [, other]) => other.length - one.length);
  return lines.length > 0 && [
    section('Failures by reason', () => getBlob(path + '/results', { failed: true }), 'failures.ndjson'),
    reasons.slice(0, MAX_REASONS).map(([reason, all]) => h('details', { class: 'reason', 'data-key': reason },
      // The last line of a stack trace has its cause.
      h('summary', null, h('strong', null, `${count(all.length)} × `), String(all[0].failure.detail).trim().split('\n').at(-1)),
      h('ul', null, all.slice(0, MAX_EXAMPLES).map(line =>
        h('li', null, h('span', { class: 'quiet' }, `Item ${line.item}: `), errorText(String(line.failure.detail)))),
      all.length > MAX_EXAMPLES && h('li', null, `and ${count(all.length - MAX_EXAMPLES)} more`)))),
    reasons.length > MAX_REASONS && h('p', { class: 'quiet' }, `The download has ${plural(reasons.length - MAX_REASONS, 'more reason')}.`),
  ];
}

function results(path, lines) {
  const records = lines.sort((one, other) => one.item - other.item).map(columns);
  return lines.length > 0 && [
    section('Results', () => getBlob(path + '/results'), 'results.ndjson'),
    lines.length === MAX_RESULTS && h('p', { class: 'quiet' }, `These are the first ${MAX_RESULTS}. The download has all.`),
    h('div', { class: 'result items', tabindex: 0, role: 'group', 'aria-label': 'Results' },
      table(recordRows(records).map((cells, place) => [place ? String(lines[place - 1].item) : 'Item', ...cells]), text => h('span', { title: text }, text))),
  ];
}

function columns({ result, mediaType, base64, job }) {
  if (job) {
    return { result: `See job ${job}` };
  }
  if (mediaType) {
    const text = () => decoderFor(mediaType).decode(Uint8Array.from(atob(base64.slice(0, 4000)), letter => letter.charCodeAt(0)));
    return { result: mediaType.startsWith('text/') ? text() : mediaType };
  }
  const answer = result?.choices?.[0]?.message?.content; // This is where OpenAI's API has it.
  return typeof answer === 'string' ? { answer } : recordRows([result]) ? result : { result };
}

function section(title, read, name) {
  return h('div', { class: 'heading' }, h('h2', null, title), downloadButton(name, read));
}
