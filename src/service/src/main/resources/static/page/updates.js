// The event stream of all jobs. Views listen for "job", with the job as detail, and for "reload", after which they read
// again what they show.
// The stream is closed while the page is hidden: browsers open only few connections to a peer.

import { follow, get } from './api.js';

const RETRY_FIRST = 1000;
const MAX_RETRY = 10000;
const PROBE_PAUSE = 3000;
const PROBE_LIMIT = 5000;

class Updates extends EventTarget {
  /** Whether the peer answers. "online" and "offline" announce a change. */
  isOnline = true;
  #source = null;
  #timer = 0;
  #pause = RETRY_FIRST;
  #isStarted = false;

  /** Opens the stream, and opens it again whenever it breaks, until the login has ended. */
  start() {
    if (this.#isStarted) {
      this.#open();
      return;
    }
    this.#isStarted = true;
    document.addEventListener('visibilitychange', () => (document.hidden ? this.#close() : this.#open()));
    addEventListener('pagehide', () => this.#close());
    addEventListener('pageshow', () => this.#open());
    this.#open();
    this.#watch();
  }

  #open() {
    if (this.#source || document.hidden) {
      return;
    }
    clearTimeout(this.#timer);
    const source = new AbortController();
    this.#source = source;
    follow('jobs/events', source.signal, (name, data) => {
      if (name === 'reload') {
        this.#pause = RETRY_FIRST;
        this.#setOnline(true);
      }
      this.#tell(name, data);
    }).then(() => {
      if (!source.signal.aborted) {
        this.#close();
        this.#timer = setTimeout(() => this.#check(), this.#pause);
        this.#pause = Math.min(this.#pause * 2, MAX_RETRY);
      }
    });
  }

  /** A broken stream does not say why: the peer may be gone, or the login may have ended. */
  async #check() {
    if ((await this.#probe()) !== 401) {
      this.#open();
    }
  }

  /** A peer that is frozen, asleep or cut off breaks no connection: its stream only seems quiet. */
  async #watch() {
    if (this.#source) {
      await this.#probe();
    }
    setTimeout(() => this.#watch(), PROBE_PAUSE);
  }

  /** Finds out whether the peer answers, and gives the status of the answer. */
  async #probe() {
    const status = await get('session', {}, AbortSignal.timeout(PROBE_LIMIT)).then(
      () => 200,
      problem => problem.status,
    );
    this.#setOnline(status === 200 || status === 401);
    return status;
  }

  #setOnline(isOnline) {
    if (isOnline !== this.isOnline) {
      this.isOnline = isOnline;
      this.#tell(isOnline ? 'online' : 'offline');
    }
  }

  #close() {
    clearTimeout(this.#timer);
    this.#source?.abort();
    this.#source = null;
  }

  #tell(name, detail) {
    this.dispatchEvent(new CustomEvent(name, { detail }));
  }
}

export const updates = new Updates();

/** Runs an action, and again when it is called again meanwhile, with a pause between the runs. */
export function paced(action, pause, signal) {
  let timer = 0;
  let last = -Infinity;
  const run = () => {
    timer = 0;
    last = performance.now();
    if (!signal.aborted) {
      action();
    }
  };
  return () => {
    if (!timer) {
      timer = setTimeout(run, Math.max(0, last + pause - performance.now()));
    }
  };
}

/** Runs an action again and again until the signal ends it; not while the page is hidden or the peer is gone. */
export function every(pause, signal, action) {
  const timer = setInterval(() => document.hidden || !updates.isOnline || action(), pause);
  signal.addEventListener('abort', () => clearInterval(timer));
}
