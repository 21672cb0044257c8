// The plot of a sweep's scores over one parameter. The points are on a canvas, since there may be 100 000. The axes and
// the extremes are text, and the table below has every number.

import { h, render } from '../dom.js';
import { plural } from '../format.js';
import { plotOf, titleOf } from './sweep-rows.js';

/** Room around the canvas for the points on its edges, in CSS pixels; style.css has the same. */
const MARGIN = 8;

export function sweepPlot(signal) {
  const element = h('section', { hidden: true });
  let [sweep, plot, chosen] = [null, null, null];

  function draw() {
    const { names, rows } = sweep;
    const sizes = names.map((_, at) => new Set(rows.map(row => row.values[at])).size);
    const place = chosen ?? sizes.indexOf(Math.max(...sizes));
    plot = names.length ? plotOf(rows, place) : null;
    element.hidden = !plot;
    if (!plot) {
      return;
    }
    const title = titleOf(names[place]);
    const extreme = (word, row) => h('span', null, `${word} `, h('strong', null, String(row.score)), ' at ',
      names.map((name, at) => `${titleOf(name)}=${row.values[at]}`).join(', '), '. ');
    const ticks = (axis, side) => h('div', { class: 'ticks ' + side, 'aria-hidden': 'true' },
      axis.ticks.map(({ text, at }) => h('span', { style: { '--at': at } }, text)));
    const logarithmic = [plot.x.isLogarithmic && title, plot.y.isLogarithmic && 'the last line'].filter(Boolean);
    render(element,
      h('div', { class: 'heading' }, h('h2', null, `Last line over ${title}`),
        names.length > 1 && h('label', { class: 'filter' }, h('span', null, 'Parameter'),
          h('select', { onchange: event => { chosen = Number(event.target.value); draw(); } },
            names.map((name, at) => h('option', { value: at, selected: at === place }, titleOf(name)))))),
      h('figure', { class: 'scatter' },
        h('ul', { class: 'legend' }, plot.series.map((value, at) =>
          h('li', { style: { '--tone': `var(--type-${at + 1})` } }, `${titleOf(names[plot.seriesPlace])}=${value}`))),
        ticks(plot.y, 'beside'),
        h('div', { class: 'points' },
          h('canvas', { role: 'img', 'aria-label': `${plural(plot.points.length, 'point')}. The table has their numbers.` })),
        ticks(plot.x, 'below'),
        h('figcaption', null, extreme('Lowest:', plot.lowest), extreme('Highest:', plot.highest),
          logarithmic.length > 0 && `Logarithmic: ${logarithmic.join(' and ')}.`)));
    paint();
  }

  function paint() {
    const canvas = element.querySelector('canvas');
    if (!plot || !canvas) {
      return;
    }
    const { clientWidth: width, clientHeight: height } = canvas;
    [canvas.width, canvas.height] = [width * devicePixelRatio, height * devicePixelRatio];
    const style = getComputedStyle(canvas);
    const colours = [1, 2, 3, 4, 5, 6].map(number => style.getPropertyValue(`--type-${number}`));
    const context = canvas.getContext('2d');
    const [left, top] = [x => MARGIN + x * (width - 2 * MARGIN), y => height - MARGIN - y * (height - 2 * MARGIN)];
    context.scale(devicePixelRatio, devicePixelRatio);
    context.fillStyle = style.getPropertyValue('--line');
    plot.y.ticks.forEach(({ at }) => context.fillRect(0, Math.round(top(at)), width, 1));
    const isDense = plot.points.length > 500;
    context.globalAlpha = isDense ? 0.5 : 0.85;
    for (const point of plot.points) {
      context.fillStyle = colours[point.series];
      context.beginPath();
      context.arc(left(point.x), top(point.y), isDense ? 2 : 4, 0, 2 * Math.PI);
      context.fill();
    }
  }

  addEventListener('resize', paint, { signal });
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', paint, { signal });
  return { element, update(next) { sweep = next; draw(); } };
}
