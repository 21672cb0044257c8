// The geometry of a task stream: turns jobs into bars, stacks them in lanes, and places them in a range of time.
// Nothing here touches the document. Times are milliseconds since the epoch, and lengths are CSS pixels.

import { peerName } from './format.js';

const MIN_LANE = 38;
const MAX_LANE = 172;
const LANE_PADDING = 6;
const MAX_ROW = 20;

/** Maximum number of rows per lane. Additional concurrent attempts share rows, because thinner rows would be invisible. */
const MAX_ROWS = 40;

/** Target height of all lanes together. Lanes shrink to stay within it, down to MIN_LANE. */
const HEIGHT_GOAL = 400;

/** Minimum bar width, so that a one-millisecond attempt is still visible in a one-day range. */
const MIN_BAR = 2;

const SECOND = 1000;
const TICK_STEPS = [
  1,
  2,
  5,
  10,
  20,
  50,
  100,
  200,
  500,
  ...[1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200, 86400].map(seconds => seconds * SECOND),
];

const OUTCOMES = { SUCCEEDED: 'succeeded', CANCELLED: 'stopped', HANDED_BACK: 'stopped', NOT_BEGUN: 'stopped' };

/**
 * Returns one bar for each attempt of a job. A running bar's end is Infinity. "next" and "previous" link the bars of consecutive attempts.
 */
export function attemptBars(job, bids = []) {
  // A busy worker often declines an award, which is neither work nor a failure.
  const attempts = (job.attempts ?? []).filter(attempt => attempt.end !== 'DECLINED' || attempt.startedAt);
  const bars = attempts.map(attempt => ({
    key: `${job.id} ${attempt.award}`,
    job,
    attempt,
    machine: attempt.worker,
    machineName: attempt.workerName,
    load: bids.find(bid => bid.award === attempt.award && bid.worker === attempt.worker)?.load,
    start: Date.parse(attempt.awardedAt),
    end: Date.parse(attempt.endedAt ?? job.finishedAt) || Infinity,
    outcome:
      attempt.end === 'SUCCEEDED' && job.children
        ? 'split'
        : attempt.end
          ? (OUTCOMES[attempt.end] ?? 'failed')
          : job.finishedAt
            ? 'stopped'
            : 'running',
  }));
  bars.forEach((bar, place) => Object.assign(bar, { previous: bars[place - 1], next: bars[place + 1] }));
  return bars;
}

/**
 * Shortens bars, so that a machine never shows more concurrent jobs of a work type than it has slots. An attempt lasts longer than its
 * actual run, because it includes the time that the worker holds the job and the transfer of the result. The requester does not record when
 * the run starts, so such a bar is assumed to start when the previous one ends. Attempts that are still waiting for a slot, or never got
 * one, are omitted.
 */
export function inSlots(bars) {
  const begun = bars.filter(bar => bar.attempt.end !== 'NOT_BEGUN');
  // Exclude lost attempts, because their end time does not show how long they occupied a slot.
  const runs = begun.filter(bar => bar.load && (bar.outcome !== 'failed' || bar.attempt.end === 'WORK_FAILED'));
  runs.forEach(bar => (bar.start = Date.parse(bar.attempt.awardedAt)));
  for (const group of Map.groupBy(runs, bar => `${bar.machine} ${bar.job.type}`).values()) {
    // A busy worker reports an extra slot for each held job, so prefer the count from a load report that had a free slot.
    const slots =
      group.reduce((most, { load }) => (load.running < load.slots ? Math.max(most, load.slots) : most), 0) ||
      group.reduce((least, { load }) => Math.min(least, load.slots), Infinity);
    const freeAt = Array(Math.min(slots, group.length)).fill(-Infinity);
    for (const bar of group.sort((one, other) => one.end - other.end || one.start - other.start)) {
      const [free] = freeAt.splice(
        Math.max(
          0,
          freeAt.findLastIndex(time => time <= bar.start),
        ),
        1,
      );
      bar.start = Math.max(bar.start, free);
      freeAt.push(bar.end);
    }
  }
  return begun.filter(bar => bar.start < Infinity);
}

/** Returns bars for the periods in which a job waited at its requester: before, between and after its attempts. */
export function waitBars(job) {
  const attempts = attemptBars(job);
  const starts = [Date.parse(job.submittedAt), ...attempts.map(bar => bar.end)];
  const ends = [...attempts.map(bar => bar.start), Date.parse(job.finishedAt) || Infinity];
  return starts
    .map((start, place) => ({
      key: `${job.id} wait ${place}`,
      job,
      machine: job.requester,
      machineName: job.requesterName,
      start,
      end: ends[place],
      outcome: 'waiting',
    }))
    .filter((bar, place) => place === 0 || (bar.start < bar.end && attempts[place - 1].outcome !== 'succeeded'));
}

/**
 * Groups bars by machine, and gives each bar the first row of its lane that is free at its start. Machines without a
 * bar get an empty lane. The lanes are sorted by name, but that of the peer "first" is on top.
 */
export function stack(bars, machines, first) {
  const lanes = new Map(machines.map(({ peerId, name }) => [peerId, { id: peerId, name, bars: [], freeAt: [] }]));
  for (const bar of bars.toSorted((one, other) => one.start - other.start || one.end - other.end)) {
    if (!lanes.has(bar.machine)) {
      lanes.set(bar.machine, { id: bar.machine, bars: [], freeAt: [] });
    }
    const lane = lanes.get(bar.machine);
    const free = lane.freeAt.findIndex(time => time <= bar.start);
    bar.row = free >= 0 ? free : lane.freeAt.length < MAX_ROWS ? lane.freeAt.length : lane.bars.length % MAX_ROWS;
    lane.freeAt[bar.row] = Math.max(lane.freeAt[bar.row] ?? 0, bar.end);
    lane.name ??= bar.machineName;
    lane.bars.push(bar);
  }
  const name = lane => peerName(lane.name, lane.id);
  return [...lanes.values()].sort(
    (one, other) => (other.id === first) - (one.id === first) || name(one).localeCompare(name(other), 'en', { numeric: true }),
  );
}

/** Returns the time range from the earliest start to the latest end. */
export function extent(bars, now) {
  const from = bars.reduce((least, bar) => Math.min(least, bar.start), now);
  return { from, to: bars.reduce((most, bar) => Math.max(most, bar.end === Infinity ? now : bar.end), from + 1) };
}

const rowsOf = bars => bars.reduce((most, bar) => Math.max(most, bar.row + 1), 1);

/** Splits bars, which must be sorted by start time, into clusters of overlapping bars. */
function clusters(bars) {
  const all = [];
  let end = -Infinity;
  for (const bar of bars) {
    if (bar.start >= end) {
      all.push([]);
    }
    all.at(-1).push(bar);
    end = Math.max(end, bar.end);
  }
  return all;
}

/**
 * Computes each lane's top and height, and a box for each bar in the range. As in a calendar, only overlapping bars share the lane's
 * height, so one burst does not make all bars thin.
 */
export function place(lanes, { from, to }, width, now) {
  const x = time => Math.min(Math.max((time - from) / (to - from), 0), 1) * (width - MIN_BAR);
  const maxHeight = Math.min(Math.max(HEIGHT_GOAL / lanes.length, MIN_LANE), MAX_LANE);
  let top = 0;
  return lanes.map(lane => {
    const bars = lane.bars.filter(bar => bar.start <= to && bar.end >= from);
    const used = Math.min(rowsOf(bars) * MAX_ROW, maxHeight - 2 * LANE_PADDING);
    const height = Math.max(MIN_LANE, Math.round(used) + 2 * LANE_PADDING);
    const boxes = clusters(bars).flatMap(cluster => {
      const pitch = Math.min(MAX_ROW, used / rowsOf(cluster));
      return cluster.map(bar => ({
        bar,
        x: x(bar.start),
        y: top + (height - used) / 2 + bar.row * pitch,
        width: Math.max(bar.outcome === 'failed' ? 2 * MIN_BAR : MIN_BAR, x(bar.end === Infinity ? now : bar.end) - x(bar.start)),
        height: Math.max(1, pitch > 3 ? pitch - 1 : pitch),
      }));
    });
    top += height;
    return { id: lane.id, name: lane.name, top: top - height, height, boxes };
  });
}

/** Returns the box nearest to a point, if it is at most "reach" pixels away. */
export function nearest(boxes, x, y, reach = Infinity) {
  let best;
  let least = reach;
  for (const box of boxes) {
    const distance = Math.hypot(Math.max(box.x - x, 0, x - box.x - box.width), Math.max(box.y - y, 0, y - box.y - box.height));
    if (distance <= least) {
      [best, least] = [box, distance];
    }
  }
  return best;
}

/** Returns up to about "most" axis ticks at round offsets from "origin", and the step between them. */
export function ticks({ from, to }, most, origin) {
  const least = (to - from) / Math.max(1, most);
  const step = TICK_STEPS.find(one => one >= least) ?? Math.ceil(least / TICK_STEPS.at(-1)) * TICK_STEPS.at(-1);
  const first = origin + Math.ceil((from - origin) / step) * step;
  return { step, times: Array.from({ length: Math.max(0, Math.floor((to - first) / step) + 1) }, (_, place) => first + place * step) };
}
