// The items of a batch: reads their lines, and retries those that failed.

import { call, send } from './api.js';
import { aboutKind } from './features.js';
import { exactly } from './format.js';
import { optionsOf, optionsQuery } from './request.js';

/** The lines of the items that failed, or of the others. Stops reading when it has enough: a batch may have gigabytes. */
export async function readItems(id, { failed, most = Infinity, signal }) {
  const response = await send('GET', `batches/${encodeURIComponent(id)}/results`, { parameters: { failed }, headers: { Accept: '*/*' }, signal });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let items = [];
  let rest = '';
  while (items.length < most) {
    const { value, done } = await reader.read();
    if (done) {
      break;
    }
    const lines = (rest + value).split('\n');
    rest = lines.pop();
    items = items.concat(lines.filter(Boolean).map(line => JSON.parse(line, exactly)).filter(item => Boolean(item.failure) === failed));
  }
  await reader.cancel();
  return items.slice(0, most);
}

/** Retries the failed items, and gives the new batch. */
export async function retry(batch) {
  const path = 'jobs/' + encodeURIComponent(batch.id);
  const ofKind = aboutKind(batch).retry;
  if (!ofKind) {
    return call('POST', path + '/retry');
  }
  const payload = await send('GET', path + '/payload', { headers: { Accept: '*/*' } });
  const inputs = (await payload.text()).split('\n').filter(Boolean);
  const failed = (await readItems(batch.id, { failed: true })).sort((one, other) => one.item - other.item);
  return ofKind(batch, { inputs, mediaType: payload.headers.get('Content-Type'), failed, options: optionsQuery(await optionsOf(batch)) });
}
