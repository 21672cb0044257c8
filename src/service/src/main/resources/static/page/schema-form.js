// A form for the payload of a work type, made from its JSON schema. What a schema says beyond simple members is left to
// the peer, which checks the payload and names what is wrong.

import { h } from './dom.js';

const LONG_TEXT = 200;

/** Whether a form can be made: the payload is an object with members that are known. */
export function hasForm(schema) {
  return typeof schema === 'object' && schema !== null && Object.keys(schema.properties ?? {}).length > 0;
}

/**
 * The fields, and what they hold.
 *
 * @return {{element, text: function(): string, mark: function(string, string): boolean}} text gives the payload as JSON, and
 *   throws a SyntaxError if a field that takes JSON holds none; mark shows an error at the member that a JSON pointer
 *   names, if there is one
 */
export function form(schema, example) {
  const given = typeof example === 'object' && example !== null && !Array.isArray(example) ? example : {};
  const fields = Object.entries(schema.properties).map(([name, member]) =>
    field(name, member === true ? {} : member, given[name], (schema.required ?? []).includes(name)));
  // Members of the example that the schema does not describe are kept as JSON.
  const rest = Object.fromEntries(Object.entries(given).filter(([name]) => !Object.hasOwn(schema.properties, name)));
  const further = schema.additionalProperties === false
    ? null
    : field('', { description: 'Further members, as a JSON object.' }, rest, false);
  return {
    element: h('div', { class: 'fields' }, fields.map(one => one.element), further?.element),
    text() {
      const members = fields.map(one => [one.name, one.read()]).filter(([, json]) => json !== undefined)
        .map(([name, json]) => `${JSON.stringify(name)}:${json}`);
      const object = further?.read()?.trim() ?? '{}';
      if (!object.startsWith('{')) {
        throw new SyntaxError('More must be an object, such as {"name": "value"}.');
      }
      const more = object.slice(1, -1).trim();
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

function field(name, schema, value, isRequired) {
  const id = 'field-' + (name || 'further');
  const [input, read] = control(id, schema, value, isRequired);
  const fault = h('span', { class: 'failure', id: id + '-fault' });
  input.setAttribute('aria-describedby', `${id}-hint ${id}-fault`);
  return {
    name,
    read,
    element: h('div', { class: input.type === 'checkbox' ? 'field check' : 'field' },
      h('label', { for: id }, name || 'More', isRequired && h('span', { class: 'quiet' }, ' (required)')),
      input,
      h('span', { class: 'hint', id: id + '-hint' }, schema.description),
      fault),
    mark(text) {
      fault.textContent = text;
      input.setAttribute('aria-invalid', 'true');
      input.focus();
    },
  };
}

/** The input of a member, and what reads it as JSON; undefined is a member that is left out. */
function control(id, schema, value, required) {
  const type = Array.isArray(schema.type) ? schema.type.find(one => one !== 'null') : schema.type;
  const options = schema.enum ?? schema.anyOf?.map(one => one.const).filter(one => one !== undefined);
  if (options?.length) {
    const select = h('select', { id, required }, !required && h('option', { value: '' }, ''),
      options.map((option, place) => h('option', { value: place, selected: option === (value ?? schema.default) }, String(option))));
    return [select, () => (select.value === '' ? undefined : JSON.stringify(options[select.value]))];
  }
  if (type === 'boolean') {
    const box = h('input', { id, type: 'checkbox', checked: value ?? schema.default });
    return [box, () => (box.checked || required || (value ?? schema.default) !== undefined ? String(box.checked) : undefined)];
  }
  if (type === 'integer' || type === 'number') {
    const input = h('input', { id, type: 'number', required, min: schema.minimum, max: schema.maximum,
      step: type === 'integer' ? 1 : 'any', value: value?.rawJSON ?? value ?? schema.default ?? '' });
    return [input, () => (input.value === '' ? undefined : String(/^-?\d+$/.test(input.value) ? BigInt(input.value) : Number(input.value)))];
  }
  if (type === 'string') {
    const isLong = String(value ?? '').includes('\n') || schema.maxLength > LONG_TEXT * 20 || /prompt|text|script/i.test(id);
    const properties = { id, required, maxlength: schema.maxLength, value: value ?? schema.default ?? '' };
    const input = isLong
      ? h('textarea', { rows: 4, ...properties })
      : h('input', { type: schema.format === 'uri' ? 'url' : 'text', ...properties });
    return [input, () => (input.value === '' && !required ? undefined : JSON.stringify(input.value))];
  }
  const text = value === undefined || (!required && JSON.stringify(value) === '{}') ? '' : JSON.stringify(value, null, 2);
  const area = h('textarea', { id, class: 'json', rows: Math.min(10, text.split('\n').length + 1), spellcheck: 'false', required, value: text });
  return [area, () => (area.value.trim() === '' ? undefined : checkedJson(area.value))];
}

/** JSON as it was written, so that long numbers stay what they are. */
export function checkedJson(text) {
  JSON.parse(text);
  return text;
}
