// The results of a job's children as a table, and their failures grouped by reason.

import { decoderFor, get, getBlob, requireComplete, send } from './api.js';
import { h, render } from './dom.js';
import { downloadButton } from './files.js';
import { count, exactly, plural } from './format.js';
import { errorText, problem } from './parts.js';
import { recordRows, table } from './table.js';

const INTERVAL = 1000;
const MAX_RESULTS = 200;
const MAX_REASONS = 20;
const MAX_EXAMPLES = 20;
const NEWLINE = 10;

const pathOf = id => `batches/${encodeURIComponent(id)}/results`;

/** Appends the failures and results to the element, and keeps them up to date. "counts" returns the latest child counts. */
export function showChildResults(element, id, counts, signal) {
  const parts = { failures: h('section'), results: h('section') };

  /** Reloads a section whenever its version changes. The polling interval grows with the load time, which is long for large batches. */
  async function follow(part, version, read) {
    let drawn = 0;
    while (!signal.aborted) {
      const began = performance.now();
      const latest = version();
      if (latest !== drawn && !document.hidden) {
        try {
          render(part, await read(latest));
          drawn = latest;
        } catch (failure) {
          if (failure.status) {
            render(part, problem(failure));
          }
        }
      }
      await new Promise(resolve => setTimeout(resolve, INTERVAL + Math.min(3 * (performance.now() - began), 10 * INTERVAL)));
    }
  }

  element.append(parts.failures, parts.results);
  follow(
    parts.failures,
    () => counts().failed,
    async least => failures(id, await readItems(id, { failed: true, least, signal })),
  );
  follow(
    parts.results,
    () => Math.min(counts().succeeded, MAX_RESULTS),
    async least => results(id, await readItems(id, { failed: false, least, most: MAX_RESULTS, signal })),
  );
}

/**
 * Reads the results of either the failed or the successful items, of which "least" are known to exist. Stops after "most" items, because a
 * batch can be gigabytes.
 */
async function readItems(id, { failed, least, most = Infinity, signal }) {
  const response = await send('GET', pathOf(id), { parameters: { failed }, headers: { Accept: '*/*' }, signal });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let items = [];
  let rest = '';
  while (items.length < most) {
    const { value, done } = await reader.read();
    if (done) {
      break;
    }
    const lines = (rest + value).split('\n');
    rest = lines.pop();
    items = items.concat(
      lines
        .filter(Boolean)
        .map(line => JSON.parse(line, exactly))
        .filter(item => Boolean(item.failure) === failed),
    );
  }
  await reader.cancel();
  requireComplete(items.length >= least);
  return items.slice(0, most);
}

/** Fetches the lines of all items or of the failed ones, and checks that there is one for each item that had ended before. */
async function download(id, { failed }) {
  const { children } = await get('jobs/' + encodeURIComponent(id));
  const blob = await getBlob(pathOf(id), { failed });
  const reader = blob.stream().getReader();
  let lines = 0;
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    for (let at = piece.value.indexOf(NEWLINE); at >= 0; at = piece.value.indexOf(NEWLINE, at + 1)) {
      lines++;
    }
  }
  // More items may have ended since, so the count alone does not rule out half a line.
  requireComplete(lines >= children.failed + (failed ? 0 : children.succeeded) && (await blob.slice(-1).text()) === '\n');
  return blob;
}

/** The grouping key of a failure. URLs and numbers are ignored, except for HTTP status codes. */
const reasonOf = ({ failure }) =>
  failure.code +
  String(failure.detail)
    .replace(/https?:\S+/g, '')
    .replace(/((?:status|HTTP|answered) \d{3})|\d+/g, '$1');

function failures(id, lines) {
  const reasons = [...Map.groupBy(lines, reasonOf)].sort(([, one], [, other]) => other.length - one.length);
  return (
    lines.length > 0 && [
      section('Failures by reason', () => download(id, { failed: true }), 'failures.ndjson'),
      reasons.slice(0, MAX_REASONS).map(([reason, all]) =>
        h(
          'details',
          { class: 'reason', 'data-key': reason },
          // The last line of a stack trace has its cause.
          h('summary', null, h('strong', null, `${count(all.length)} × `), String(all[0].failure.detail).trim().split('\n').at(-1)),
          h(
            'ul',
            null,
            all
              .slice(0, MAX_EXAMPLES)
              .map(line => h('li', null, h('span', { class: 'quiet' }, `Item ${line.item}: `), errorText(String(line.failure.detail)))),
            all.length > MAX_EXAMPLES && h('li', null, `and ${count(all.length - MAX_EXAMPLES)} more`),
          ),
        ),
      ),
      reasons.length > MAX_REASONS &&
        h('p', { class: 'quiet' }, `The download includes ${plural(reasons.length - MAX_REASONS, 'more reason')}.`),
    ]
  );
}

function results(id, lines) {
  const records = lines.sort((one, other) => one.item - other.item).map(columns);
  return (
    lines.length > 0 && [
      section('Results', () => download(id, { failed: false }), 'results.ndjson'),
      lines.length === MAX_RESULTS && h('p', { class: 'quiet' }, `Showing the first ${MAX_RESULTS}. The download includes all results.`),
      h(
        'div',
        { class: 'result items', tabindex: 0, role: 'group', 'aria-label': 'Results' },
        table(
          recordRows(records).map((cells, place) => [place ? String(lines[place - 1].item) : 'Item', ...cells]),
          text => h('span', { title: text }, text),
        ),
      ),
    ]
  );
}

function columns({ result, mediaType, base64, job }) {
  if (job) {
    return { result: `See job ${job}` };
  }
  if (mediaType) {
    const text = () => decoderFor(mediaType).decode(Uint8Array.from(atob(base64.slice(0, 4000)), letter => letter.charCodeAt(0)));
    return { result: mediaType.startsWith('text/') ? text() : mediaType };
  }
  const answer = result?.choices?.[0]?.message?.content; // The reply in an OpenAI chat completion.
  return typeof answer === 'string' ? { answer } : recordRows([result]) ? result : { result };
}

function section(title, read, name) {
  return h('div', { class: 'heading' }, h('h2', null, title), downloadButton(name, read));
}
