// A new job: the payload by a form, as JSON or as a file, and the options that few jobs need.

import { call, get, getBlob, uniqueKey } from './api.js';
import { essence, hasFiles, readStored } from './content.js';
import { h, render } from './dom.js';
import { bytes, exactly, hash, indentedJson, milliseconds } from './format.js';
import { network } from './network.js';
import { heading, problem } from './parts.js';
import { curlButton, optionsOf, optionsQuery, requestBody } from './request.js';
import { link, replace } from './router.js';
import { checkedJson, form, hasForm, skeleton } from './schema-form.js';

/** The media type of a payload that another job has yet to deliver. */
const PENDING = 'application/vnd.grapevine.pending';

/** The media types of payloads that a single job cannot be submitted with, such as the items of a batch. */
const INTERNAL = /^application\/(x-ndjson|vnd\.grapevine\.(?!fields|arguments))/;

export async function show({ element, parameters, signal, may }) {
  if (!may('submit')) {
    render(element, heading('New job'), h('p', { class: 'note warn' }, 'Your key lets you read jobs, but not submit them.'));
    return;
  }
  await network.whenRead();
  const names = network.typeNames();
  const earlier = parameters.from ? await earlierJob(parameters.from, signal) : null;
  const name = earlier?.type || parameters.type || (names.includes('echo') ? 'echo' : names[0]) || 'echo';
  const type = network.types.find(one => one.name === name);
  const isFile = earlier ? Boolean(earlier.file) : Boolean(type?.payloadSchema?.contentMediaType);
  const payload = isFile ? fileField(name, earlier?.file)
    : earlier?.options.payloadFrom ? pendingField() : editor(type?.payloadSchema, type?.example, earlier?.payload);
  const options = optionFields(earlier?.options ?? {});
  const failure = h('div');
  // The same key for each try of the same request, so that a job is submitted once even if its answer was lost.
  const key = uniqueKey();

  const body = () => requestBody(name, payload.text(), options.read());
  const button = h('button', { type: 'submit', class: 'button' }, 'Submit');

  async function submit(event) {
    event.preventDefault();
    button.disabled = true;
    render(failure);
    try {
      const [path, content, mediaType, disposition] = isFile ? await payload.request(options.read()) : ['jobs', body(), 'application/json'];
      const identity = isFile ? [path, content.name, content.size, content.lastModified].join() : content;
      const headers = { 'Idempotency-Key': key + hash(identity), 'Content-Type': mediaType, ...(disposition && { 'Content-Disposition': disposition }) };
      const job = await call('POST', path, { body: content, headers });
      if (job.duplicate && job.uniqueKey) {
        render(failure, h('p', { class: 'note warn', role: 'alert' }, 'No job was created, because ',
          h('a', { href: link('jobs/' + job.id) }, 'a waiting job'), ' has this unique key. Cancel that job, or remove the key under Options.'));
      } else {
        location.hash = link('jobs/' + job.id);
      }
    } catch (wrong) {
      render(failure, complaint(wrong, payload));
    }
    button.disabled = false;
  }

  element.replaceChildren(
    heading('New job'),
    h('form', { class: 'submission', onsubmit: submit },
      h('div', { class: 'field' },
        h('label', { for: 'type' }, 'Work type'),
        h('select', { id: 'type', onchange: event => replace('new', { type: event.target.value }) },
          [...new Set([...names, name])].map(one => h('option', { value: one, selected: one === name }, one))),
        h('span', { class: 'hint' }, type?.description ?? 'Another machine does this work. This peer does not know its schema.')),
      payload.element,
      options.element,
      failure,
      h('div', { class: 'actions' }, button),
      !isFile && curlButton(body)));
}

/** A job that is to run again with changes. It has a "file" in place of a "payload" if that is not JSON, or too large to edit. */
async function earlierJob(id, signal) {
  const path = 'jobs/' + encodeURIComponent(id);
  const [job, stored] = await Promise.all([get(path, {}, signal), readStored(id, 'payload', signal)]);
  if (job.type === 'inference' && job.requirements) {
    // The peer derives the model anew from the payload, which the user may change.
    job.requirements.hard = job.requirements.hard.filter(one => one.attribute !== 'model');
  }
  const options = await optionsOf(job);
  if (essence(stored.mediaType) === PENDING) {
    return { type: job.type, options: { ...options, payloadFrom: job.payloadFrom } };
  }
  const isEditable = stored.json && essence(stored.mediaType) === 'application/json';
  return { type: job.type, options, ...(isEditable ? { payload: stored.json } : { file: stored }) };
}

/** The field for a raw payload. "request" gives the path, the body, the media type and the disposition of the call that submits it. */
function fileField(type, earlier) {
  const isKept = Boolean(earlier) && !INTERNAL.test(earlier.mediaType);
  const input = h('input', { id: 'file', type: 'file', required: !isKept });
  return {
    element: h('div', { class: 'field' }, h('label', { for: 'file' }, 'File'), input, isKept && h('span', { class: 'hint' },
      `The copy keeps its input (${bytes(earlier.size)}, ${essence(earlier.mediaType)}) unless you choose a file.`),
    hasFiles(earlier?.mediaType) && h('span', { class: 'hint' }, 'The input is JSON with files, which this page cannot copy.')),
    async request(options) {
      const path = `queues/${encodeURIComponent(type)}/jobs?${optionsQuery(options)}`;
      const [file] = input.files;
      // The type of a blob is in lower case, which would change the parameters of a media type.
      return file ? [path, file, file.type || 'application/octet-stream']
        : [path, await getBlob(earlier.path), earlier.mediaType, earlier.disposition];
    },
    mark: () => false,
  };
}

function pendingField() {
  return {
    element: h('p', { class: 'hint' }, 'The input will be the result of the job that payloadFrom names.'),
    text: () => undefined,
    mark: () => false,
  };
}

function complaint(wrong, payload) {
  if (wrong instanceof SyntaxError) {
    return h('p', { class: 'note bad', role: 'alert' }, `A field is not JSON: ${wrong.message}`);
  }
  const unmarked = (wrong.errors ?? []).filter(error => !payload.mark(error.pointer ?? '', error.detail));
  return [
    problem(wrong),
    unmarked.length > 0 && h('ul', null, unmarked.map(error => h('li', null, `${error.pointer ?? error.parameter ?? error.header ?? ''} ${error.detail}`))),
  ];
}

/** Whether two JSON texts differ only in their spacing and the order of their members. */
function isSameJson(one, other) {
  const lines = text => indentedJson(text).split(/,?\n/).sort().join('\n');
  return lines(one) === lines(other);
}

/**
 * The payload as a form where the schema allows one, and always as JSON. It begins with the payload of an earlier job, or
 * else with the example. An earlier payload that the form would change, such as a long number, begins as JSON.
 */
function editor(schema, example, earlier) {
  const first = indentedJson(earlier ?? JSON.stringify(example ?? (hasForm(schema) ? {} : skeleton(schema) ?? {})));
  const area = h('textarea', { id: 'payload', class: 'json', rows: Math.min(16, first.split('\n').length + 2), spellcheck: 'false', value: first });
  const raw = h('div', { class: 'field' }, h('label', { for: 'payload' }, 'Payload'), area);
  // An untouched copy keeps its bytes, without the indentation that was added for reading.
  const rawText = () => (earlier && area.value === first ? earlier : checkedJson(area.value));
  if (!hasForm(schema)) {
    return { element: raw, text: rawText, mark: () => false };
  }
  let fields = form(schema, JSON.parse(first));
  let isRaw = earlier !== undefined && !isSameJson(earlier, fields.text());
  const place = h('div', null, isRaw ? raw : fields.element);
  const toggle = h('button', { type: 'button', class: 'link', onclick: swap }, isRaw ? 'Edit as a form' : 'Edit as JSON');
  function swap() {
    try {
      if (isRaw) {
        fields = form(schema, JSON.parse(area.value, exactly));
        place.replaceChildren(fields.element);
      } else {
        area.value = indentedJson(fields.text());
        place.replaceChildren(raw);
      }
      isRaw = !isRaw;
      toggle.textContent = isRaw ? 'Edit as a form' : 'Edit as JSON';
    } catch (wrong) {
      toggle.textContent = `This is not JSON yet: ${wrong.message}`;
    }
  }
  return {
    element: h('fieldset', null, h('legend', null, 'Payload'), place, toggle),
    text: () => (isRaw ? rawText() : fields.text()),
    mark: (pointer, text) => !isRaw && pointer.startsWith('/payload/') && fields.mark(pointer, text),
  };
}

/** The fields for the options. Given options stay exactly as they are until their field is changed. */
function optionFields(given) {
  const field = (label, hint, control, value, parse = text => text) => {
    control.value = value ?? '';
    const first = control.value;
    return {
      element: h('div', { class: 'field' }, h('label', { for: control.id }, label), control, h('span', { class: 'hint' }, hint)),
      isChanged: () => control.value !== first,
      read: () => control.value.trim() && parse(control.value.trim()),
    };
  };
  const select = (id, options) => h('select', { id }, options.map(([value, text]) => h('option', { value }, text)));
  const fields = {
    timeout: field('Time limit in seconds', 'For the whole job, waiting and retries included.',
      h('input', { id: 'timeout', type: 'number', min: 0, step: 'any' }),
      given.timeout && milliseconds(given.timeout) / 1000, text => `PT${text}S`),
    maxAttempts: field('Attempts at most', 'How often the job may be started.',
      h('input', { id: 'attempts', type: 'number', min: 1, placeholder: 3 }), given.maxAttempts, Number),
    labels: field('Labels', 'Such as team=search, with commas between them. The label name names the job.',
      h('input', { id: 'labels' }), Object.entries(given.labels ?? {}).map(pair => pair.join('=')).join(', '), parseLabels),
    workers: field('Machine', '', select('worker', [['', 'any free machine'], ...network.workerChoices(given.workers?.[0])]),
      given.workers?.[0], id => [id]),
    priority: field('Priority', '', select('priority', [['NORMAL', 'normal'], ['HIGH', 'high'], ['LOW', 'low']]), given.priority ?? 'NORMAL'),
    delivery: field('If a worker is lost', '',
      select('delivery', [['AT_LEAST_ONCE', 'run the job elsewhere'], ['AT_MOST_ONCE', 'fail, never run it twice']]),
      given.delivery ?? 'AT_LEAST_ONCE'),
    requirements: field('Requirements', 'On the machine, as JSON.', h('textarea', { id: 'requirements', class: 'json', spellcheck: 'false' }),
      JSON.stringify(given.requirements), JSON.parse),
  };
  const givenWhere = test => Object.fromEntries(Object.entries(given).filter(([name]) => test(name)));
  const others = givenWhere(name => !fields[name]);
  const hasOthers = Object.keys(others).length > 0;
  const further = field('Further options', 'Any other options of the API, such as callback, as a JSON object.',
    h('textarea', { id: 'further', class: 'json', rows: 5, spellcheck: 'false' }), hasOthers ? JSON.stringify(others, null, 2) : '', JSON.parse);
  const changes = () => Object.entries(fields).filter(([, one]) => one.isChanged()).map(([name, one]) => [name, one.read()]);
  return {
    element: h('details', { open: Boolean(given.requirements?.hard.length || given.workers || hasOthers) },
      h('summary', null, 'Options'), h('div', { class: 'grid' }, [...Object.values(fields), further].map(one => one.element))),
    read: () => ({ ...givenWhere(name => fields[name]), ...further.read(), ...Object.fromEntries(changes()) }),
  };
}

function parseLabels(text) {
  const pairs = text.split(',').map(one => one.trim()).filter(Boolean).map(one => one.split(/=(.*)/s));
  return Object.fromEntries(pairs.map(([name, value]) => [name, value ?? '']));
}
