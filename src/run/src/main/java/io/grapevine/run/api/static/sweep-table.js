// The table of a sweep. It has pages, so that it stays an ordinary table for keyboards and screen readers however many
// rows there are. Sorting and filtering cover all pages.

import { announce, h, render } from '../dom.js';
import { count } from '../format.js';
import { choice } from '../parts.js';
import { sorted, STATUSES } from './sweep-rows.js';

const PAGE_ROWS = 100;

/** The job statuses whose marks the rows borrow. */
const MARKS = { done: 'SUCCEEDED', failed: 'FAILED', 'out of memory': 'FAILED', 'not run': 'CANCELLED', 'not lent': 'CANCELLED', open: 'QUEUED' };

/** @param showLog is called with the number of the item that the user has clicked */
export function sweepTable(showLog) {
  const element = h('section');
  const view = { column: 'number', isDescending: false, status: '', page: 0 };
  let sweep = null;

  function change(changes, message) {
    Object.assign(view, { page: 0 }, changes);
    const range = draw();
    announce(message ?? range);
  }

  function header({ id, title }) {
    const isSorted = id === view.column;
    const isDescending = isSorted && !view.isDescending;
    const sort = () => change({ column: id, isDescending }, `Sorted by ${title}, ${direction(isDescending)}`);
    return h('th', { scope: 'col', 'data-column': id, 'aria-sort': isSorted && direction(view.isDescending) },
      h('button', { type: 'button', onclick: sort }, title));
  }

  /** Returns which rows are shown, in words. */
  function draw() {
    const { columns } = sweep;
    const rows = sorted(sweep.rows.filter(row => !view.status || row.status === view.status),
      columns.find(({ id }) => id === view.column), view.isDescending);
    const last = Math.max(0, Math.ceil(rows.length / PAGE_ROWS) - 1);
    view.page = Math.min(view.page, last);
    const shown = rows.slice(view.page * PAGE_ROWS, (view.page + 1) * PAGE_ROWS);
    const range = rows.length
      ? `${count(view.page * PAGE_ROWS + 1)} to ${count(view.page * PAGE_ROWS + shown.length)} of ${count(rows.length)}` : 'No items';
    // A disabled button would lose the focus.
    const turn = (text, page) => h('button', {
      type: 'button', class: 'button quiet', 'aria-disabled': String(page < 0 || page > last),
      onclick: () => change({ page: Math.max(0, page) }),
    }, text);
    render(element,
      h('div', { class: 'heading' }, h('h2', null, 'Items'),
        h('div', { class: 'actions' },
          choice('Status', view.status, STATUSES.map(status => [status, status]), status => change({ status })),
          h('span', { class: 'quiet' }, range),
          last > 0 && [turn('Previous', view.page - 1), turn('Next', view.page + 1)])),
      h('div', { class: 'result items sortable', tabindex: 0, role: 'group', 'aria-label': 'Items' },
        h('table', null,
          h('thead', null, h('tr', null, columns.map(header))),
          h('tbody', null, shown.map(row => h('tr', { onclick: () => showLog(row.number) }, columns.map(column => cell(column, row))))))));
    return range;
  }

  return { element, update(next) { sweep = next; draw(); } };
}

const direction = isDescending => (isDescending ? 'descending' : 'ascending');

/** The button is for the keyboard. Its click goes up to the row. */
function cell({ id, text }, row) {
  return h('td', { 'data-column': id }, id === 'status'
    ? h('div', { class: 'status', 'data-status': MARKS[row.status] },
      row.status !== 'open' ? h('button', { type: 'button', class: 'link', title: 'Show the log' }, text(row)) : text(row))
    : h('bdi', null, text(row)));
}
