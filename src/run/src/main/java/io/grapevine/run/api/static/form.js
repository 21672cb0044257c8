// The form for a command: its line, the files that go along, and what it needs.

import { call, uniqueKey } from '../api.js';
import { lineOf, wordsOf } from './command-line.js';
import { announce, h, render } from '../dom.js';
import { bytes, plural } from '../format.js';
import { network } from '../network.js';
import { copyable, heading, problem } from '../parts.js';
import { requestBody } from '../request.js';
import { link } from '../router.js';

/** The work type of commands. */
export const RUN = 'run';

/** Each file is a call of its own. */
const FILES_MAX = 2000;

/** The most paths that the peer checks in one call. */
const CHECKED_MAX = 2000;

/** @param earlier a job that is to run again with changes, or null */
export function showRunForm({ element, signal, may }, earlier) {
  if (!may('run')) {
    render(element, heading('Run a command'), h('p', { class: 'note warn' },
      'You lack the right "run". Log in with grapevine open, or with a key that has this right. ',
      'A peer that asks for no key runs no commands.'));
    return;
  }
  // The page has no input to send, and the peer derives the requirements from the payload.
  const { stdin, ...given } = JSON.parse(earlier?.payload ?? '{}');
  const { requirements, ...options } = earlier?.options ?? {};
  const command = h('input', { id: 'command', class: 'json', required: true, placeholder: 'python3 train.py data.csv',
    autocapitalize: 'off', autocorrect: 'off', spellcheck: 'false', value: lineOf(given.command ?? []) });
  const files = fileChooser(given.files);
  const needs = needFields(given, options);
  const variables = variableFields(Object.keys(given.env ?? {}));
  const lenders = h('div');
  const state = h('div');
  const button = h('button', { type: 'submit', class: 'button' }, 'Run');
  // The same key for each try of the same request, so that it runs once even if its answer was lost.
  let sent = {};

  async function submit(event) {
    event.preventDefault();
    button.disabled = true;
    try {
      const tree = await files.upload(signal, text => render(state, h('p', { class: 'quiet' }, text)));
      const payload = { ...given, ...needs.read(), command: wordsOf(command.value), files: tree, env: variables.read() };
      const body = requestBody(RUN, JSON.stringify(payload), { ...options, workers: needs.workers() });
      sent = sent.body === body ? sent : { body, key: uniqueKey() };
      location.hash = link('jobs/' + (await call('POST', 'jobs', { body, headers: { 'Idempotency-Key': sent.key }, signal })).id);
    } catch (failure) {
      render(state, problem(failure), h('ul', null, (failure.errors ?? []).map(error =>
        h('li', null, `${error.pointer?.replace('/payload/', '') ?? ''} ${error.detail}`))));
    }
    button.disabled = false;
  }

  const drawLenders = () => render(lenders, lendingAdvice());
  network.addEventListener('change', drawLenders, { signal });
  drawLenders();
  element.replaceChildren(heading('Run a command'),
    h('form', { class: 'submission', onsubmit: submit }, lenders,
      field('Command', command, 'A line with a pipe, a variable or a pattern runs in sh.'),
      files.element, needs.element, variables.element, state, h('div', { class: 'actions' }, button)));
}

/** What to do if no machine is lent at all. One that lends only to others says so when it gets the offer. */
export function lendingAdvice() {
  const self = network.machines.find(one => one.self);
  return self && !network.machines.some(one => one.workTypes.includes(RUN)) && [
    h('p', { class: 'note warn' }, 'No machine is lent, or those that are lent are off. A command waits until one is there. On the machine that is to do the work, run:'),
    copyable(`grapevine lend --to ${lineOf([self.name ?? self.peerId])}`),
  ];
}

function field(label, control, hint) {
  control.setAttribute('aria-describedby', control.id + '-hint');
  return h('div', { class: 'field' },
    h('label', { for: control.id }, label), control, h('span', { class: 'hint', id: control.id + '-hint' }, hint));
}

function needFields(given, options) {
  const cpus = h('input', { id: 'cpus', type: 'number', min: 1, placeholder: 1, value: given.cpus });
  const memory = h('input', { id: 'memory', type: 'number', min: 0, step: 'any', value: given.memoryMb && given.memoryMb / 1024 });
  const gpus = h('input', { id: 'gpus', type: 'number', min: 0, placeholder: 0, value: given.gpus });
  const image = h('input', { id: 'image', autocapitalize: 'off', spellcheck: 'false', value: given.image });
  // Several are those that were trusted then, and no choice of the user.
  const chosen = options.workers?.length === 1 ? options.workers[0] : undefined;
  const machine = h('select', { id: 'worker' }, [['', 'any free machine'], ...network.workerChoices(chosen)]
    .map(([id, name]) => h('option', { value: id, selected: id === chosen }, name)));
  return {
    element: h('details', { open: Boolean(given.cpus || given.memoryMb || given.gpus || given.image || chosen) },
      h('summary', null, 'Needs'),
      h('div', { class: 'grid' },
        field('Processors', cpus), field('Memory in GiB', memory, 'By default the share of its processors.'),
        field('GPUs', gpus), field('Container image', image, 'Such as python:3.13. By default none.'), field('Machine', machine))),
    read: () => ({
      cpus: Number(cpus.value) || undefined,
      memoryMb: Math.ceil(memory.value * 1024) || undefined,
      gpus: Number(gpus.value) || undefined,
      image: image.value.trim() || undefined,
    }),
    workers: () => machine.value && [machine.value],
  };
}

/** Values may be secret. So they are never shown, and those of an earlier job have to be typed again. */
function variableFields(names) {
  const rows = [];
  const list = h('div');
  function add(text) {
    const name = h('input', { id: 'variable-' + rows.length, pattern: '[A-Za-z_]\\w*', autocapitalize: 'characters', autocomplete: 'off', value: text });
    const value = h('input', { id: 'value-' + rows.length, type: 'password', autocomplete: 'new-password' });
    rows.push([name, value]);
    list.append(h('div', { class: 'grid variable' }, field('Name', name), field('Value', value)));
    return name;
  }
  names.forEach(add);
  return {
    element: h('details', { open: names.length > 0 }, h('summary', null, 'Variables'),
      h('p', { class: 'hint' }, 'Put secrets here, not into the command. Values are never shown. One without a value is left out.'),
      list, h('button', { type: 'button', class: 'link', onclick: () => add('').focus() }, 'Add a variable')),
    read() {
      const pairs = rows.map(row => row.map(input => input.value)).filter(([name, value]) => name && value);
      return pairs.length ? Object.fromEntries(pairs) : undefined;
    },
  };
}

/** @param tree the id of the files that the peer has already */
function fileChooser(tree) {
  /** By path. A file is taken out once it is in the tree, so that a further try continues. */
  const unsent = new Map();
  const sizes = new Map();
  const leftOut = new Set();
  let isEarlier = Boolean(tree);
  const summary = h('p', { class: 'hint' });
  const clear = h('button', { type: 'button', class: 'link', onclick: forget }, 'Remove all');

  function picker(text, id, isFolder) {
    const input = h('input', { id, type: 'file', hidden: true, multiple: true, webkitdirectory: isFolder, onchange: () => add(input) });
    return [input, h('button', { type: 'button', class: 'button quiet', onclick: () => input.click() }, text)];
  }

  async function add(input) {
    const chosen = new Map([...input.files].map(file => [file.webkitRelativePath.replace(/^[^/]*\//, '') || file.name, file]));
    const isFolder = input.webkitdirectory;
    input.value = '';
    try {
      (isFolder ? await removeLeftOut(chosen) : []).forEach(name => leftOut.add(name));
    } catch (failure) {
      render(summary, `The folder was not added. ${failure.message}`);
      announce(summary.textContent);
      return;
    }
    for (const [path, file] of chosen) {
      unsent.set(path, file);
      sizes.set(path, file.size);
    }
    draw();
    announce(summary.textContent);
  }

  function forget() {
    [unsent, sizes, leftOut].forEach(all => all.clear());
    tree = undefined;
    isEarlier = false;
    draw();
    clear.parentElement.querySelector('button').focus();
  }

  function draw() {
    const some = names => names.slice(0, 5).join(', ') + (names.length > 5 ? ', …' : '');
    const size = [...sizes.values()].reduce((sum, one) => sum + one, 0);
    clear.hidden = !isEarlier && !sizes.size;
    render(summary,
      isEarlier && 'The files of the earlier job. ',
      sizes.size > 0 && `${plural(sizes.size, 'file')}, ${bytes(size)}: ${some([...sizes.keys()])}. `,
      clear.hidden && 'None. The command starts in an empty folder. ',
      leftOut.size > 0 && `Left out: ${some([...leftOut])}.`);
  }

  async function upload(signal, report) {
    if (sizes.size > FILES_MAX) {
      throw new Error(`The page sends at most ${plural(FILES_MAX, 'file')}. Choose fewer, or use the command grapevine run.`);
    }
    for (const [path, file] of unsent) {
      report(`Sending file ${sizes.size - unsent.size + 1} of ${sizes.size}: ${path}`);
      const start = await file.slice(0, 4).text().catch(() => {
        throw new Error(`${path} has changed or cannot be read. Choose it again.`);
      });
      // A browser does not tell the mode of a file.
      const parameters = { path, base: tree, executable: /^(#!|\x7fELF)/.test(start) };
      tree = (await call('POST', 'trees', { parameters, body: file, headers: { 'Content-Type': 'application/octet-stream' }, signal })).id;
      unsent.delete(path);
    }
    return tree;
  }

  draw();
  return {
    element: h('fieldset', null, h('legend', null, 'Files that go along'),
      h('div', { class: 'actions' }, picker('Add files', 'files', false), picker('Add a folder', 'folder', true), clear), summary),
    upload,
  };
}

/** Asks the peer which files of a folder stay here, and removes them from the map. Returns the names to show. */
async function removeLeftOut(files) {
  const ignoreFiles = {};
  for (const [path, file] of files) {
    if (/(^|\/)\.grapevineignore$/.test(path)) {
      ignoreFiles[path.replace(/\/?[^/]*$/, '')] = await file.text();
    }
  }
  const names = new Set();
  const stays = path => path !== '' && (names.has(path) || stays(path.replace(/\/?[^/]*$/, '')));
  for (let open = [...files.keys()].sort(); open.length > 0; open = open.slice(CHECKED_MAX).filter(path => !stays(path))) {
    const body = JSON.stringify({ paths: open.slice(0, CHECKED_MAX), ignoreFiles });
    Object.keys((await call('POST', 'file-rules/check', { body })).leftOut).forEach(name => names.add(name));
  }
  [...files.keys()].filter(stays).forEach(path => files.delete(path));
  return names;
}
