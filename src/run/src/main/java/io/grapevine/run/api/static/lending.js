// What the card of a machine says about lending. A machine announces that it lends, but only it knows to whom.

import { get } from '../api.js';
import { peerName } from '../format.js';
import { RUN } from './form.js';

export async function lendingNote({ signal, may }) {
  const [{ trusted }, terms] = await Promise.all([get('lenders', {}, signal), may('admin') && get('lending', {}, signal)]);
  return ({ self, peerId, workTypes }) => {
    if (self && terms) {
      const names = terms.to.map(id => (id === peerId ? 'itself' : peerName('', id)));
      return names.length ? `Lends to ${names.join(', ')}` : 'Does not lend';
    }
    if (!workTypes.includes(RUN)) {
      return workTypes.length > 0 && 'Does not lend'; // A machine that is off duty announces no work types.
    }
    return self ? 'Lends' : trusted.includes(peerId) ? 'Lends, and you trust it' : 'Lends, but is not trusted with your files';
  };
}
