// Asks for a key.

import { h, render } from './dom.js';

export function show(parent, failure, enter) {
  const key = h('input', { type: 'password', id: 'key', autocomplete: 'current-password', required: true });
  render(parent, h('form', {
    class: 'login',
    onsubmit: event => {
      event.preventDefault();
      enter(key.value.trim());
    },
  },
  h('h1', null, 'Log in'),
  h('p', null, 'This peer asks for a key. Its owner finds one in the file data/access.key.'),
  failure && h('p', { class: 'note bad', role: 'alert' }, failure),
  h('label', { for: 'key' }, 'Key'),
  key,
  h('button', { class: 'button' }, 'Log in')));
  key.focus();
}
