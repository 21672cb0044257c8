// Generates a payload form from a work type's JSON Schema. Only simple constraints are checked here; the peer validates the rest. The
// schema may come from a malicious worker, so its regular expressions are never evaluated, and references are followed only to a limited
// depth.

import { h } from './dom.js';
import { fileControl, placeOf } from './uploads.js';

const LONG_TEXT = 200;
const MAX_FIELDS = 100;
const MAX_OPTIONS = 1000;
const MAX_DEPTH = 5;
const FILE_FORMATS = ['path', 'file-path', 'binary'];

const object = value => (typeof value === 'object' && value !== null && !Array.isArray(value) ? value : {});
const array = value => (Array.isArray(value) ? value : []);
const scalar = value => (typeof value === 'object' ? undefined : value);

/** Normalizes a schema to the keywords that the form uses, with checked types. Resolves references and unwraps nullable types. */
function simplified(part, root) {
  let schema = object(part);
  for (let depth = 0; depth < MAX_DEPTH; depth++) {
    const { $ref, anyOf, allOf, ...own } = schema;
    const choices = array(anyOf ?? allOf).filter(one => one?.type !== 'null');
    const inner = typeof $ref === 'string' ? root.$defs?.[$ref.replace('#/$defs/', '')] : choices.length === 1 && choices[0];
    schema = inner ? { ...object(inner), ...own } : schema;
  }
  const options = array(schema.enum ?? array(schema.anyOf ?? [schema]).map(one => one?.const));
  return {
    ...schema,
    ...Object.fromEntries(['description', 'default', 'minimum', 'maximum', 'maxLength'].map(name => [name, scalar(schema[name])])),
    type: [schema.type].flat().find(one => one !== 'null'),
    options: options.length > MAX_OPTIONS ? [] : options.filter(one => scalar(one) !== undefined),
    properties: Object.fromEntries(Object.entries(object(schema.properties)).slice(0, MAX_FIELDS)),
    required: array(schema.required),
  };
}

/** Returns a template value with the structure that a schema requires. The budget bounds the work for recursive schemas. */
export function skeleton(part, root = part, depth = 0, budget = { left: MAX_FIELDS }) {
  if (depth > MAX_DEPTH || budget.left-- <= 0) {
    return undefined;
  }
  const { type, items, properties, required, options, default: usual } = simplified(part, root);
  const inner = one => skeleton(one, root, depth + 1, budget);
  if (type === 'array') {
    return [inner(items)].filter(one => one !== undefined);
  }
  return type === 'object'
    ? Object.fromEntries(
        Object.entries(properties)
          .filter(([name]) => required.includes(name))
          .map(([name, member]) => [name, inner(member)]),
      )
    : (usual ??
        options[0] ??
        new Map([
          ['string', ''],
          ['integer', 0],
          ['number', 0],
          ['boolean', false],
        ]).get(type));
}

/** Whether a schema asks for one "file" or a "list" of files; false if it asks for neither. */
export function fileKind(part, root = part) {
  const isFile = one => FILE_FORMATS.includes(one?.format);
  const takesFile = one =>
    isFile(one) || (array(one.anyOf).some(isFile) && one.anyOf.every(choice => isFile(choice) || choice?.type === 'null'));
  const schema = simplified(part, root);
  return takesFile(schema) ? 'file' : schema.type === 'array' && takesFile(simplified(schema.items, root)) && 'list';
}

/** Whether a form can be generated, which requires an object schema with declared properties. */
export const hasForm = schema => Object.keys(simplified(schema, schema).properties).length > 0;

/**
 * Builds the form. File inputs store their files in the given map; see uploads.js.
 *
 * @return {{element, text: function(): string, mark: function(string, string): boolean}} "text" returns the payload as JSON, and throws a
 *   SyntaxError if a JSON field is invalid. "mark" shows an error at the field identified by a JSON pointer, and returns whether that field
 *   exists.
 */
export function form(root, example, files = new Map()) {
  const schema = simplified(root, root);
  const given = object(example);
  const budget = { left: MAX_FIELDS };
  const fields = Object.entries(schema.properties).map(([name, part]) => {
    const [member, isRequired] = [simplified(part, root), schema.required.includes(name)];
    const kind = fileKind(part, root);
    if (kind) {
      return field(name, member, undefined, isRequired, id => fileControl(id, files, placeOf(name), kind === 'list', isRequired));
    }
    const shape = isRequired && ['array', 'object'].includes(member.type) ? skeleton(part, root, 0, budget) : undefined;
    return field(name, member, Object.hasOwn(given, name) ? given[name] : shape, isRequired);
  });
  // Members of the example that the schema does not describe are kept as JSON.
  const rest = Object.fromEntries(Object.entries(given).filter(([name]) => !Object.hasOwn(schema.properties, name)));
  const further =
    schema.additionalProperties === false ? null : field('', { description: 'Additional properties, as a JSON object.' }, rest, false);
  return {
    element: h(
      'div',
      { class: 'fields' },
      fields.map(one => one.element),
      further?.element,
    ),
    text() {
      const members = fields
        .map(one => [one.name, one.read()])
        .filter(([, json]) => json !== undefined)
        .map(([name, json]) => `${JSON.stringify(name)}:${json}`);
      const json = further?.read()?.trim() ?? '{}';
      if (!json.startsWith('{')) {
        throw new SyntaxError('The field "More" must be an object, such as {"name": "value"}.');
      }
      const more = json.slice(1, -1).trim();
      return `{${[...members, ...(more ? [more] : [])].join(',')}}`;
    },
    mark(pointer, text) {
      const name = pointer.split('/')[2]?.replaceAll('~1', '/').replaceAll('~0', '~');
      const wrong = fields.find(one => one.name === name);
      wrong?.mark(text);
      return Boolean(wrong);
    },
  };
}

function field(name, schema, value, isRequired, makeControl = control) {
  const id = 'field-' + (name || 'further');
  const [input, read, note] = makeControl(id, schema, value, isRequired);
  const fault = h('span', { class: 'failure', id: id + '-fault' });
  input.setAttribute('aria-describedby', `${id}-hint ${id}-fault`);
  return {
    name,
    read,
    element: h(
      'div',
      { class: input.type === 'checkbox' ? 'field check' : 'field' },
      h('label', { for: id }, name || 'More', isRequired && h('span', { class: 'quiet' }, ' (required)')),
      input,
      note,
      h('span', { class: 'hint', id: id + '-hint' }, schema.description),
      fault,
    ),
    mark(text) {
      fault.textContent = text;
      input.setAttribute('aria-invalid', 'true');
      input.focus();
    },
  };
}

/** Returns a property's input element and a function that reads its value as JSON. The function returns undefined to omit the property. */
function control(id, schema, value, required) {
  const { type } = schema;
  // An optional boolean without a default has three states, because the handler decides what its absence means.
  const options = type === 'boolean' && !required && schema.default === undefined ? [true, false] : schema.options;
  if (options?.length) {
    const select = h(
      'select',
      { id, required },
      !required && h('option', { value: '' }, ''),
      options.map((option, place) => h('option', { value: place, selected: option === (value ?? schema.default) }, String(option))),
    );
    return [select, () => (select.value === '' ? undefined : JSON.stringify(options[select.value]))];
  }
  if (type === 'boolean') {
    const box = h('input', { id, type: 'checkbox', checked: scalar(value) ?? schema.default });
    return [box, () => String(box.checked)];
  }
  if (type === 'integer' || type === 'number') {
    const input = h('input', {
      id,
      type: 'number',
      required,
      min: schema.minimum,
      max: schema.maximum,
      step: type === 'integer' ? 1 : 'any',
      value: scalar(value?.rawJSON ?? value) ?? schema.default ?? '',
    });
    return [input, () => (input.value === '' ? undefined : jsonNumber(input.value, type))];
  }
  if (type === 'string') {
    const original = String(scalar(value) ?? schema.default ?? '');
    const isLong = /[\r\n]/.test(original) || schema.maxLength > LONG_TEXT * 20 || /prompt|text|script/i.test(id);
    const properties = { id, required, maxlength: schema.maxLength, value: original };
    const input = isLong
      ? h('textarea', { rows: 4, ...properties })
      : h('input', { type: schema.format === 'uri' ? 'url' : 'text', ...properties });
    // The browser normalizes line breaks, so an unchanged field gives the original text.
    const shown = input.value;
    const text = () => (input.value === shown ? original : input.value);
    return [input, () => (text() === '' && !required && !schema.default ? undefined : JSON.stringify(text()))];
  }
  const text = value === undefined || (!required && JSON.stringify(value) === '{}') ? '' : JSON.stringify(value, null, 2);
  const area = h('textarea', {
    id,
    class: 'json',
    rows: Math.min(10, text.split('\n').length + 1),
    spellcheck: 'false',
    required,
    value: text,
  });
  return [area, () => (area.value.trim() === '' ? undefined : checkedJson(area.value))];
}

/** Converts the text of a number input, which may be ".5" or "007", to JSON. Plain digits are not rounded to a double. */
function jsonNumber(text, type) {
  if (/^-?\d+$/.test(text)) {
    return String(BigInt(text));
  }
  return type === 'number' && /^-?(0|[1-9]\d*)\.\d+$/.test(text) ? text : String(Number(text));
}

/** Validates JSON and returns the original text, so that large numbers lose no precision. */
export function checkedJson(text) {
  JSON.parse(text);
  return text;
}
