// What commands add to the page; page/features.js describes the members.

import { lineOf } from './command-line.js';
import { lendingAdvice, lendingNote, RUN } from './lending.js';
import { runInput, runResult } from './result.js';
import * as run from './run.js';
import * as runs from './runs.js';
import { itemName } from './sweep-rows.js';

export default {
  views: { runs },
  viewsOfOne: { runs: run },
  pages: [['runs', 'Runs', { right: 'admin', types: [RUN] }]],
  showLatest: runs.showLatest,
  machineNote: lendingNote,
  types: {
    [RUN]: {
      right: 'run',
      hasNoForm: true,
      isInLatest: (job, may) => may('admin') && Boolean(job.labels?.run),
      redirect: run.addressOf,
      statusText: job => job.failure?.detail === 'no machine can run it' ? 'Could not run' : undefined,
      panel: runResult,
      input: runInput,
      advice: job => job.status === 'SOLICITING' && lendingAdvice(),
      name: beginning => itemOf(beginning) ?? commandOf(beginning),
      requireRepeatable,
    },
  },
};

/** The first item in the payload of a share, which has a line for each item; null for other payloads. */
function itemOf(beginning) {
  const values = /^\{"item":\d.*"values":(\{(?:"(?:[^"\\]|\\.)*"[:,]?)*\})/.exec(beginning);
  return values && itemName(JSON.parse(values[1])) + (beginning.trim().includes('\n') ? ' …' : '');
}

/** The whole words of a command, whose payload may be cut off. */
function commandOf(beginning) {
  const words = /"command"\s*:\s*\[((?:\s*,?\s*"(?:[^"\\]|\\.)*")+)/.exec(beginning);
  return words && lineOf(JSON.parse(`[${words[1]}]`));
}

function requireRepeatable(payload) {
  const { env = {}, stdin } = JSON.parse(payload);
  if (stdin || Object.keys(env).length) {
    throw new Error('The page has neither the variables nor the input of this command. Use grapevine retry.');
  }
}
