// Tests the logic behind the page of a sweep. SweepRowsTest runs them with Node.js.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plotOf, scoreOf, sorted, sweepOf as tableOf } from './sweep-rows.mjs';

/** A sweep whose items have these values. Those with a last line are done. */
const sweepOf = (values, lines = []) => tableOf(values.map((one, at) => (
  { number: at + 1, values: typeof one === 'string' ? { x: one } : one, status: at in lines ? 'done' : 'open', lastLine: lines[at] })));

const order = (sweep, id, isDescending) =>
  sorted(sweep.rows, sweep.columns.find(column => column.id === id), isDescending).map(row => row.number);
const ticks = axis => axis.ticks.map(tick => tick.text);

test('score is the number with which a line ends', () => {
  assert.deepEqual(['0.93', 'epoch 3 loss=-1e-3', 'accuracy: 93 %', '0'].map(scoreOf), [0.93, -0.001, 93, 0]);
  for (const line of ['', 'wrote a.mp3', 'version 1.2.3', '3 files', 'NaN', '1e999', '0x10']) {
    assert.equal(scoreOf(line), null, line);
  }
});

test('failed item has a name and no score', () => {
  const [row] = tableOf([{ number: 1, values: { '': 'a.wav', rate: '1' }, status: 'failed', lastLine: 'exit 7' }]).rows;

  assert.deepEqual([row.name, row.score], ['a.wav, rate=1', null]);
});

test('sorting puts numbers first and empty cells last in both directions', () => {
  const sweep = sweepOf(['1e-3', '10', '9', '0.01'], ['loss 10', 'no score', 'loss 9']);

  assert.deepEqual(order(sweep, 'value0', false), [1, 4, 3, 2]);
  assert.deepEqual(order(sweep, 'lastLine', false), [3, 1, 2, 4]);
  assert.deepEqual(order(sweep, 'lastLine', true), [1, 3, 2, 4]);
});

test('hostile items and results give plain, short cells', () => {
  const sweep = sweepOf([JSON.parse('{"__proto__": "a\\u202eb", "y": {}}')], ['\x1b[31mred\n' + 'x'.repeat(1e6)]);

  assert.deepEqual(sweep.rows.map(row => sweep.columns.map(column => column.text(row))),
    [['1', 'a?b', '', 'done', '', '', 'red ' + 'x'.repeat(191)]]);
});

test('plot needs a score, and has an axis for the items that are still open', () => {
  assert.equal(plotOf(sweepOf(['1'], ['text']).rows, 0), null);

  const plot = plotOf(sweepOf(['0', '5', '10'], ['7', '7']).rows, 0);

  assert.deepEqual(plot.points.map(({ x, y }) => [x, y]), [[0, 0.5], [0.5, 0.5]]);
  assert.deepEqual(ticks(plot.x), ['0', '5', '10']);
});

test('axis is logarithmic for learning rates, linear for seeds, and in the given order for words', () => {
  const axis = values => plotOf(sweepOf(values, ['1']).rows, 0).x;

  assert.equal(axis(['0.1', '0.01', '0.001']).position('0.01'), 0.5);
  assert.deepEqual(ticks(axis(Array.from({ length: 101 }, (_, at) => String(at + 1)))), ['1', '26', '51', '76', '101']);
  assert.deepEqual(ticks(axis(['sgd', '1', 'adam'])), ['sgd', '1', 'adam']);
});

test('positions are finite for extreme scores', () => {
  for (const lines of [['-1.7e308', '1.7e308'], ['0', '5e-324'], ['0', '0'], ['1e-300', '1', '1e300']]) {
    const { points, y } = plotOf(sweepOf(['a', 'b', 'c'], lines).rows, 0);

    assert.ok([...points.map(point => point.y), ...y.ticks.map(tick => tick.at)].every(Number.isFinite), String(lines));
  }
});

test('plot of 10 000 rows has every point, and a series for each value of a small parameter', () => {
  const values = Array.from({ length: 10000 }, (_, at) => ({ seed: String(at >> 1), model: at % 2 ? 'b' : 'a' }));

  const plot = plotOf(sweepOf(values, values.map((_, at) => String(at))).rows, 0);

  assert.deepEqual([plot.points.length, plot.series, plot.lowest.number, plot.highest.number], [10000, ['a', 'b'], 1, 10000]);
});
