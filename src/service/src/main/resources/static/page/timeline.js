// The history of a job as steps: offers, attempts with the machines that were considered, and the outcome.

import { h } from './dom.js';
import { clock, plural, span, words } from './format.js';
import { duration, machine, startedAttempts, STATUS_TEXT } from './parts.js';

const END_TEXT = {
  SUCCEEDED: 'delivered the result',
  DIAL_FAILED: 'could not be reached',
  DECLINED: 'declined',
  CONNECTION_LOST: 'was lost: the connection broke',
  HEARTBEATS_MISSED: 'was lost: its heartbeats stopped',
  WORK_FAILED: 'ran the job and failed',
  INVALID_RESULT: 'sent a result that cannot be used',
  TIMED_OUT: 'took too long',
  HANDED_BACK: 'handed the job back, because it is stopping',
  NOT_BEGUN: 'did not start',
  CANCELLED: 'was cancelled',
  EXPIRED: 'ran out of time',
};

const VERDICT_TEXT = {
  CHOSEN: 'chosen',
  FAILED: 'chosen, failed',
  OUTBID: 'outbid',
  NO_SLOT_RESERVED: 'had capacity, but reserved no slot',
  BUSY: 'all slots taken',
  EXCLUDED: 'not eligible',
};

const CHOICE_TEXT = {
  ONLY_AVAILABLE: 'Chosen as the only eligible machine that was known to have a free slot at that time.',
  SOONEST: 'Chosen because it was expected to be done first, allowing for any soft requirements.',
  LEAST_LOADED: 'Chosen among equally fast machines because it was one of the least busy.',
  LEAST_WORK: 'Chosen because it had done the least work.',
  SHORTEST_QUEUE: 'Chosen among busy machines, because it was expected to be done first.',
};

/** These events are shown as part of their attempt. */
const OF_ATTEMPTS = ['ATTEMPT_STARTED', 'PAYLOAD_SENT', 'PROGRESS_REPORTED', 'ATTEMPT_ENDED'];

/** Converts events to history steps, oldest first. Consecutive bids and refusals form one step, as do all events of one attempt. */
export function steps(job, received) {
  const all = received.filter(Boolean);
  const events = chronological(all.filter(event => !OF_ATTEMPTS.includes(event.kind)).map(event => withShownTime(job, event)));
  const shown = [];
  events.forEach((event, index) => {
    if (event.kind === 'SUBMITTED') {
      shown.push(step(job, event, ['Submitted to ', machine(job.requester, job.requesterName)]));
    } else if (event.kind === 'RELEASED') {
      shown.push(step(job, event, ['Became due at ', machine(event.requester, event.requesterName)]));
    } else if (event.kind === 'DEFERRED') {
      shown.push(step(job, event, `Backoff until ${clock(event.until)}`));
    } else if (event.kind === 'RESUMED') {
      shown.push(step(job, event, [machine(event.requester, event.requesterName), ' resumed the job']));
    } else if (event.kind === 'OFFER_ANNOUNCED' && event.recipients !== 0) {
      if (!isRepeatedOffer(event, events[index - 1])) {
        shown.push(offer(job, event));
      }
    } else if (isAnswer(event) && !isAnswer(events[index - 1])) {
      const end = events.findIndex((later, place) => place > index && !isAnswer(later));
      shown.push(answers(job, events.slice(index, end < 0 ? undefined : end)));
    } else if (event.kind === 'FAILED_OVER') {
      shown.push(failOver(job, event));
    } else if (event.kind === 'AWARDED') {
      shown.push(
        attempt(
          job,
          event,
          all.some(one => one.kind === 'PAYLOAD_SENT' && one.award === event.award),
        ),
      );
    } else if (event.kind === 'CONTACT_CHANGED') {
      shown.push(step(job, event, [machine(event.worker, event.workerName), ' ', contactText(event.contact, event.heardAt)]));
    } else if (event.kind === 'FANNED_OUT') {
      shown.push(step(job, event, 'Started waiting for its children'));
    } else if (event.kind === 'RESULT_ACKNOWLEDGED') {
      shown.push(step(job, event, ['Result acknowledged to ', machine(event.worker, event.workerName)]));
    } else if (event.kind === 'OUTCOME_BROADCAST') {
      shown.push(step(job, event, 'Outcome signed and broadcast to all machines'));
    } else if (event.kind === 'CONCLUDED') {
      shown.push(outcome(job, event));
    }
  });
  return shown;
}

const PROTOCOL = ['offer', 'bids', 'dial', 'send', 'fail over', 'broadcast'];

/** The legend for the step numbers in the history. Protocol steps that the job did not go through are grey. */
export function protocol(events) {
  return h(
    'ol',
    { class: 'protocol', 'aria-label': 'The steps of the protocol' },
    PROTOCOL.map((name, place) => {
      const isTaken = events.some(event => event?.step === place + 1);
      return h(
        'li',
        { class: !isTaken && 'untaken' },
        h('span', { class: 'step-number' }, place + 1),
        name,
        !isTaken && h('span', { class: 'unseen' }, ', not taken'),
      );
    }),
  );
}

/** Uses the end time for a finished attempt, because its step describes how the attempt ended. */
function withShownTime(job, event) {
  const end = event.kind === 'AWARDED' && job.attempts?.find(one => one.award === event.award)?.endedAt;
  return end ? { ...event, at: end } : event;
}

/** Offers, bids and refusals are delivered with the award that considered them. Sorts them by time, but never before the submission. */
function chronological(events) {
  const ordered = [];
  for (const event of events) {
    const isMovable = event.kind === 'OFFER_ANNOUNCED' || isAnswer(event);
    const place = isMovable ? ordered.findLastIndex(other => Date.parse(other.at) <= Date.parse(event.at)) + 1 : ordered.length;
    ordered.splice(Math.max(1, place), 0, event);
  }
  return ordered;
}

/** Renders one step. The submission shows the time of day, and other steps their offset from it. An offer or bid can precede the job. */
function step(job, event, title, { tone, body, numbers = event.step } = {}) {
  const after = Date.parse(event.at) - Date.parse(job.submittedAt);
  const time = event.kind === 'SUBMITTED' ? clock(event.at) : `${after < 0 ? '\u2212' : '+'}${span(Math.abs(after))}`;
  return h(
    'li',
    { 'data-tone': tone, 'data-key': event.sequence },
    numbers &&
      h('span', { class: 'step-number', title: `Step ${numbers} of the protocol` }, h('span', { class: 'unseen' }, 'Step '), numbers),
    h('div', { class: 'title' }, h('span', null, title), h('time', { datetime: event.at, title: event.at }, time)),
    body,
  );
}

function offer(job, event) {
  const to = event.recipients ? ` to ${plural(event.recipients, 'machine')}` : '';
  return event.earlier
    ? step(job, event, `An earlier offer${to} had reserved a slot`, {
        body: h('p', { class: 'quiet' }, 'The job could take that slot without a new offer.'),
      })
    : step(job, event, `Offered${to}`);
}

/** An offer that no machine has answered yet is published again. */
const isRepeatedOffer = (event, before) =>
  before?.kind === event.kind && before.recipients === event.recipients && before.earlier === event.earlier;

const isAnswer = event => event?.kind === 'BID_RECEIVED' || event?.kind === 'BID_REFUSED';

/** A machine may answer several times. It is shown once, with its last bid, or else with its last refusal. */
function answers(job, all) {
  const events = [...new Set(all.map(event => event.worker))].map(worker => {
    const own = all.filter(event => event.worker === worker);
    return own.findLast(event => event.kind === 'BID_RECEIVED') ?? own.at(-1);
  });
  const bids = events.filter(event => event.kind === 'BID_RECEIVED').length;
  const title = [bids && `${plural(bids, 'machine')} bid`, bids < events.length && `${plural(events.length - bids, 'machine')} refused`];
  const said = event => (event.slots ? `: ${plural(event.slots, 'slot')}` : `: ${event.detail || words(event.reason)}`);
  return step(job, all[0], title.filter(Boolean).join(', '), {
    body: h(
      'ul',
      { class: 'answered' },
      events.map(event =>
        h(
          'li',
          { class: !event.slots && 'refused' },
          machine(event.worker, event.workerName),
          said(event),
          event.earlier && ' (before this job was submitted)',
        ),
      ),
    ),
  });
}

function failOver(job, event) {
  const next = machine(event.worker, event.workerName);
  return step(
    job,
    event,
    event.previousWorker === event.worker
      ? [h('strong', null, 'Retry. '), next, ' gets the job again']
      : [h('strong', null, 'Fail-over. '), 'From ', machine(event.previousWorker, event.previousWorkerName), ' to ', next],
  );
}

/** The machines that were considered for an attempt, the chosen one first. */
function considered(bids) {
  return h(
    'div',
    { class: 'scroll' },
    h(
      'table',
      { class: 'answers' },
      h(
        'thead',
        null,
        h(
          'tr',
          null,
          h('th', null, 'Machine'),
          h('th', { class: 'number', title: 'Time from the award to the result' }, 'Expected'),
          h('th', { class: 'load' }, 'Load'),
          h('th', null, 'Verdict'),
        ),
      ),
      h(
        'tbody',
        null,
        bids.map(bid =>
          h(
            'tr',
            { class: bid.verdict === 'CHOSEN' ? 'chosen' : '' },
            h('td', null, machine(bid.worker, bid.workerName)),
            h('td', { class: 'number' }, bid.score ? span(bid.score * 1000) : 'unknown'),
            h('td', { class: 'load' }, bid.load.running ? `${plural(bid.load.running, 'job')} running` : 'idle'),
            h('td', null, VERDICT_TEXT[bid.verdict]),
          ),
        ),
      ),
    ),
  );
}

/** Returns an attempt's colour. A parent's attempt only creates the children, so its success is shown as neutral. */
export const attemptTone = ({ end }, job) => (!end ? 'now' : end !== 'SUCCEEDED' ? 'bad' : job.children ? null : 'good');

const contactText = (contact, since) =>
  ({
    SILENT: since && `has been silent since ${clock(since)}`,
    LOST: since && `was lost, and has been silent since ${clock(since)}`,
    RESULT_WAITING: 'holds the result until the requester has capacity for it',
  })[contact] ?? 'is working on it';

export const attemptTitle = ({ worker, workerName, startedAt, end, contact, silentSince }, job) => [
  machine(worker, workerName),
  ' ',
  end === 'DECLINED' && startedAt
    ? 'could not continue the job'
    : end === 'SUCCEEDED' && job.children
      ? 'split the job into children'
      : end
        ? (END_TEXT[end] ?? words(end))
        : startedAt
          ? contactText(contact, silentSince)
          : 'was chosen and is being dialled',
];

function attempt(job, event, isSent) {
  const bids = (job.bids ?? []).filter(bid => bid.award === event.award);
  const made = job.attempts?.find(one => one.award === event.award);
  const isOver = Boolean(made?.end);
  return step(job, event, attemptTitle(made ?? event, job), {
    tone: attemptTone(made ?? event, job),
    numbers: isSent ? '3, 4' : event.step,
    body: [
      h(
        'p',
        null,
        CHOICE_TEXT[event.choice],
        event.reusedSlot && ' An earlier job had freed the slot.',
        isSent && ' It was dialled, confirmed the slot and was sent the payload.',
        made && [' ', isOver ? 'It had the job for ' : 'It has had the job for ', duration(made.awardedAt, made.endedAt), '.'],
      ),
      // The errors of the attempts that have started are at the top of the page.
      isOver && !startedAttempts(job).includes(made) && h('p', { class: 'quiet' }, made.detail),
      bids.length > 1 && h('details', null, h('summary', null, `Compare the ${bids.length} machines`), considered(bids)),
    ],
  });
}

function outcome(job, event) {
  const isGood = event.status === 'SUCCEEDED';
  return step(job, event, [h('strong', null, STATUS_TEXT[event.status]), ' after ', duration(job.submittedAt, event.at)], {
    tone: isGood ? 'good' : 'bad',
    numbers: null,
    body: event.failure && h('p', { class: 'quiet' }, words(event.failure.code)),
  });
}
