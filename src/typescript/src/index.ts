/** A client of Grapevine's REST API. It needs only `fetch`. */

import { decode, encode, mayBeRounded, type Raw } from './content.js';
// `npm run build` generates this module from the OpenAPI contract.
import type { components } from './contract.js';

const RETRY_MILLIS = 60_000;
const TEMPORARY = [429, 502, 503, 504];
const BULK_JOBS = 500;
const BULK_LENGTH = 4 << 20;

/** The options of a job, as in the REST API. Durations are texts such as `30s` or `PT30S`. */
export type JobOptions = Omit<components['schemas']['JobSubmission'], 'type' | 'payload' | 'payloadFrom'>;

export interface SubmitOptions extends JobOptions {
  /** The same key gives the same job, also after a restart of your program. */
  idempotencyKey?: string;
}

export interface Progress {
  percent: number;
  message: string;
}

export interface WaitOptions {
  onProgress?: (progress: Progress) => void;
  /** Ends the wait, but does not cancel the job. */
  signal?: AbortSignal;
}

/** The main members of a job in the REST API. */
export interface JobState {
  id: string;
  type: string;
  status: string;
  payloadFrom: string | null;
  retriedBy: string | null;
  workerName: string | null;
  parent: string | null;
  children: { total: number; running: number; succeeded: number; failed: number; lastStep: string | null } | null;
  finishedAt: string | null;
  waitsFor: string | null;
  progress: Progress | null;
  attempts: { number: number; workerName: string | null; detail: string; stackTrace: string | null }[];
  failure: { code: string; detail: string; retryable: boolean } | null;
  result: { mediaType: string | null; size: number; json: unknown } | null;
}

/** A call has failed. `status` is its HTTP status, if the peer has refused it. */
export class GrapevineError extends Error {
  override name = 'GrapevineError';

  constructor(message: string, readonly status?: number, options?: ErrorOptions) {
    super(message, options);
  }
}

/** A job has ended without a result. */
export class JobFailed extends GrapevineError {
  override name = 'JobFailed';
  /** The worker's last stack trace, or an empty text. */
  readonly trace: string;

  constructor(readonly job: JobState) {
    const trace = job.attempts.at(-1)?.stackTrace ?? '';
    super(`${job.failure?.detail} (job ${job.id} ended as ${job.status})${trace && `\n\nOn the worker:\n${trace}`}`);
    this.trace = trace;
  }
}

/**
 * Submits jobs to a peer. While the peer is away or busy, a call is repeated for a minute, and then throws a
 * {@link GrapevineError}. A submission keeps its idempotency key meanwhile, so it stays one job.
 */
export class Client {
  readonly url: string;
  readonly #key: string | undefined;

  /** The defaults are GRAPEVINE_URL and GRAPEVINE_KEY, and then http://localhost:8080. */
  constructor({ url, key }: { url?: string; key?: string } = {}) {
    const env = (globalThis as { process?: { env: Record<string, string | undefined> } }).process?.env;
    this.url = (url || env?.GRAPEVINE_URL || 'http://localhost:8080').replace(/\/+$/, '');
    this.#key = key || env?.GRAPEVINE_KEY;
  }

  /**
   * Submits a job. The content of a `Blob`, an `ArrayBuffer` or a `Uint8Array` is sent, also from within other values.
   * Throws a `TypeError` for a payload that would not arrive whole, such as a `Map` or NaN.
   */
  async submit<Result = unknown>(type: string, payload: unknown = null, options: SubmitOptions = {}): Promise<Job<Result>> {
    const { idempotencyKey, ...rest } = options;
    const body = await encode(payload);
    const response = typeof body !== 'string'
      ? await this.request(`queues/${encodeURIComponent(type)}/jobs?${query(rest)}`, submission(body, idempotencyKey))
      : await this.request('jobs', submission(jobText(type, body, rest), idempotencyKey));
    const { id, duplicate } = await response.json();
    return new Job(this, id, duplicate);
  }

  /** Submits a job for each payload, hundreds in one call. If a call fails, the earlier jobs stay. */
  async submitMany<Result = unknown>(type: string, payloads: Iterable<unknown>, options: JobOptions = {}): Promise<Job<Result>[]> {
    const jobs: Job<Result>[] = [];
    const bodies: string[] = [];
    let length = 0;
    const flush = async () => {
      if (bodies.length === 0) return;
      const response = await this.request('jobs/bulk', submission(`{"jobs":[${bodies.splice(0)}]}`));
      for (const { id, duplicate } of (await response.json()).items) jobs.push(new Job(this, id, duplicate));
      length = 0;
    };
    for (const payload of payloads) {
      const encoded = await encode(payload);
      const body = typeof encoded === 'string' ? jobText(type, encoded, options) : '';
      if (!body || bodies.length === BULK_JOBS || length + body.length > BULK_LENGTH) await flush();
      if (!body || body.length > BULK_LENGTH) {
        jobs.push(await this.submit(type, payload, options));
      } else {
        bodies.push(body);
        length += body.length;
      }
    }
    await flush();
    return jobs;
  }

  /** Creates or replaces a schedule, which submits a job with a JSON payload at each tick. */
  async schedule(name: string, cron: string, type: string, payload: unknown = null, options: JobOptions & { zone?: string } = {}): Promise<void> {
    const { zone = 'UTC', ...rest } = options;
    const body = await encode({ cron, zone, job: { type, payload, ...rest } });
    if (typeof body !== 'string') throw new TypeError('The payload of a schedule cannot have files.');
    const headers = { 'Content-Type': 'application/json' };
    await (await this.request(`schedules/${encodeURIComponent(name)}`, { method: 'PUT', headers, body })).text();
  }

  /** Deletes a schedule. */
  async unschedule(name: string): Promise<void> {
    await this.request(`schedules/${encodeURIComponent(name)}`, { method: 'DELETE' });
  }

  /** Returns the job with this id, without asking the peer. */
  job<Result = unknown>(id: string): Job<Result> {
    return new Job(this, id);
  }

  /** Makes any call below `/api/v1/` that is safe to repeat, and returns its successful response. */
  async request(path: string, init: RequestInit = {}): Promise<Response> {
    const url = new URL(`${this.url}/api/v1/${path}`);
    const headers = new Headers(init.headers);
    if (this.#key) headers.set('Authorization', `Bearer ${this.#key}`);
    let deadline: number | undefined;
    for (let pause = 200; ; pause = Math.min(2 * pause, 5000)) {
      let error: GrapevineError;
      try {
        const response = await fetch(url, { ...init, headers });
        if (response.ok) return response;
        const problem = await response.json().catch(() => null);
        error = new GrapevineError(problem?.detail ?? `${url} answered ${response.status}.`, response.status);
        pause = 1000 * Number(response.headers.get('Retry-After')) || pause;
      } catch (cause) {
        init.signal?.throwIfAborted();
        error = new GrapevineError(`The peer at ${this.url} cannot be reached.`, undefined, { cause });
      }
      deadline ??= Date.now() + RETRY_MILLIS;
      if ((error.status && !TEMPORARY.includes(error.status)) || Date.now() + pause > deadline) throw error;
      await sleep(pause, init.signal);
    }
  }
}

/** A job that was submitted. If it has been retried, its methods follow it to the latest retry. */
export class Job<Result = unknown> {
  readonly #client: Client;
  /** The id of the latest retry that is known. */
  #latest: string;

  /** @param duplicate Whether the job existed already: by its key, or because the client had to repeat the call. */
  constructor(client: Client, readonly id: string, readonly duplicate = false) {
    this.#client = client;
    this.#latest = id;
  }

  get #path(): string {
    return `jobs/${encodeURIComponent(this.#latest)}`;
  }

  async state(): Promise<JobState> {
    return this.#state();
  }

  /** Yields the states of the children that exist so far, with the last step, the newest first. */
  async *children(): AsyncGenerator<JobState> {
    const parameters = new URLSearchParams({ parent: (await this.#state()).id, limit: '200' });
    for (;;) {
      const { items, nextCursor } = await (await this.#client.request(`jobs?${parameters}`)).json();
      yield* items;
      if (!nextCursor) return;
      parameters.set('cursor', nextCursor);
    }
  }

  /**
   * Submits a job whose payload is the result of this one, without waiting for that. If this job fails, the new one is
   * cancelled, and its `result` throws the error of this one.
   */
  async pipe<Next = unknown>(type: string, { idempotencyKey, ...rest }: SubmitOptions = {}): Promise<Job<Next>> {
    await this.#state();
    const body = JSON.stringify({ type, payloadFrom: this.#latest, ...rest });
    const response = await this.#client.request('jobs', submission(body, idempotencyKey));
    return this.#client.job((await response.json()).id);
  }

  /** Waits for the result, which is a value, perhaps with files in it, or a `Blob`. Throws {@link JobFailed} if there is none. */
  async result(options: WaitOptions = {}): Promise<Result> {
    const { result } = await this.#awaitSuccess(options);
    if (result?.json != null && !mayBeRounded(result.json)) return result.json as Result;
    return await decode(await this.download(options)) as Result;
  }

  /** Waits as {@link result} does, and returns a response from which a large result can be streamed. */
  async download(options: WaitOptions = {}): Promise<Response> {
    await this.#awaitSuccess(options);
    return this.#client.request(`${this.#path}/result`, { signal: options.signal });
  }

  /** Returns the last 64 KiB of each attempt's log. */
  async log(): Promise<string> {
    await this.#state();
    return (await this.#client.request(`${this.#path}/log`)).text();
  }

  /** Yields the log in pieces as it is written, until the job ends. */
  async *followLog(): AsyncGenerator<string> {
    await this.#state();
    const response = await this.#client.request(`${this.#path}/log?follow=true`);
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    try {
      for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
    } finally {
      await reader.cancel();
    }
  }

  /** Cancels the job. Returns false if it had ended already. */
  async cancel(): Promise<boolean> {
    const asked = this.#latest;
    try {
      await (await this.#client.request(`${this.#path}/cancel`, { method: 'POST' })).text();
      return true;
    } catch (error) {
      if (!(error instanceof GrapevineError && error.status === 409)) throw error;
      await this.#state();
      return this.#latest !== asked && this.cancel();
    }
  }

  async #awaitSuccess({ onProgress, signal }: WaitOptions): Promise<JobState> {
    const headers = { Prefer: `wait=${onProgress ? 1 : 20}` };
    for (let reported = ''; ; await sleep(50)) {
      const state = await this.#state({ headers, signal });
      if (state.status === 'SUCCEEDED') return state;
      if (state.finishedAt) throw new JobFailed(state);
      if (state.progress && JSON.stringify(state.progress) !== reported) {
        reported = JSON.stringify(state.progress);
        onProgress?.(state.progress);
      }
    }
  }

  async #state(init?: RequestInit): Promise<JobState> {
    const state: JobState = await (await this.#client.request(this.#path, init)).json();
    if (!state.retriedBy) return state;
    this.#latest = state.retriedBy;
    return this.#state(init);
  }
}

function jobText(type: string, payload: string, options: JobOptions): string {
  return `${JSON.stringify({ type, ...options }).slice(0, -1)},"payload":${payload}}`;
}

function submission(body: string | Raw, key: string = crypto.randomUUID()): RequestInit {
  const { type, content } = typeof body === 'string' ? { type: 'application/json', content: body } : body;
  return { method: 'POST', body: content, headers: { 'Content-Type': type, 'Idempotency-Key': key } };
}

function query({ labels, workers, readers, ...options }: JobOptions): URLSearchParams {
  const parameters = new URLSearchParams(Object.entries(labels ?? {}).map(label => ['label', label.join('=')]));
  for (const [name, values] of Object.entries({ ...options, worker: workers, reader: readers })) {
    for (const value of [values ?? []].flat()) {
      parameters.append(name, typeof value === 'object' ? JSON.stringify(value) : String(value));
    }
  }
  return parameters;
}

/** Ends early at the signal, whose reason the next call then throws. */
function sleep(millis: number, signal?: AbortSignal | null): Promise<void> {
  return new Promise(resolve => {
    const timer = setTimeout(end, millis);
    signal?.addEventListener('abort', end);
    function end() {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    }
  });
}
