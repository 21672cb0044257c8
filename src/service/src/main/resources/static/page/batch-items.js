// The items of a batch, read from the lines of its results.

import { send } from './api.js';
import { exactly } from './format.js';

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
