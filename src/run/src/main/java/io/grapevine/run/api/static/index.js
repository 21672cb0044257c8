// What commands add to the page; page/features.js describes the members.

import { h } from '../dom.js';
import { link } from '../router.js';
import { lineOf } from './command-line.js';
import { lendingAdvice, RUN, showRunForm } from './form.js';
import { runInput, runResult } from './result.js';
import { showSweep } from './sweep.js';

export default {
  actions: may => may('run') && h('a', { class: 'button quiet', href: link('new', { type: RUN }) }, 'Run a command'),
  types: {
    [RUN]: {
      right: 'run',
      showForm: showRunForm,
      showBatch: showSweep,
      panel: runResult,
      input: runInput,
      advice: job => job.status === 'SOLICITING' && lendingAdvice(),
      name: commandOf,
      requireRepeatable,
    },
  },
};

/** The whole words of a command, whose payload may be cut off. */
function commandOf(beginning) {
  const words = /"command"\s*:\s*\[((?:\s*,?\s*"(?:[^"\\]|\\.)*")+)/.exec(beginning);
  return words && lineOf(JSON.parse(`[${words[1]}]`));
}

function requireRepeatable(payload) {
  const { env = {}, stdin } = JSON.parse(payload);
  if (stdin || Object.keys(env).length) {
    throw new Error('The page has neither the variables nor the input of this command. Use "Change and run", or grapevine retry.');
  }
}
