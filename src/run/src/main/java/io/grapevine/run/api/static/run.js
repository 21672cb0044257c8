// One run: its command and its report. Below them are the output and files of its job, or the items of a sweep.

import { call, get, getText } from '../api.js';
import { h, render } from '../dom.js';
import { plural } from '../format.js';
import { show as showJob } from '../job.js';
import { action, age, heading } from '../parts.js';
import { showShares } from '../task-sources.js';
import { hasConflicts, poll, runStatus } from './runs.js';
import { sweepItems } from './sweep.js';

const TONES = { open: 'plain', cancelled: 'plain', succeeded: 'good' };

export async function show(view) {
  const { element, id, parameters, signal } = view;
  const [top, items, below] = [h('div'), sweepItems(id, signal), h('div')];
  let run = null;
  let leaving = new AbortController();

  /** Each retry gives the run another job. */
  function showLatestJob() {
    leaving.abort();
    leaving = new AbortController();
    const part = { ...view, element: h('div'), id: run.job, signal: AbortSignal.any([signal, leaving.signal]), isPart: true };
    below.replaceChildren(part.element);
    if (run.job && run.sweep) {
      showShares(part.element, run.job, () => run.status === 'open', part.signal);
    } else if (run.job) {
      showJob(part);
    }
  }

  element.append(top, items.element, below);
  await poll('runs/' + encodeURIComponent(id), {}, signal, details => {
    const hasNewJob = details.run.job !== run?.job;
    run = details.run;
    render(top, head(run));
    if (run.sweep) {
      items.update(details.rows);
    }
    if (hasNewJob) {
      showLatestJob();
    }
  });
  await items.showLog(Number(parameters.item));
}

function head(run) {
  const { number, job, sweep } = run;
  const isOpen = run.status === 'open';
  const left = sweep && !isOpen && run.status !== 'succeeded' ? sweep.items - sweep.done : 0;
  const retry = () => call('POST', `runs/${number}/retry`, { parameters: { batch: job } });
  const cancel = () => call('POST', `${sweep ? 'batches' : 'jobs'}/${job}/cancel`);
  return [
    heading(`Run ${number}`,
      job && isOpen && action('Cancel', cancel, { class: 'button quiet danger', 'data-key': 'cancel' }),
      job && left > 0 && action(`Retry ${plural(left, 'item')}`, retry, { class: 'button', 'data-key': 'retry' })),
    h('p', null, h('code', { class: 'command' }, run.title)),
    h('p', { class: 'summary' }, runStatus(run), run.result && ` on ${run.result.machine},`, ' started ', age(run.startedAt), ' in ', h('code', null, run.folder)),
    h('p', { class: `note report ${hasConflicts(run) ? 'warn' : TONES[run.status] ?? 'bad'}` }, isOpen && `run ${number} `, run.message),
  ];
}

/** The address of the run that a job or batch belongs to, if any. Each machine counts its own runs, so the number is no proof. */
export async function addressOf({ id, kind, labels }, { signal, may }) {
  if (!may('admin') || !/^\d+$/.test(labels?.run)) {
    return null;
  }
  const path = 'runs/' + labels.run;
  const { run } = await get(path, {}, signal).catch(() => ({}));
  if (run?.job === id) {
    return path;
  }
  if (!run || labels.sweep !== `${run.number}-${Date.parse(run.startedAt) / 1000}`) {
    return null;
  }
  // It is an earlier batch of the sweep, or a share. A share leads to the log of its first item.
  const share = kind === 'batch' ? '' : await getText(`jobs/${id}/payload`, signal).catch(() => '');
  const [, item] = /"number":(\d+)/.exec(share) ?? [];
  return item ? `${path}?item=${item}` : path;
}
