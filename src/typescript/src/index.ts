/** A client of Grapevine's REST API. It needs only `fetch`. */

import { asFile, BINARY, decode, digestOf, encode, type FileEntry, hasChanged, mayBeRounded, pack, type Payload, SMALL_BYTES } from './content.js';
// `npm run build` generates this module from the OpenAPI contract.
import type { components } from './contract.js';

export type { FileEntry };

const RETRY_MILLIS = 60_000;
const TEMPORARY = [429, 502, 503, 504];
const BULK_JOBS = 500;
const BULK_LENGTH = 4 << 20;
const DIGESTS_PER_CALL = 1000;
const MAX_INLINE_BYTES = 8 << 20;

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
  part: { number: number; files: string[] } | null;
  children: { total: number; running: number; succeeded: number; failed: number; lastStep: string | null } | null;
  finishedAt: string | null;
  waitsFor: string | null;
  /** The cause of that wait as a code, such as `NO_WORKER`. */
  waitCause: string | null;
  progress: Progress | null;
  attempts: { number: number; workerName: string | null; detail: string; stackTrace: string | null }[];
  failure: { code: string; detail: string; retryable: boolean; job?: string; stackTrace?: string } | null;
  /** `files` has the first 100 files, in whose places `json` has null. */
  result: { mediaType: string | null; size: number; json: unknown; files?: FileEntry[]; gone?: boolean } | null;
}

/** A call has failed. `status` is its HTTP status, if the peer has refused it. */
export class GrapevineError extends Error {
  override name = 'GrapevineError';
  /** The type of the peer's problem details (RFC 9457). */
  problem?: string;

  constructor(message: string, readonly status?: number, options?: ErrorOptions) {
    super(message, options);
  }
}

/** A job has ended without a result. */
export class JobFailed extends GrapevineError {
  override name = 'JobFailed';
  /** The worker's last stack trace, or an empty text. For a split job, it is that of the part which has failed. */
  readonly trace: string;
  /** The id of that part, or else of the job itself. */
  readonly failedJob: string;

  constructor(readonly job: JobState) {
    const trace = job.failure?.stackTrace ?? job.attempts.at(-1)?.stackTrace ?? '';
    super(`${job.failure?.detail} (job ${job.id} ended as ${job.status})${trace && `\n\nOn the worker:\n${trace}`}`);
    this.trace = trace;
    this.failedJob = job.failure?.job ?? job.id;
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
   * A `File` keeps its name. More than 64 KiB are not sent if the peer already has them from this client.
   * Throws a `TypeError` for a payload that would not arrive whole, such as a `Map` or NaN.
   */
  async submit<Result = unknown>(type: string, payload: unknown = null, options: SubmitOptions = {}): Promise<Job<Result>> {
    const { idempotencyKey, ...rest } = options;
    const body = encode(payload);
    const response = typeof body !== 'string'
      ? await this.#submitFiles(`queues/${encodeURIComponent(type)}/jobs?${query(rest)}`, body, idempotencyKey)
      : await this.request('jobs', submission(jobText(type, body, rest), idempotencyKey));
    const { id, duplicate } = await response.json();
    return new Job(this, id, duplicate);
  }

  async #submitFiles(path: string, payload: Payload, key: string = crypto.randomUUID()): Promise<Response> {
    const send = (references?: Map<Blob, string>) => {
      const { body, headers } = pack(payload, references);
      return this.request(path, { method: 'POST', headers: { ...headers, 'Idempotency-Key': key }, ...upload(body) });
    };
    try {
      return await send(await this.#references(payload.files.values()));
    } catch (error) {
      for (const file of payload.files.values()) {
        if (await hasChanged(file)) {
          throw new TypeError(`${(file as File).name ?? 'A file'} has changed while it was sent. Finish writing it first.`, { cause: error });
        }
      }
      if (!(error instanceof GrapevineError && error.problem?.endsWith('unknown-file'))) throw error;
      return send(); // The file has expired meanwhile, or a load balancer has chosen another peer.
    }
  }

  /**
   * Returns the digests of the files that a submission need not contain, because the peer has them. A very large file is
   * uploaded first, so that a repeated submission does not send it again.
   */
  async #references(files: Iterable<Blob>): Promise<Map<Blob, string>> {
    const uses = new Map<string, Blob[]>();
    for (const file of files) {
      const digest = file.size > SMALL_BYTES && await digestOf(file);
      if (digest) uses.set(digest, [...uses.get(digest) ?? [], file]);
    }
    for (const remaining = [...uses.keys()]; remaining.length > 0; ) {
      const body = JSON.stringify({ digests: remaining.splice(0, DIGESTS_PER_CALL) });
      const missing = await this.request('files/missing', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body });
      for (const digest of (await missing.json()).digests) {
        const [file, second] = uses.get(digest)!;
        if (second || file.size > MAX_INLINE_BYTES) {
          await this.request(`files/${digest}`, { method: 'PUT', headers: { 'Content-Type': BINARY }, ...upload(file) });
        } else {
          uses.delete(digest);
        }
      }
    }
    return new Map([...uses].flatMap(([digest, equal]) => equal.map(file => [file, digest] as const)));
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
      const encoded = encode(payload);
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
    const body = encode({ cron, zone, job: { type, payload, ...rest } });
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
        error.problem = problem?.type;
        pause = 1000 * Number(response.headers.get('Retry-After')) || pause;
      } catch (cause) {
        init.signal?.throwIfAborted();
        if ((cause as { cause?: Error }).cause?.name === 'NotReadableError') throw cause; // The fault is in a file.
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

  /**
   * Waits for the result, which is a value with a `File` in the place of each file, or a `Blob` for raw bytes. Throws
   * {@link JobFailed} if there is none, and a {@link GrapevineError} with the status 410 if retention has deleted a file.
   */
  async result(options: WaitOptions = {}): Promise<Result> {
    const { result } = await this.#awaitSuccess(options);
    const first = result?.files?.[0];
    if (result?.json != null && !first && !result.gone && !mayBeRounded(result.json)) return result.json as Result;
    const response = await this.#download('result', options.signal);
    const value = await decode(response, file => this.#file(file, options.signal));
    return (first && value instanceof Blob ? asFile(value, first.name, first.mediaType) : value) as Result;
  }

  /**
   * Waits as {@link result} does, and returns a response from which a large result can be streamed. For a value with
   * files within it, the response has `{ json, files }`. Pass one of those entries as `file` to stream that file.
   */
  async download({ file, ...options }: WaitOptions & { file?: FileEntry } = {}): Promise<Response> {
    await this.#awaitSuccess(options);
    return file ? this.#file(file, options.signal) : this.#download('result', options.signal);
  }

  async #file({ name, digest, gone }: FileEntry, signal?: AbortSignal): Promise<Response> {
    if (gone) throw new GrapevineError(`Retention has deleted the file ${name} of job ${this.id}. Submit the job again.`, 410);
    if (!/^[0-9a-f]{64}$/.test(digest)) throw new GrapevineError(`The file ${name} of job ${this.id} has a malformed digest.`);
    return this.#download(`files/${digest}?name=${encodeURIComponent(name)}`, signal);
  }

  /** Returns a response whose body continues with a range request if the connection breaks. */
  async #download(part: string, signal?: AbortSignal): Promise<Response> {
    const [client, path] = [this.#client, `${this.#path}/${part}`];
    // Any string of a result may look like a link, so files are taken only from the peer's own list.
    const headers = { Accept: 'application/vnd.grapevine.files+json, */*;q=0.1' };
    const first = await client.request(path, { signal, headers });
    let reader = first.body!.getReader();
    let [delivered, read] = [0, 0];
    const pull = async (body: ReadableStreamDefaultController<Uint8Array>) => {
      for (let deadline: number | undefined; ; ) {
        const next = await reader.read().catch(cause => {
          signal?.throwIfAborted();
          deadline ??= Date.now() + RETRY_MILLIS;
          if (Date.now() > deadline) throw new GrapevineError(`The download of ${path} keeps breaking off.`, undefined, { cause });
        });
        if (!next) {
          await sleep(200, signal);
          const rest = await client.request(path, { signal, headers: { ...headers, Range: `bytes=${delivered}-` } });
          reader = rest.body!.getReader();
          read = rest.status === 206 ? delivered : 0; // A proxy may ignore the range.
        } else if (next.done) {
          return body.close();
        } else if ((read += next.value.length) > delivered) {
          body.enqueue(next.value.subarray(delivered - read));
          delivered = read;
          return;
        }
      }
    };
    return new Response(new ReadableStream({ pull, cancel: reason => reader.cancel(reason) }), first);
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

  /** Takes the files of this finished job out of the quota, and lets the peer delete them when it needs the room. */
  async release(): Promise<void> {
    await this.#state();
    await this.#client.request(`${this.#path}/release`, { method: 'POST' });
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

function submission(body: string, key: string = crypto.randomUUID()): RequestInit {
  return { method: 'POST', body, headers: { 'Content-Type': 'application/json', 'Idempotency-Key': key } };
}

/**
 * The options of `fetch` for a body that may be large. Node.js would keep all of it in memory in case of a redirect, and
 * would give the peer only five minutes to store it. Only a dispatcher of undici, its HTTP library, can lift that limit.
 */
function upload(body: Blob): RequestInit {
  if (body.size <= MAX_INLINE_BYTES) return { body };
  const runtime = globalThis as any;
  const usual = runtime[Symbol.for(`undici.globalDispatcher.${parseInt(runtime.process?.versions?.undici) >= 8 ? 2 : 1}`)];
  const dispatcher = usual && { dispatch: (request: object, handler: object) => usual.dispatch({ ...request, headersTimeout: 0 }, handler) };
  return { body, redirect: 'error', window: null, dispatcher } as RequestInit;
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
