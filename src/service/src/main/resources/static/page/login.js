// The login form, which asks for an API key.

import { isDashboard } from './dashboard.js';
import { h } from './dom.js';

export function show(parent, failure, enter) {
  const key = h('input', { type: 'password', id: 'key', autocomplete: 'current-password', required: true });
  // Replace the form instead of updating it, so that a rejected key is cleared from the field.
  parent.replaceChildren(
    h(
      'form',
      {
        class: 'login',
        onsubmit: event => {
          event.preventDefault();
          enter(key.value.trim());
        },
      },
      h('h1', null, 'Log in'),
      isDashboard
        ? h(
            'p',
            null,
            'Enter the key from the file ',
            h('code', null, 'dashboard.key'),
            ', whose path is in the log of the application, or from the setting ',
            h('code', null, 'grapevine.dashboard.key'),
            '.',
          )
        : [
            h('p', null, 'If this peer is yours, run ', h('code', null, 'grapevine open'), ' on its machine, and follow the link.'),
            h('p', null, 'Otherwise enter the key that its owner gave you. Never enter the key of an administrator.'),
          ],
      failure && h('p', { class: 'note bad', role: 'alert' }, failure),
      h('label', { for: 'key' }, 'Key'),
      key,
      h('button', { class: 'button' }, 'Log in'),
    ),
  );
  key.focus();
}
