// Paints the timeline. It uses a canvas, because ten thousand bars that move several times a second would be too slow as DOM elements.
// Colours come from CSS custom properties, so they follow the light and dark themes.

import { ticks } from './task-layout.js';

export const AXIS_HEIGHT = 22;

const TICK_DISTANCE = 105;
const MIN_LABEL_HEIGHT = 14;
const LABEL_PADDING = 6;
const ARROW = 4;

/**
 * @param scene what to paint. "lanes" is the result of place() for the given "range" and "width". "origin" is the time from which the axis
 *   counts; without it, the axis shows the time of day. "selected" is the highlighted bar. "brush" holds the two x coordinates of a drag.
 *   "colourOf" returns a bar's colour or custom property name, and "labelOf" its label. "traced" is the job whose fail-overs are drawn as
 *   arrows.
 */
export function paint(canvas, scene) {
  const bottom = scene.lanes.reduce((sum, lane) => sum + lane.height, 0);
  const pen = prepare(canvas, scene.width, bottom + AXIS_HEIGHT);
  const style = getComputedStyle(canvas);
  const known = new Map();
  const colour = name => known.get(name) ?? known.set(name, style.getPropertyValue(name) || name).get(name);
  const boxes = scene.lanes.flatMap(lane => lane.boxes);
  pen.font = `12px ${style.fontFamily}`;
  pen.textBaseline = 'middle';
  paintGrid(pen, scene, bottom, colour);
  // Paint failures last, so that they are not hidden by surrounding successes.
  const isFailed = box => box.bar.outcome === 'failed';
  [...boxes.filter(box => !isFailed(box)), ...boxes.filter(isFailed)].forEach(box => paintBar(pen, box, scene, colour));
  paintFailOvers(
    pen,
    boxes.filter(box => box.bar.job === scene.traced),
    colour,
  );
  pen.strokeStyle = colour('--text');
  for (const box of boxes.filter(one => one.bar.job === scene.selected?.job)) {
    pen.lineWidth = box.bar === scene.selected ? 2 : 1;
    pen.strokeRect(box.x - 1, box.y - 1, box.width + 2, box.height + 2);
  }
  if (scene.brush) {
    pen.globalAlpha = 0.2;
    pen.fillStyle = colour('--accent');
    pen.fillRect(scene.brush[0], 0, scene.brush[1] - scene.brush[0], bottom);
  }
}

function prepare(canvas, width, height) {
  canvas.width = Math.round(width * devicePixelRatio);
  canvas.height = Math.round(height * devicePixelRatio);
  canvas.style.height = `${height}px`;
  const pen = canvas.getContext('2d');
  pen.scale(devicePixelRatio, devicePixelRatio);
  return pen;
}

function paintGrid(pen, { lanes, range, width, origin }, bottom, colour) {
  const localMidnight = new Date(range.from).setHours(0, 0, 0, 0);
  const { step, times } = ticks(range, width / (origin ? 0.6 * TICK_DISTANCE : TICK_DISTANCE), origin ?? localMidnight);
  pen.fillStyle = colour('--line');
  lanes.forEach(lane => pen.fillRect(0, lane.top + lane.height - 1, width, 1));
  for (const time of times) {
    const x = Math.round(((time - range.from) / (range.to - range.from)) * (width - 2));
    const text = origin ? offset(time - origin, step) : timeOfDay(time, step);
    const textWidth = pen.measureText(text).width;
    pen.fillStyle = colour('--line');
    pen.fillRect(x, 0, 1, bottom + 4);
    pen.fillStyle = colour('--quiet');
    pen.fillText(text, Math.min(Math.max(x - textWidth / 2, 0), width - textWidth), bottom + 14);
  }
}

function offset(time, step) {
  const [size, unit] = [
    [3600000, 'h'],
    [60000, 'min'],
    [100, 's'],
  ].find(([least]) => step >= least) ?? [1, 'ms'];
  return time === 0 ? '0' : `${time / (unit === 's' ? 1000 : size)} ${unit}`;
}

function timeOfDay(time, step) {
  const date = new Date(time);
  return step >= 86400000
    ? date.toLocaleDateString([], { month: 'short', day: 'numeric' })
    : date.toLocaleTimeString([], {
        hourCycle: 'h23',
        hour: '2-digit',
        minute: '2-digit',
        second: step < 60000 ? '2-digit' : undefined,
        fractionalSecondDigits: step < 100 ? 3 : step < 1000 ? 1 : undefined,
      });
}

/**
 * Paints one bar. Shape shows the state as well as colour: a running bar is hollow, a waiting bar is thin, and a failed bar has a cross.
 */
function paintBar(pen, { bar, x, y, width, height }, { colourOf, labelOf }, colour) {
  const inner = width > 4 ? width - 1 : width;
  if (bar.outcome === 'failed' && width < height) {
    // A margin sets a short failure off from the bars around it.
    pen.fillStyle = colour('--surface');
    pen.fillRect(x - 2, y, inner + 4, height);
  }
  pen.fillStyle = pen.strokeStyle = colour(colourOf(bar));
  if (bar.outcome === 'waiting') {
    pen.fillRect(x, y + height / 2 - 3, Math.max(inner, 3), 6);
    return;
  }
  const isHollow = bar.outcome === 'running' && height > 4;
  if (isHollow) {
    pen.lineWidth = 1;
    pen.strokeRect(x + 0.5, y + 0.5, inner - 1, height - 1);
  }
  pen.globalAlpha = bar.outcome !== 'running' ? 1 : isHollow ? 0.25 : 0.5;
  pen.fillRect(x, y, inner, height);
  pen.globalAlpha = 1;
  const ink = colour(isHollow ? '--text' : '--surface');
  const cross = bar.outcome === 'failed' && height >= 7 && width >= height ? height : 0;
  if (cross) {
    paintCross(pen, x + inner - cross / 2, y + height / 2, Math.min(3.5, cross / 4), ink);
  }
  const label = height >= MIN_LABEL_HEIGHT && width > 4 * LABEL_PADDING && labelOf(bar);
  if (label) {
    pen.fillStyle = ink;
    pen.fillText(fitted(pen, label, inner - cross - 2 * LABEL_PADDING), x + LABEL_PADDING, y + height / 2 + 1);
  }
}

/** Truncates text at a word boundary to fit the given width. */
function fitted(pen, text, width) {
  const all = text.split(' ');
  const beginnings = all.map((_, dropped) => (dropped ? all.slice(0, -dropped).join(' ') + ' …' : text));
  return beginnings.find(one => pen.measureText(one).width <= width) ?? '';
}

function paintCross(pen, x, y, arm, ink) {
  pen.strokeStyle = ink;
  pen.lineWidth = 1.5;
  pen.beginPath();
  for (const slope of [arm, -arm]) {
    pen.moveTo(x - arm, y - slope);
    pen.lineTo(x + arm, y + slope);
  }
  pen.stroke();
}

/** Draws an arrow from the end of each attempt to the start of the next attempt. */
function paintFailOvers(pen, boxes, colour) {
  const targets = new Map(boxes.filter(box => box.bar.previous).map(box => [box.bar, box]));
  pen.strokeStyle = pen.fillStyle = colour('--text');
  pen.lineWidth = 1.25;
  for (const source of boxes.filter(box => targets.has(box.bar.next))) {
    const target = targets.get(source.bar.next);
    const [fromX, fromY] = [source.x + source.width - 1, source.y + source.height / 2];
    const [toX, toY] = [target.x, target.y + target.height / 2];
    const bend = Math.min(28, Math.abs(toY - fromY) / 2);
    pen.beginPath();
    pen.moveTo(fromX, fromY);
    pen.bezierCurveTo(fromX + bend, fromY, toX - ARROW - bend, toY, toX - ARROW, toY);
    pen.stroke();
    pen.beginPath();
    pen.moveTo(toX + 1, toY);
    pen.lineTo(toX - 1.5 * ARROW, toY - ARROW);
    pen.lineTo(toX - 1.5 * ARROW, toY + ARROW);
    pen.fill();
  }
}
