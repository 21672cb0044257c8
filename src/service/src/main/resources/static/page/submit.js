// The form for submitting a job: the payload as form fields or JSON, its files, and advanced options.

import { call, get, getStored, uniqueKey } from './api.js';
import { readStored } from './content.js';
import { isDashboard } from './dashboard.js';
import { h, render } from './dom.js';
import { essence } from './files.js';
import { bytes, exactly, hash, indentedJson, milliseconds } from './format.js';
import { network } from './network.js';
import { heading, problem, progressBar } from './parts.js';
import { curlButton, optionsOf, optionsQuery, requestBody } from './request.js';
import { link, replace } from './router.js';
import { checkedJson, fileKind, form, hasForm, skeleton } from './schema-form.js';
import { fileControl, fileNames, filesIn, multipart } from './uploads.js';

/** The media type of a payload that another job has yet to deliver. */
const PENDING = 'application/vnd.grapevine.pending';

/** The media type of a form that was sent as plain fields, for example by curl. */
const FIELDS = 'application/vnd.grapevine.fields+json';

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
  const files = new Map(earlier?.files?.map(file => [file.place, file]));
  const payload = payloadField(type, earlier, files);
  const options = optionFields(earlier?.options ?? {});
  const [failure, progress] = [h('div'), h('span', { class: 'progress' })];
  // Retries of the same request use the same idempotency key, so that the job is not duplicated if a response is lost.
  const key = uniqueKey();

  const body = () => {
    if (files.size) {
      const command = `To submit it from a terminal, use: grapevine submit ${name} NAME=@FILE`;
      throw new Error(`This job has files. ${isDashboard ? 'Submit it from this page, or from your application.' : command}`);
    }
    return requestBody(name, payload.text(), options.read());
  };
  const onProgress = ({ loaded, total }) =>
    render(progress, progressBar({ percent: Math.floor((100 * loaded) / total), message: `of ${bytes(total)} uploaded` }));
  const button = h('button', { type: 'submit', class: 'button' }, 'Submit');

  async function submit(event) {
    event.preventDefault();
    button.disabled = true;
    render(failure);
    try {
      const job = await post({ type: name, json: payload.text(), files, options: options.read(), earlier, key, onProgress });
      if (job.duplicate && job.uniqueKey) {
        render(
          failure,
          h(
            'p',
            { class: 'note warn', role: 'alert' },
            'No job was created, because ',
            h('a', { href: link('jobs/' + job.id) }, 'a waiting job'),
            ' has this unique key. Cancel that job, or remove the key under Options.',
          ),
        );
      } else if (!signal.aborted) {
        location.hash = link('jobs/' + job.id);
      }
    } catch (wrong) {
      render(failure, complaint(wrong, payload));
    }
    render(progress);
    button.disabled = false;
  }

  element.replaceChildren(
    heading('New job'),
    h(
      'form',
      { class: 'submission', onsubmit: submit },
      h(
        'div',
        { class: 'field' },
        h('label', { for: 'type' }, 'Work type'),
        h(
          'select',
          { id: 'type', onchange: event => replace('new', { type: event.target.value }) },
          [...new Set([...names, name])].map(one => h('option', { value: one, selected: one === name }, one)),
        ),
        h('span', { class: 'hint' }, type?.description ?? 'Another machine offers this work type. This peer does not know its schema.'),
      ),
      payload.element,
      options.element,
      failure,
      h('div', { class: 'actions' }, button, progress),
      !payload.isFile && !earlier?.mediaType && curlButton(body),
    ),
  );
}

/** Submits a job as JSON, or as a multipart form if it has files. A copy of an earlier job keeps that job's media type. */
async function post({ type, json, files, options, earlier, key, onProgress }) {
  const entries = json ? filesIn(json, files) : [];
  const identity = JSON.stringify([json, options, entries.map(([place, file]) => [place, file.name, file.size, file.lastModified])]);
  const headers = { 'Idempotency-Key': key + hash(identity) };
  const upload = (body, mediaType = body.type) =>
    call('POST', `queues/${encodeURIComponent(type)}/jobs?${optionsQuery(options)}`, {
      body,
      headers: { ...headers, 'Content-Type': mediaType },
      onProgress,
    });
  if (!entries.length) {
    return earlier?.raw
      ? upload(await getStored(earlier.raw), earlier.raw.mediaType)
      : earlier?.mediaType
        ? upload(json, earlier.mediaType)
        : call('POST', 'jobs', { body: requestBody(type, json, options), headers });
  }
  const uploadForm = all => upload(multipart(json, all, essence(earlier?.mediaType) === FIELDS));
  const withBytes = async ([place, file]) => [
    place,
    file.digest ? new File([await getStored(file)], file.name, { type: file.mediaType }) : file,
  ];
  // An administrator can read another client's files but cannot reference them by digest, so fall back to uploading them.
  return uploadForm(entries).catch(async wrong =>
    wrong.type?.endsWith('unknown-file') ? uploadForm(await Promise.all(entries.map(withBytes))) : Promise.reject(wrong),
  );
}

/**
 * Loads an earlier job so that a copy can be edited. JSON input is returned as "payload" and "files", plus "mediaType" if it is not plain
 * JSON. Other content, and JSON that is too large to edit, is returned as "raw". The input is absent if it has been deleted.
 */
async function earlierJob(id, signal) {
  const path = 'jobs/' + encodeURIComponent(id);
  const [job, stored] = await Promise.all([
    get(path, {}, signal),
    readStored(id, 'payload', signal).catch(wrong => (wrong.status === 410 ? {} : Promise.reject(wrong))),
  ]);
  if (job.type === 'inference' && job.requirements) {
    // Drop the model requirement. The peer derives it from the payload, which the user may change.
    job.requirements.hard = job.requirements.hard.filter(one => one.attribute !== 'model');
  }
  const options = await optionsOf(job);
  const isPiped = stored.mediaType?.includes('piped=true');
  // A multipart form cannot be marked as another job's result, so refer to that job instead.
  if (essence(stored.mediaType) === PENDING || (isPiped && stored.files && job.payloadFrom)) {
    return { type: job.type, options: { ...options, payloadFrom: job.payloadFrom } };
  }
  return { type: job.type, options, ...(stored.path && inputOf(stored, isPiped)) };
}

function inputOf(stored, isPiped) {
  const { name, files, json, text, mediaType } = stored;
  if (name) {
    return { isFile: true, files: [{ ...stored, place: '' }] };
  }
  if (INTERNAL.test(mediaType)) {
    return { isFile: true };
  }
  return files || (json && essence(mediaType) === 'application/json')
    ? { payload: text, files, mediaType: isPiped || essence(mediaType) === FIELDS ? mediaType : undefined }
    : { isFile: true, raw: stored };
}

function payloadField(type, earlier, files) {
  // The schema does not apply to a piped result, which is only the first argument, or to the string fields of a plain form.
  const schema = earlier?.mediaType ? undefined : type?.payloadSchema;
  const kind = earlier?.isFile ? 'file' : !earlier?.payload && (schema?.contentMediaType ? 'file' : fileKind(schema));
  return earlier?.options.payloadFrom
    ? pendingField()
    : kind
      ? fileField(files, kind === 'list', !earlier?.raw && !schema?.anyOf, earlier?.raw)
      : editor(schema, type?.example, earlier?.payload, files);
}

/** The input for a payload that consists only of a file or a list of files. */
function fileField(files, isList, isRequired, raw) {
  const [input, read, note] = fileControl('file', files, '', isList, isRequired);
  return {
    element: h(
      'div',
      { class: 'field' },
      h('label', { for: 'file' }, isList ? 'Files' : 'File'),
      input,
      note,
      raw &&
        h('span', { class: 'hint' }, `The copy keeps its input (${bytes(raw.size)}, ${essence(raw.mediaType)}) unless you choose a file.`),
    ),
    isFile: true,
    text: () => read() ?? 'null',
    mark: () => false,
  };
}

function pendingField() {
  return {
    element: h('p', { class: 'hint' }, 'The input will be the result of the job given in payloadFrom.'),
    text: () => undefined,
    mark: () => false,
  };
}

function complaint(wrong, payload) {
  if (wrong instanceof SyntaxError) {
    return h('p', { class: 'note bad', role: 'alert' }, `A field is not valid JSON: ${wrong.message}`);
  }
  const unmarked = (wrong.errors ?? []).filter(error => !payload.mark(error.pointer ?? '', error.detail));
  return [
    problem(wrong),
    unmarked.length > 0 &&
      h(
        'ul',
        null,
        unmarked.map(error => h('li', null, `${error.pointer ?? error.parameter ?? error.header ?? ''} ${error.detail}`)),
      ),
  ];
}

/** Whether two JSON texts differ only in their spacing and the order of their members. */
function isSameJson(one, other) {
  const lines = text => indentedJson(text).split(/,?\n/).sort().join('\n');
  return lines(one) === lines(other);
}

/**
 * The payload editor: a JSON text area, plus a form if the schema allows one. It is prefilled with the earlier job's payload or with the
 * example. If the form would alter the earlier payload, for example by rounding a large number, the editor starts in JSON mode.
 */
function editor(schema, example, earlier, files) {
  const first = indentedJson(earlier ?? JSON.stringify(example ?? (hasForm(schema) ? {} : (skeleton(schema) ?? {}))));
  const area = h('textarea', {
    id: 'payload',
    class: 'json',
    rows: Math.min(16, first.split('\n').length + 2),
    spellcheck: 'false',
    value: first,
  });
  const raw = () =>
    h(
      'div',
      { class: 'field' },
      h('label', { for: 'payload' }, 'Payload'),
      area,
      files.size > 0 &&
        h(
          'span',
          { class: 'hint' },
          `These files are sent unless you remove or move their null placeholders: ${fileNames([...files.values()])}.`,
        ),
    );
  // If the copied payload was not edited, send the original bytes without the indentation added for display.
  const rawText = () => (earlier && area.value === first ? earlier : checkedJson(area.value));
  if (!hasForm(schema)) {
    return { element: raw(), text: rawText, mark: () => false };
  }
  let fields = form(schema, JSON.parse(first), files);
  let isRaw = earlier !== undefined && !isSameJson(earlier, fields.text());
  const place = h('div', null, isRaw ? raw() : fields.element);
  const toggle = h('button', { type: 'button', class: 'link', onclick: swap }, isRaw ? 'Edit as a form' : 'Edit as JSON');
  function swap() {
    try {
      if (isRaw) {
        fields = form(schema, JSON.parse(area.value, exactly), files);
        place.replaceChildren(fields.element);
      } else {
        area.value = indentedJson(fields.text());
        place.replaceChildren(raw());
      }
      isRaw = !isRaw;
      toggle.textContent = isRaw ? 'Edit as a form' : 'Edit as JSON';
    } catch (wrong) {
      toggle.textContent = `This is not valid JSON: ${wrong.message}`;
    }
  }
  return {
    element: h('fieldset', null, h('legend', null, 'Payload'), place, toggle),
    text: () => (isRaw ? rawText() : fields.text()),
    mark: (pointer, text) => !isRaw && pointer.startsWith('/payload/') && fields.mark(pointer, text),
  };
}

/** The fields for the job options. A prefilled option is submitted unchanged unless the user edits its field. */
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
  const select = (id, options) =>
    h(
      'select',
      { id },
      options.map(([value, text]) => h('option', { value }, text)),
    );
  const fields = {
    timeout: field(
      'Time limit in seconds',
      'For the whole job, waiting and retries included.',
      h('input', { id: 'timeout', type: 'number', min: 0, step: 'any' }),
      given.timeout && milliseconds(given.timeout) / 1000,
      text => `PT${text}S`,
    ),
    maxAttempts: field(
      'Maximum attempts',
      'How many times the job may be started.',
      h('input', { id: 'attempts', type: 'number', min: 1, placeholder: 3 }),
      given.maxAttempts,
      Number,
    ),
    labels: field(
      'Labels',
      'Comma-separated, such as team=search. The label "name" sets the display name.',
      h('input', { id: 'labels' }),
      Object.entries(given.labels ?? {})
        .map(pair => pair.join('='))
        .join(', '),
      parseLabels,
    ),
    workers: field(
      'Machine',
      '',
      select('worker', [['', 'any free machine'], ...network.workerChoices(given.workers?.[0])]),
      given.workers?.[0],
      id => [id],
    ),
    priority: field(
      'Priority',
      '',
      select('priority', [
        ['NORMAL', 'normal'],
        ['HIGH', 'high'],
        ['LOW', 'low'],
      ]),
      given.priority ?? 'NORMAL',
    ),
    delivery: field(
      'If a worker is lost',
      '',
      select('delivery', [
        ['AT_LEAST_ONCE', 'run the job elsewhere'],
        ['AT_MOST_ONCE', 'fail, never run it twice'],
      ]),
      given.delivery ?? 'AT_LEAST_ONCE',
    ),
    requirements: field(
      'Requirements',
      'Required machine attributes, as JSON.',
      h('textarea', { id: 'requirements', class: 'json', spellcheck: 'false' }),
      JSON.stringify(given.requirements),
      JSON.parse,
    ),
  };
  const givenWhere = test => Object.fromEntries(Object.entries(given).filter(([name]) => test(name)));
  const others = givenWhere(name => !fields[name]);
  const hasOthers = Object.keys(others).length > 0;
  const further = field(
    'Other options',
    'Any other options of the API, such as callback, as a JSON object.',
    h('textarea', { id: 'further', class: 'json', rows: 5, spellcheck: 'false' }),
    hasOthers ? JSON.stringify(others, null, 2) : '',
    JSON.parse,
  );
  const changes = () =>
    Object.entries(fields)
      .filter(([, one]) => one.isChanged())
      .map(([name, one]) => [name, one.read()]);
  return {
    element: h(
      'details',
      { open: Boolean(given.requirements?.hard.length || given.workers || hasOthers) },
      h('summary', null, 'Options'),
      h(
        'div',
        { class: 'grid' },
        [...Object.values(fields), further].map(one => one.element),
      ),
    ),
    read: () => ({ ...givenWhere(name => fields[name]), ...further.read(), ...Object.fromEntries(changes()) }),
  };
}

function parseLabels(text) {
  const pairs = text
    .split(',')
    .map(one => one.trim())
    .filter(Boolean)
    .map(one => one.split(/=(.*)/s));
  return Object.fromEntries(pairs.map(([name, value]) => [name, value ?? '']));
}
