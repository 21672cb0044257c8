// The items of a sweep: their progress, plot and table, and the log of the item that the user has clicked.

import { get } from '../api.js';
import { progress } from '../batches.js';
import { SHOWN_MAX } from '../content.js';
import { h, render } from '../dom.js';
import { bytes } from '../format.js';
import { problem } from '../parts.js';
import { asInTerminal } from './result.js';
import { sweepPlot } from './sweep-plot.js';
import { statusOf, sweepOf } from './sweep-rows.js';
import { sweepTable } from './sweep-table.js';

/** The element, and what brings it up to date with the rows of the run. */
export function sweepItems(number, signal) {
  const [bar, plot, table] = [h('div'), sweepPlot(signal), sweepTable(showLog)];
  const dialog = h('dialog', { class: 'log', 'aria-label': 'Log of the item' });
  let sweep = null;

  async function showLog(item) {
    const row = sweep?.rows[item - 1];
    if (!row || row.status === 'open') {
      return;
    }
    const body = await get(`runs/${number}/items/${item}/log`, {}, signal).then(log => streams(log, row, number), problem);
    if (!signal.aborted) {
      render(dialog,
        h('div', { class: 'heading' }, h('h2', null, `${row.name}: ${statusOf(row)}`, row.machine && ` on ${row.machine}`),
          h('button', { type: 'button', class: 'button quiet', onclick: () => dialog.close() }, 'Close')),
        body);
      dialog.showModal();
      dialog.querySelectorAll('pre').forEach(box => (box.scrollTop = box.scrollHeight));
    }
  }

  return {
    element: h('div', null, bar, plot.element, table.element, dialog),
    showLog,
    update(rows) {
      sweep = sweepOf(rows);
      const size = (...statuses) => rows.filter(row => statuses.includes(row.status)).length;
      render(bar, progress({ items: rows.length, succeeded: size('done'), failed: size('failed', 'out of memory'), running: 0 }));
      plot.update(sweep);
      table.update(sweep);
    },
  };
}

function streams({ stdout, stderr }, row, number) {
  if (row.exitCode === null) {
    return h('p', null, 'No machine has delivered a result for this item. ', row.lastLine);
  }
  if (!stdout && !stderr) {
    return h('p', null, row.lastLine ? `Its log is gone. To bring it back: grapevine fetch ${number}` : 'The item has printed nothing.');
  }
  return [['Output', stdout], ['Standard error', stderr]].map(([title, log]) => log && [
    h('div', { class: 'heading' }, h('h2', null, title),
      h('span', { class: 'hint' }, log.size > SHOWN_MAX && `The end of ${bytes(log.size)} in `, log.path)),
    h('pre', { class: 'result', tabindex: 0, role: 'region', 'aria-label': title }, asInTerminal(log.text)),
  ]);
}
