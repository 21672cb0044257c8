// Groups dead jobs by type and error, and retries or deletes jobs in bulk.

import { call } from './api.js';
import { h } from './dom.js';
import { count, plural } from './format.js';
import { action } from './parts.js';
import { link } from './router.js';

const MAX_GROUPS = 10;

/**
 * Renders the largest groups of dead jobs that have not been retried.
 *
 * @param isPartial whether there are older jobs that are not loaded yet, and may also belong to the groups
 * @param change called with "retry" or "delete" and the group's filter; false to hide the buttons
 */
export function deadGroups(jobs, filters, isPartial, change) {
  const groups = [
    ...Map.groupBy(
      jobs.filter(job => job.error && !job.retriedBy),
      job => `${job.type}: ${job.error}`,
    ),
  ].sort(([, one], [, other]) => other.length - one.length);
  const row = ([key, group]) => {
    const [{ type, error }] = group;
    const amount = isPartial ? 'all' : plural(group.length, 'job');
    const remove = () =>
      confirm(`Delete the dead ${type} jobs with this error, and their payloads and logs?\n\n${error}`) &&
      change('delete', { type, error, retried: false });
    return h(
      'li',
      { class: 'reason', 'data-key': key },
      h(
        'a',
        { href: link('jobs', { ...filters, type, error }) },
        h('strong', null, `${count(group.length)}${isPartial ? '+' : ''} ×`),
        ' ',
        key,
      ),
      change &&
        h(
          'span',
          { class: 'actions' },
          action(`Retry ${amount}`, () => change('retry', { type, error }), { class: 'button quiet' }),
          action(`Delete ${amount}`, remove, { class: 'button quiet danger' }),
        ),
    );
  };
  return (
    groups.length > 0 &&
    h(
      'ul',
      { class: 'groups', 'aria-label': 'Dead jobs by their error' },
      groups.slice(0, MAX_GROUPS).map(row),
      groups.length > MAX_GROUPS &&
        h('li', { class: 'hint' }, `Search to narrow down ${plural(groups.length - MAX_GROUPS, 'other error')}.`),
    )
  );
}

/** Retries, cancels or deletes all jobs that match a filter, page by page, and resolves to a summary message. */
export async function changeAll(verb, filter) {
  const skipped = [];
  let changed = 0;
  let cursor = null;
  do {
    const page = await call('POST', 'jobs/' + verb, { parameters: { ...filter, cursor } });
    changed += page.items.length;
    skipped.push(...page.skipped);
    cursor = page.nextCursor;
  } while (cursor);
  return (
    `${{ retry: 'Retried', cancel: 'Cancelled', delete: 'Deleted' }[verb]} ${plural(changed, 'job')}.` +
    (skipped.length ? ` Skipped ${count(skipped.length)}: ${skipped[0].detail}` : '')
  );
}
