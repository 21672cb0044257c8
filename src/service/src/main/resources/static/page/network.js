// The machines and the work types that this peer knows, for all views.

import { get } from './api.js';
import { knownNames, peerName, sharedNames } from './format.js';
import { every, paced, updates } from './updates.js';

class Network extends EventTarget {
  machines = [];
  /** Offline members, most recently seen first. */
  off = [];
  types = [];
  isRead = false;
  #started = false;

  /** Starts polling for machines and work types. Machines announce themselves every few seconds. */
  start() {
    if (this.#started) {
      return;
    }
    this.#started = true;
    const { signal } = new AbortController();
    const read = paced(() => this.#read(), 1500, signal);
    read();
    every(5000, signal, read);
    updates.addEventListener('reload', read);
    updates.addEventListener('job', read);
  }

  async #read() {
    try {
      const [machines, members, types] = await Promise.all([get('workers', { limit: 1000 }), get('network/members'), get('work-types')]);
      const named = [...members.items, ...machines.items].filter(one => one.name);
      named.forEach(one => knownNames.set(one.peerId, one.name));
      sharedNames.clear();
      Map.groupBy(named, one => one.name).forEach((all, name) => all.some(one => one.peerId !== all[0].peerId) && sharedNames.add(name));
      this.machines = machines.items.sort(
        (one, other) =>
          other.self - one.self ||
          peerName(one.name, one.peerId).localeCompare(peerName(other.name, other.peerId), 'en', { numeric: true }),
      );
      const on = new Set(this.machines.map(one => one.peerId));
      // A member that has just connected counts as online, even before its first announcement.
      this.off = members.items
        .filter(one => !one.self && !on.has(one.peerId) && (one.lastSeen || !one.connected))
        .sort((one, other) => (other.lastSeen ?? '').localeCompare(one.lastSeen ?? ''));
      this.types = types.items;
      this.isRead = true;
      const self = this.machines.find(one => one.self);
      document.getElementById('self').textContent = self ? `Served by ${peerName(self.name, self.peerId)}, version ${self.version}` : '';
      this.dispatchEvent(new Event('change'));
    } catch {
      // Ignored. The next poll retries, and updates.js reports when the peer is offline.
    }
  }

  /** Resolves once the machines and work types have been loaded for the first time. */
  async whenRead() {
    if (!this.isRead) {
      await new Promise(resolve => this.addEventListener('change', resolve, { once: true }));
    }
  }

  /** Returns the names of all work types that this peer knows or that any machine offers. */
  typeNames() {
    const names = [...this.types.map(type => type.name), ...this.machines.flatMap(machine => machine.workTypes)];
    return [...new Set(names)].sort();
  }

  /** Returns the options of the type filter. The selected type is included even if it is unknown. */
  typeChoices(chosen) {
    return [...new Set([...this.typeNames(), ...(chosen ? [chosen] : [])])].map(name => [name, name]);
  }

  workerChoices(chosen) {
    const workers = this.machines.filter(one => one.load).map(one => [one.peerId, peerName(one.name, one.peerId)]);
    return chosen && !workers.some(([id]) => id === chosen) ? [...workers, [chosen, peerName('', chosen)]] : workers;
  }
}

export const network = new Network();
