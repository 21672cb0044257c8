// Builds job submission requests, both for the API and as curl commands.

import { address, get, getContract, now } from './api.js';
import { h } from './dom.js';
import { action, copyable } from './parts.js';

const isSet = value => !['null', '""', '[]', '{}'].includes(JSON.stringify(value ?? null));

/** Returns the submission options that reproduce a job. The OpenAPI document defines which of the job's members are options. */
export async function optionsOf(job) {
  // Exclude "delay": a job also reports it as "runAt", and a submission may contain only one of the two.
  const { type, payload, payloadFrom, delay, ...options } = (await getContract()).components.schemas.JobSubmission.properties;
  // Only a schedule may set this label.
  const { schedule, ...labels } = job.labels ?? {};
  const values = { ...job, labels, runAt: Date.parse(job.runAt) > now() ? job.runAt : null };
  return Object.fromEntries(
    Object.keys(options)
      .filter(name => !job.defaulted.includes(name))
      .map(name => [name, values[name]])
      .filter(([, value]) => isSet(value)),
  );
}

/** Builds the request body. The payload is JSON text and is embedded verbatim. Empty options are omitted. */
export function requestBody(type, payload, options) {
  const members = Object.entries(options)
    .filter(([, value]) => isSet(value))
    .map(([name, value]) => `,${JSON.stringify(name)}:${JSON.stringify(value)}`);
  return `{"type":${JSON.stringify(type)}${payload ? `,"payload":${payload}` : ''}${members.join('')}}`;
}

/** Encodes the options as query parameters, for requests whose body is a batch or a file. A list becomes a repeated parameter. */
export function optionsQuery({ labels, workers, ...others }) {
  const parameters = { ...others, label: Object.entries(labels || {}).map(label => label.join('=')), worker: workers };
  return new URLSearchParams(
    Object.entries(parameters).flatMap(([name, values]) =>
      [values]
        .flat()
        .filter(isSet)
        .map(value => [name, typeof value === 'object' ? JSON.stringify(value) : value]),
    ),
  );
}

/** A button that shows and copies a curl command for a POSIX shell. The command uses $KEY in place of the API key. */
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
