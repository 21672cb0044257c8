// A timeline with one lane per machine, modelled on the task stream of Dask's dashboard. It shows which machine ran which job when, and the
// fail-overs. This module contains the element and its controls; task-layout.js and task-canvas.js draw it.

import { now } from './api.js';
import { announce, h, render } from './dom.js';
import { clock, count, hash, peerName, span, words } from './format.js';
import { every, paced } from './updates.js';
import { machine } from './parts.js';
import { link } from './router.js';
import { paint } from './task-canvas.js';
import { extent, nearest, place, stack } from './task-layout.js';

const FRAME_INTERVAL = matchMedia('(prefers-reduced-motion)').matches ? 1000 : 200;
const MIN_RANGE = 10;
const MAX_LEGEND = 20;
const MIN_DRAG = 8;
const REACH = { mouse: 5, touch: 16, pen: 8 };
const HINT = matchMedia('(pointer: coarse)').matches
  ? 'Tap a bar for details. Drag sideways to zoom.'
  : 'Point at a bar or use the arrow keys for details. Drag to zoom.';

const DARK = matchMedia('(prefers-color-scheme: dark)');
const OUTCOME_COLOURS = {
  succeeded: '--good',
  running: '--accent',
  failed: '--bad',
  split: '--quiet',
  stopped: '--quiet',
  waiting: '--quiet',
};

export class TaskStream {
  element;
  #canvas;
  #names = h('ul', { class: 'names', 'aria-label': 'Lanes' });
  #legend = h('ul', { class: 'legend', 'aria-label': 'Legend' });
  #zoomButtons = h('span', { class: 'zoom' });
  #details = h('p', { class: 'details' });
  #options;
  #redraw;
  #bars = [];
  #lanes = [];
  #placed = [];
  #selected = null;
  #zoomed = null;
  #brush = null;

  /**
   * @param options "range" returns the time range to show, given the bars and the current time. Without it, all bars are shown on an axis
   *   relative to their start. "isByType" colours by work type instead of by outcome. "isOneJob" hides information that the job page
   *   already shows. "targetOf" returns the name and path of the view that a job links to. "labelOf" optionally returns a shorter label for
   *   a job's bars.
   */
  constructor(signal, options = {}) {
    this.#options = {
      range: extent,
      targetOf: job => [job.labels?.name ?? job.type, 'jobs/' + job.id],
      ...options,
      isClock: Boolean(options.range),
    };
    this.#canvas = h('canvas', {
      tabindex: 0,
      role: 'application',
      'aria-label': 'Timeline. The arrow keys select an attempt, Enter opens it, plus and minus zoom, and Escape shows all.',
      onkeydown: event => this.#onKey(event),
      onpointerdown: event => this.#onPress(event),
      onpointermove: event => this.#onMove(event),
      onpointerup: event => this.#onRelease(event),
      onpointercancel: () => (this.#brush = null),
    });
    this.element = h(
      'figure',
      { class: 'task-stream' },
      h('div', { class: 'key' }, this.#legend, this.#zoomButtons),
      h('div', { class: 'plot' }, this.#names, h('div', null, this.#canvas)),
      this.#details,
    );
    this.#redraw = paced(() => this.#draw(), 30, signal);
    const sizes = new ResizeObserver(this.#redraw);
    sizes.observe(this.#canvas.parentElement);
    signal.addEventListener('abort', () => sizes.disconnect());
    DARK.addEventListener('change', this.#redraw, { signal });
    every(FRAME_INTERVAL, signal, () => this.#isMoving() && this.#draw());
  }

  /** Shows these bars. The machines get a lane even without a bar, and the peer "first" gets the top one. */
  show(bars, machines = [], first = undefined) {
    this.#bars = bars;
    this.#lanes = stack(bars, machines, first);
    this.#selected = bars.find(bar => bar.key === this.#selected?.key) ?? null;
    this.#draw();
  }

  /** Resets the zoom. */
  showAll() {
    this.#zoomTo(null);
  }

  #whole() {
    return this.#options.range(this.#bars, now());
  }

  #range() {
    return this.#zoomed ?? this.#whole();
  }

  #isMoving() {
    return this.#range().to >= now() - FRAME_INTERVAL;
  }

  #boxes() {
    return this.#placed.flatMap(lane => lane.boxes);
  }

  #draw() {
    const width = this.#canvas.parentElement.clientWidth;
    if (!width) {
      return; // Not visible yet. The ResizeObserver will trigger a redraw.
    }
    const range = this.#range();
    const { isClock, isByType } = this.#options;
    this.#placed = place(this.#lanes, range, width, now());
    const bars = this.#boxes().map(box => box.bar);
    render(
      this.#names,
      this.#placed.map(lane => laneName(lane, this.#options.isOneJob)),
    );
    render(this.#legend, this.#legendOf(bars));
    render(
      this.#zoomButtons,
      this.#zoomed && h('button', { type: 'button', class: 'link', 'data-key': 'all', onclick: () => this.#resetFromButton() }, 'Show all'),
      h('button', { type: 'button', 'data-key': 'out', 'aria-label': 'Zoom out', onclick: () => this.#zoomBy(2) }, '−'),
      h('button', { type: 'button', 'data-key': 'in', 'aria-label': 'Zoom in', onclick: () => this.#zoomBy(0.5) }, '+'),
    );
    render(
      this.#details,
      this.#selected
        ? this.#describe(this.#selected)
        : h('span', { class: 'quiet' }, bars.length ? HINT : 'No jobs from this peer ran in this period.'),
    );
    paint(this.#canvas, {
      lanes: this.#placed,
      range,
      width,
      origin: isClock ? undefined : this.#whole().from,
      selected: this.#selected,
      traced: this.#traced(),
      brush: this.#brush,
      colourOf: bar => this.#colourOf(bar),
      labelOf: bar =>
        this.#options.labelOf?.(bar.job) || (isByType && bar.outcome !== 'failed' ? this.#options.targetOf(bar.job)[0] : endOf(bar)),
    });
  }

  #colourOf({ job: { type }, outcome }) {
    return this.#options.isByType && (outcome === 'succeeded' || outcome === 'running') ? typeColour(type) : OUTCOME_COLOURS[outcome];
  }

  /** Returns the job whose fail-over arrows are drawn. Arrows for all jobs would hide the bars. */
  #traced() {
    return (this.#options.isOneJob ? this.#bars[0] : this.#selected)?.job;
  }

  /** Builds the legend from the visible bars only. */
  #legendOf(bars) {
    const entry = (text, shape, colour) =>
      h('li', { 'data-shape': shape, style: { '--tone': colour.startsWith('--') ? `var(${colour})` : colour } }, text);
    const { isByType } = this.#options;
    const outcomes = new Set(bars.map(bar => bar.outcome));
    const working = isByType ? bars.filter(bar => bar.outcome === 'succeeded' || bar.outcome === 'running') : [];
    return [
      [...new Set(working.map(bar => bar.job.type))]
        .sort()
        .slice(0, MAX_LEGEND)
        .map(type => entry(type, 'succeeded', typeColour(type))),
      Object.entries(OUTCOME_COLOURS)
        .filter(([outcome]) => outcomes.has(outcome) && !(isByType && outcome === 'succeeded'))
        .map(([outcome, colour]) => entry(outcome, outcome, isByType && outcome === 'running' ? '--quiet' : colour)),
      bars.some(bar => bar.next) && entry('fail-over', 'arrow', '--text'),
    ];
  }

  #describe(bar) {
    const [name, path] = this.#options.targetOf(bar.job);
    const where = other => peerName(other.machineName, other.machine);
    return [
      !this.#options.isOneJob && [h('a', { href: link(path) }, name), ' on '],
      `${where(bar)}: ${endOf(bar)} ${bar.end === Infinity || !bar.attempt ? 'for' : 'after'} `,
      `${span((bar.end === Infinity ? now() : bar.end) - bar.start)}, from ${clock(bar.start)}.`,
      bar.previous && ` It took over from ${where(bar.previous)}.`,
      bar.next && ` Failed over to ${where(bar.next)}.`,
    ];
  }

  #select(box) {
    if (box && box.bar !== this.#selected) {
      this.#selected = box.bar;
      this.#draw();
    }
  }

  #open() {
    if (this.#selected && !this.#options.isOneJob) {
      location.hash = link(this.#options.targetOf(this.#selected.job)[1]);
    }
  }

  #zoomTo(range) {
    const whole = this.#whole();
    const length = range && Math.max(MIN_RANGE, range.to - range.from);
    const from = range && Math.max(whole.from, Math.min(range.from, whole.to - length));
    this.#zoomed = range && length < whole.to - whole.from ? { from, to: from + length } : null;
    this.#draw();
  }

  /** Zooms around the selected bar, or else around the middle. */
  #zoomBy(factor) {
    const { from, to } = this.#range();
    const bar = this.#selected;
    const middle = bar ? (Math.max(bar.start, from) + Math.min(bar.end, to)) / 2 : (from + to) / 2;
    this.#zoomTo({ from: middle - (factor * (to - from)) / 2, to: middle + (factor * (to - from)) / 2 });
  }

  /** Resets the zoom, and moves the focus to the canvas because the clicked button disappears. */
  #resetFromButton() {
    this.#canvas.focus({ preventScroll: true });
    this.showAll();
  }

  #onKey(event) {
    const act = {
      ArrowLeft: () => this.#moveInLane((boxes, at) => boxes[at - 1]),
      ArrowRight: () => this.#moveInLane((boxes, at) => boxes[at + 1]),
      Home: () => this.#moveInLane(boxes => boxes[0]),
      End: () => this.#moveInLane(boxes => boxes.at(-1)),
      ArrowUp: () => this.#moveToLane(-1),
      ArrowDown: () => this.#moveToLane(1),
      Enter: () => this.#open(),
      Escape: () => this.showAll(),
      '+': () => this.#zoomBy(0.5),
      '-': () => this.#zoomBy(2),
    }[event.key];
    if (act && !event.altKey && !event.ctrlKey && !event.metaKey) {
      event.preventDefault();
      act();
      announce(this.#details.textContent);
    }
  }

  /** Returns the lanes with visible bars, and the selected bar's lane and index. "lane" is -1 if no visible bar is selected. */
  #position() {
    const lanes = this.#placed.map(lane => lane.boxes).filter(boxes => boxes.length);
    const isSelected = box => box.bar === this.#selected;
    const lane = lanes.findIndex(boxes => boxes.some(isSelected));
    return { lanes, lane, at: lanes[lane]?.findIndex(isSelected) };
  }

  #moveInLane(choose) {
    const { lanes, lane, at } = this.#position();
    this.#select(lane < 0 ? lanes[0]?.[0] : choose(lanes[lane], at));
  }

  #moveToLane(step) {
    const { lanes, lane, at } = this.#position();
    const box = lanes[lane]?.[at];
    this.#select(box ? nearest(lanes[lane + step] ?? [], box.x + box.width, box.y) : lanes[0]?.[0]);
  }

  #boxAt({ offsetX, offsetY, pointerType }) {
    return nearest(this.#boxes(), offsetX, offsetY, REACH[pointerType] ?? REACH.mouse);
  }

  #onPress(event) {
    if (event.button === 0) {
      this.#brush = [event.offsetX, event.offsetX];
      this.#canvas.setPointerCapture(event.pointerId);
    }
  }

  #onMove(event) {
    if (this.#brush) {
      this.#brush[1] = event.offsetX;
      this.#draw();
      return;
    }
    const box = this.#boxAt(event);
    this.#canvas.classList.toggle('on-bar', Boolean(box) && !this.#options.isOneJob);
    this.#select(box);
  }

  /**
   * A drag zooms, and a click opens the job. Touch screens have no hover, so a tap only selects the bar, whose details contain the link.
   */
  #onRelease(event) {
    if (!this.#brush) {
      return;
    }
    const [left, right] = this.#brush.sort((one, other) => one - other);
    this.#brush = null;
    if (right - left >= MIN_DRAG) {
      const { from, to } = this.#range();
      const time = x => from + ((to - from) * x) / this.#canvas.clientWidth;
      this.#zoomTo({ from: time(left), to: time(right) });
      return;
    }
    this.#selected = this.#boxAt(event)?.bar ?? null;
    this.#draw();
    if (event.pointerType !== 'touch') {
      this.#open();
    }
  }
}

/** Derives a stable colour from the type name. Hues range from green to violet, to avoid the red that marks failures. */
const typeColour = type => `oklch(${(DARK.matches ? 64 : 38) + (hash(type) % 3) * 10}% 0.13 ${145 + (hash(type) % 150)})`;

const endOf = bar => (bar.attempt?.end && bar.attempt.end !== 'SUCCEEDED' ? words(bar.attempt.end) : bar.outcome);

function laneName({ id, name, height, boxes }, isOneJob) {
  const number = outcome => boxes.filter(box => box.bar.outcome === outcome).length;
  const counts = [
    ['failed', number('failed')],
    ['done', number('succeeded') + number('split')],
  ].filter(([, amount]) => amount);
  return h(
    'li',
    { 'data-key': id, style: { height: `${height}px` } },
    machine(id, name),
    !isOneJob && h('span', { class: 'quiet' }, counts.map(([text, amount]) => `${count(amount)} ${text}`).join(', ')),
  );
}
