// The request that submits a job, for the peer and for a terminal.

import { address, get, getContract, now } from './api.js';
import { h } from './dom.js';
import { action, copyable } from './parts.js';

const isSet = value => !['null', '""', '[]', '{}'].includes(JSON.stringify(value ?? null));

/** The options that make a new job equal to this one. The contract says which members of a job are options. */
export async function optionsOf(job) {
  // A job shows its delay as runAt too, and a submission may have only one of them.
  const { type, payload, payloadFrom, delay, ...options } = (await getContract()).components.schemas.JobSubmission.properties;
  // Only a schedule may set this label.
  const { schedule, ...labels } = job.labels ?? {};
  const values = {
    ...job,
    labels,
    runAt: Date.parse(job.runAt) > now() ? job.runAt : null,
  };
  return Object.fromEntries(
    Object.keys(options)
      .map(name => [name, values[name]])
      .filter(([, value]) => isSet(value)),
  );
}

/** The payload is JSON text and stays as it is. Empty options are left out. */
export function requestBody(type, payload, options) {
  const members = Object.entries(options)
    .filter(([, value]) => isSet(value))
    .map(([name, value]) => `,${JSON.stringify(name)}:${JSON.stringify(value)}`);
  return `{"type":${JSON.stringify(type)}${payload ? `,"payload":${payload}` : ''}${members.join('')}}`;
}

/** The options as a query, for the calls whose body is taken by a batch or a file. A list becomes a repeated parameter. */
export function optionsQuery({ labels, workers, readers, ...others }) {
  const parameters = { ...others, label: Object.entries(labels || {}).map(label => label.join('=')), worker: workers, reader: readers };
  return new URLSearchParams(
    Object.entries(parameters).flatMap(([name, values]) =>
      [values]
        .flat()
        .filter(isSet)
        .map(value => [name, typeof value === 'object' ? JSON.stringify(value) : value]),
    ),
  );
}

/** A button that shows and copies the command for a POSIX shell. The command has a variable in place of the key. */
export function curlButton(body) {
  const shown = h('div');
  const copy = async () => {
    const { name } = await get('session');
    shown.replaceChildren(
      copyable(
        [
          `curl ${quoted(new URL(address('jobs'), document.baseURI).href)}`,
          name !== 'everyone' && '-H "Authorization: Bearer $KEY"',
          "-H 'Content-Type: application/json' -H 'Prefer: wait=20'",
          `-d ${quoted(await body())}`,
        ]
          .filter(Boolean)
          .join(' \\\n  '),
      ),
    );
    shown.querySelector('button').click();
  };
  return h('div', { class: 'curl' }, action('Copy as curl', copy, { class: 'link' }), shown);
}

const quoted = text => `'${text.replaceAll("'", "'\\''")}'`;
