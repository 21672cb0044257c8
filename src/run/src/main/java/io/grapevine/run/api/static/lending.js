// What the page says about lending. A machine announces that it lends, but only it knows to whom.

import { get } from '../api.js';
import { h } from '../dom.js';
import { peerName } from '../format.js';
import { network } from '../network.js';
import { copyable } from '../parts.js';
import { lineOf } from './command-line.js';

/** The work type of commands. */
export const RUN = 'run';

/** What to do if no machine is lent at all. One that lends only to others says so when it gets the offer. */
export function lendingAdvice() {
  const self = network.machines.find(one => one.self);
  return self && !network.machines.some(one => one.workTypes.includes(RUN)) && [
    h('p', { class: 'note warn' }, 'No machine is lent, or those that are lent are off. A command waits until one is there. On the machine that is to do the work, run:'),
    copyable(`grapevine lend --to ${lineOf([self.name ?? self.peerId])}`),
  ];
}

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
