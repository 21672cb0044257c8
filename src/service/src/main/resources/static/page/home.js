// The home page: the machines, their current jobs, and problems that need attention.

import { showActivity } from './activity.js';
import { get, now } from './api.js';
import { changeAll } from './dead-jobs.js';
import { h, render } from './dom.js';
import { count, elapsed, milliseconds, peerName, plural, span } from './format.js';
import { jobName } from './job-name.js';
import { emptyJobs, jobHeads, jobRow } from './jobs.js';
import { every, paced, updates } from './updates.js';
import { network } from './network.js';
import { action, DEAD, duration, heading, machine, WAITING } from './parts.js';
import { link } from './router.js';
import { showRecentWork } from './task-sources.js';

const MAX_RUNNING = 100;
/** The jobs that the headline counts besides the running ones, each with its filter. */
const COUNTED = [
  ['waiting', { status: WAITING }],
  ['scheduled', { status: 'SCHEDULED' }],
  ['dead', { status: DEAD, retried: 'false' }],
];
const LATEST = 6;
const SHOWN_PER_MACHINE = 3;
const MAX_TYPES = 8;
const MAX_OFF = 24;
const CHILDREN_INTERVAL = 2000;
const EXAMINATION_INTERVAL = 120000;
/** Shorter interval while there is a problem, so that its warning disappears soon after it is fixed. */
const REEXAMINATION_INTERVAL = 15000;

/** The latest result of the doctor endpoint, cached across visits to this view. */
let examined = { at: 0, findings: [] };

export async function show({ element, parameters, signal, may }) {
  const parts = Object.fromEntries(
    ['report', 'findings', 'figures', 'machines', 'timeline', 'activity', 'latest'].map(name => [name, h('div')]),
  );
  render(
    element,
    heading(
      'Machines',
      may('admin') && h('a', { class: 'button quiet', href: link('add') }, 'Add a machine'),
      may('submit') && h('a', { class: 'button', href: link('new') }, 'New job'),
    ),
  );
  element.append(...Object.values(parts));

  const seen = { running: [], latest: [], totals: null, counted: null };
  const draw = () => {
    render(parts.figures, figures(seen));
    render(parts.machines, machines(seen, may));
    render(parts.latest, seen.isRead && latest(seen.latest, may));
  };
  const readJobs = paced(
    async () => {
      try {
        const [running, all] = await Promise.all([
          get('jobs', { status: 'RUNNING', limit: MAX_RUNNING }, signal),
          get('jobs', { limit: LATEST }, signal),
        ]);
        Object.assign(seen, { running: running.items, latest: all.items, isRead: true });
        draw();
      } catch {
        // Ignored. The event stream triggers a reload when the peer is back.
      }
    },
    500,
    signal,
  );
  const readTotals = paced(
    async () => {
      try {
        const [totals, ...pages] = await Promise.all([
          get('outcomes/totals', { by: 'worker', limit: 1000 }, signal),
          ...COUNTED.map(([, filter]) => get('jobs', { ...filter, limit: MAX_RUNNING }, signal)),
        ]);
        Object.assign(seen, { totals: totals.items, counted: pages.map(page => page.items.length) });
        draw();
      } catch {
        // As above.
      }
    },
    3000,
    signal,
  );
  // Limit how often the checks run, because they take seconds and dial other machines.
  const examine = async () => {
    const isInOrder = examined.findings.every(one => !TONES[one.severity]);
    const interval = isInOrder ? EXAMINATION_INTERVAL : REEXAMINATION_INTERVAL;
    if (now() - examined.at >= interval) {
      examined = { at: now(), findings: examined.findings };
      examined.findings = await get('doctor').then(
        answer => answer.findings,
        () => [],
      );
    }
    render(parts.findings, findings(examined.findings, may('submit') && cancelWaiting));
  };
  const cancelWaiting = async type => {
    if (confirm(`Cancel all unfinished ${type} jobs?`)) {
      const report = await changeAll('cancel', { type });
      render(parts.report, h('p', { class: 'note plain', role: 'status' }, `${report} A child is cancelled only with its parent.`));
      examined.at = 0;
      await examine();
    }
  };
  updates.addEventListener('reload', readJobs, { signal });
  updates.addEventListener('job', readJobs, { signal });
  updates.addEventListener('reload', readTotals, { signal });
  updates.addEventListener('job', readTotals, { signal });
  network.addEventListener('change', () => (seen.isRead ? draw() : readJobs()), { signal });
  every(REEXAMINATION_INTERVAL, signal, examine);
  // Poll for child counts, which the job event stream does not report.
  every(CHILDREN_INTERVAL, signal, () => seen.latest.some(job => job.children && !job.finishedAt) && readJobs());
  showRecentWork(parts.timeline, parameters.period, signal);
  showActivity(parts.activity, signal);
  readJobs();
  readTotals();
  examine();
  draw();
}

const TONES = { ERROR: 'bad', WARNING: 'warn' };

/** Renders only warnings and errors. "grapevine doctor" also shows notes and passed checks. */
function findings(all, cancelWaiting) {
  const shown = all.filter(one => one.advice && TONES[one.severity]);
  return (
    shown.length > 0 &&
    h(
      'ul',
      { class: 'findings', 'aria-label': 'Findings' },
      shown.map(one =>
        h(
          'li',
          { class: `note ${TONES[one.severity]}` },
          h('strong', { class: 'subject' }, one.subject),
          ' ',
          one.message,
          h('span', { class: 'advice' }, one.advice),
          one.waitingType &&
            h(
              'div',
              { class: 'actions' },
              h('a', { class: 'button quiet', href: link('jobs', { type: one.waitingType }) }, 'Show its jobs'),
              cancelWaiting && action('Cancel its jobs', () => cancelWaiting(one.waitingType), { class: 'button quiet danger' }),
            ),
        ),
      ),
    )
  );
}

function figures({ running, totals, counted, isRead }) {
  const done = (totals ?? []).reduce((sum, total) => sum + total.jobs, 0);
  const time = (totals ?? []).reduce((sum, total) => sum + milliseconds(total.runTime), 0);
  return h(
    'ul',
    { class: 'figures' },
    figure(isRead && atMost(running.length), 'running jobs', link('jobs', { status: 'RUNNING' })),
    COUNTED.map(([text, filter], place) =>
      figure(counted && atMost(counted[place]), text, link('jobs', filter), text === 'dead' && counted?.[place] > 0),
    ),
    // A peer that is only a worker receives no outcomes, so a zero would be wrong there.
    done > 0 && [
      figure(count(done), 'jobs done in the network', link('outcomes', { status: 'SUCCEEDED' })),
      figure(span(time), 'of work', link('outcomes')),
    ],
  );
}

const atMost = number => (number < MAX_RUNNING ? count(number) : `${MAX_RUNNING}+`);

function figure(value, text, href, isBad = false) {
  return h('li', null, h('a', { href }, h('strong', { class: isBad && 'danger' }, value || '–'), ' ', h('span', null, text)));
}

function machines(seen, may) {
  const all = network.machines;
  if (!network.isRead) {
    return null;
  }
  return [
    mixedVersions(all),
    h(
      'ul',
      { class: 'machines', 'aria-label': 'Machines' },
      all.map(one => card(one, seen)),
      network.off.slice(0, MAX_OFF).map(offCard),
    ),
    all.every(one => one.self) &&
      !network.off.length &&
      h(
        'div',
        { class: 'empty' },
        h('p', null, 'This is the only machine. Add more to distribute jobs between them.'),
        may('admin') && h('a', { class: 'button', href: link('add') }, 'Add a machine'),
      ),
  ];
}

/** Warns about work types whose workers run different code versions. Types with the same workers share one warning. */
function mixedVersions(all) {
  const versionsOf = type =>
    [
      ...Map.groupBy(
        all.filter(one => one.codeVersion && one.workTypes.includes(type)),
        one => one.codeVersion,
      ),
    ].map(([version, workers]) => `${version} on ${workers.map(one => peerName(one.name, one.peerId)).join(', ')}`);
  const mixed = network.typeNames().filter(type => versionsOf(type).length > 1);
  return [...Map.groupBy(mixed, type => versionsOf(type).join('; '))].map(([versions, types]) =>
    h('p', { class: 'note warn' }, `The workers of ${types.join(', ')} run different code: ${versions}.`),
  );
}

function card(one, { running }) {
  // A parent that waits for its children occupies no machine. If a machine has more jobs than slots, the newest ones wait there.
  const jobs = running.filter(job => job.worker === one.peerId && !job.children).slice(-(one.load?.slots ?? 0));
  return h(
    'li',
    { class: 'card', 'data-key': one.peerId },
    h('h2', null, machine(one.peerId, one.name), one.self && h('span', { class: 'tag' }, 'this one')),
    h(
      'p',
      { class: 'hardware' },
      hardware(one.attributes)
        .map(([, text]) => text)
        .filter(Boolean)
        .join(' · '),
    ),
    one.load ? load(one, jobs.length) : h('p', { class: 'quiet' }, 'Accepts jobs, but does not run them'),
    one.workTypes.length > 0 &&
      h(
        'p',
        { class: 'types' },
        one.workTypes.slice(0, MAX_TYPES).map(type => h('span', { class: 'label' }, type)),
        one.workTypes.length > MAX_TYPES && h('span', { class: 'hint' }, `and ${one.workTypes.length - MAX_TYPES} more`),
      ),
    one.codeVersion && h('p', { class: 'hint' }, `Code ${one.codeVersion}`),
    !one.self && one.reach && one.reach.way !== 'DIRECT' && h('p', { class: 'quiet', title: one.reach.detail }, reached(one.reach)),
    h(
      'ul',
      { class: 'doing' },
      jobs
        .slice(0, SHOWN_PER_MACHINE)
        .map(job =>
          h(
            'li',
            null,
            h('a', { href: link('jobs/' + job.id) }, jobName(job)),
            ' ',
            duration(job.attempts.at(-1)?.startedAt ?? job.submittedAt),
          ),
        ),
      jobs.length > SHOWN_PER_MACHINE &&
        h(
          'li',
          null,
          h('a', { href: link('jobs', { status: 'RUNNING', worker: one.peerId }) }, `${count(jobs.length - SHOWN_PER_MACHINE)} more`),
        ),
    ),
  );
}

const SYSTEMS = [
  [/^linux/, 'Linux'],
  [/^mac/, 'macOS'],
  [/^windows/, 'Windows'],
];

/** Returns processors, memory, GPUs and OS as [label, text] pairs. The text is falsy if the machine did not announce the value. */
export function hardware({ cpus, 'memory-mb': memory, gpus, 'gpu-model': model, os = '', arch }) {
  const gibibytes = memory / 1024;
  return [
    ['Processors', cpus > 0 && plural(Number(cpus), 'CPU')],
    ['Memory', gibibytes > 0 && `${gibibytes < 10 ? Number(gibibytes.toFixed(1)) : count(Math.round(gibibytes))}\u00a0GiB`],
    ['GPUs', gpus > 0 && plural(Number(gpus), 'GPU') + (model ? ` (${model.replaceAll(',', ', ')})` : '')],
    ['System', [SYSTEMS.find(([pattern]) => pattern.test(os))?.[1] ?? os, arch].filter(Boolean).join(' ')],
  ];
}

/** Describes whether a machine is reached directly, through a relay, or not at all. */
export function reached({ way, relay, relayName }) {
  return way === 'RELAYED' ? ['Reached through ', machine(relay, relayName)] : way === 'DIRECT' ? 'Reached directly' : 'Not reached';
}

function offCard(one) {
  return h(
    'li',
    { class: 'card off', 'data-key': one.peerId },
    h('h2', null, machine(one.peerId, one.name)),
    h('p', null, one.lastSeen ? `off for ${elapsed(one.lastSeen)}` : 'off'),
  );
}

/**
 * Renders a machine's load. Slots differ by work type, so no total capacity is shown. A machine without work types currently accepts no
 * jobs, because it is outside its working hours or shutting down.
 *
 * @param known the number of jobs known to run there, which can be more recent than the machine's periodic announcement
 */
export function load({ load: of, workTypes, reloadFailure, obstacles = {}, failing = [] }, known = 0) {
  const reasons = [...new Set(Object.values(obstacles))];
  const running = Math.max(of.running, known);
  const isOnDuty = workTypes.length > 0;
  const state = [
    !isOnDuty && (reasons.length > 0 ? 'Unable to work' : 'Off duty'),
    running ? `${plural(running, 'job')} running` : isOnDuty && 'Idle',
  ];
  return [
    h('p', null, h('span', { class: 'status', 'data-status': running ? 'RUNNING' : 'QUEUED' }, state.filter(Boolean).join(', '))),
    reasons.length > 0 && h('p', { class: 'danger' }, `No ${Object.keys(obstacles).join(', ')} jobs: ${reasons.join('; ')}.`),
    failing.length > 0 &&
      h('p', { class: 'danger' }, `Keeps failing ${failing.map(({ type }) => type).join(', ')}, and gets only trial jobs.`),
    reloadFailure && h('p', { class: 'danger' }, `A reload failed, so it runs older code: ${reloadFailure}`),
    h('p', { class: 'meters' }, meter('CPU', of.cpu), meter('Memory', of.memory)),
  ];
}

function meter(name, share) {
  const percent = Math.round(share * 100);
  return h('span', { class: 'meter', style: { '--share': share } }, h('span', null, name), ` ${percent}\u2009%`);
}

function latest(jobs, may) {
  if (!jobs.length) {
    return emptyJobs(may);
  }
  return [
    h('div', { class: 'heading' }, h('h2', null, 'Latest jobs'), h('a', { href: link('jobs') }, 'All jobs')),
    jobHeads(),
    h(
      'ul',
      { class: 'rows short' },
      jobs.map(job => h('li', { 'data-key': job.id }, jobRow(job))),
    ),
  ];
}
