// The event stream of all jobs. Views listen for "job" events, whose detail is the job, and for "reload" events, on which they reload their
// data. The stream is closed while the page is hidden, because browsers limit the number of connections per host.

import { follow, get } from './api.js';

const RETRY_FIRST = 1000;
const MAX_RETRY = 10000;
const PROBE_INTERVAL = 3000;
const PROBE_LIMIT = 5000;

class Updates extends EventTarget {
  /** Whether the peer is responding. Changes are dispatched as "online" and "offline" events. */
  isOnline = true;
  #source = null;
  #timer = 0;
  #backoff = RETRY_FIRST;
  #isStarted = false;

  /** Opens the stream, and reconnects whenever it fails, until the session expires. */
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
        this.#backoff = RETRY_FIRST;
        this.#setOnline(true);
      }
      this.#emit(name, data);
    }).then(() => {
      if (!source.signal.aborted) {
        this.#close();
        this.#timer = setTimeout(() => this.#check(), this.#backoff);
        this.#backoff = Math.min(this.#backoff * 2, MAX_RETRY);
      }
    });
  }

  /** Reconnects after a stream failure, unless a probe shows that the session has expired. */
  async #check() {
    if ((await this.#probe()) !== 401) {
      this.#open();
    }
  }

  /** Probes the peer periodically. If it is frozen, asleep or partitioned, the connection stays open and the stream merely appears idle. */
  async #watch() {
    if (this.#source) {
      await this.#probe();
    }
    setTimeout(() => this.#watch(), PROBE_INTERVAL);
  }

  /** Checks whether the peer responds, updates "isOnline", and returns the HTTP status. */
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
      this.#emit(isOnline ? 'online' : 'offline');
    }
  }

  #close() {
    clearTimeout(this.#timer);
    this.#source?.abort();
    this.#source = null;
  }

  #emit(name, detail) {
    this.dispatchEvent(new CustomEvent(name, { detail }));
  }
}

export const updates = new Updates();

/** Throttles an action. The returned function schedules it to run at most once per "interval" milliseconds. */
export function paced(action, interval, signal) {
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
      timer = setTimeout(run, Math.max(0, last + interval - performance.now()));
    }
  };
}

/** Runs an action periodically until the signal is aborted. Runs are skipped while the page is hidden or the peer is offline. */
export function every(interval, signal, action) {
  const timer = setInterval(() => document.hidden || !updates.isOnline || action(), interval);
  signal.addEventListener('abort', () => clearInterval(timer));
}
