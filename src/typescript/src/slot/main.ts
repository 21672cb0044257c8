/**
 * A slot's process, which imports the tasks once and then runs their jobs. `grapevine work` starts it with the path of a
 * socket, and docs/develop/slots.md describes the messages.
 *
 * An `AsyncLocalStorage` tells which call has written a line. That is not always a running call, since a job can leave timers
 * behind, and the worker then keeps the line from later jobs. The same goes for all that bypasses `process.stdout`, because
 * loggers such as Pino write from a thread, often after their job has ended.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { existsSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { perform } from '../running/call.js';
import { Failure, failureOf, framesOf, traceOf } from '../running/failures.js';
import type { Value } from '../running/folder.js';
import { type Definition, declared } from '../task.js';
import { Connection, type Incoming, type Load, type Outgoing } from './connection.js';
import { load, notLoaded } from './loading.js';
import { type Log, routeOutput } from './output.js';
import { ProgressThrottle } from './progress.js';
import { readJob, type SlotAttempt, writeOutcome } from './values.js';

const SHUTDOWN_MILLIS = 2000;

interface Call {
  task: Definition;
  attempts: SlotAttempt[];
  aborter: AbortController;
  progress: ProgressThrottle;
  /** A call that several jobs share has none. */
  log?: Log;
}

const [current, running] = [new AsyncLocalStorage<Call>(), new Set<Call>()];
const connection = new Connection(process.argv.splice(1, Infinity, 'grapevine')[1], received, stop);
const writeToPipe = routeOutput(() => current.getStore()?.log);

let settings: Load;
let workingDirectory: string;
let state: 'loading' | 'serving' | 'stopping' | 'exiting' = 'loading';
let jobsStarted = 0;
let ownResources: number;
const arriving: SlotAttempt[] = [];

// The worker interrupts the whole process group, for the sake of a task's programs. Calls learn of it through the socket.
process.on('SIGINT', () => {}).on('SIGQUIT', () => {});
process.on('unhandledRejection', reason => unhandled('Unhandled rejection', reason));
process.on('uncaughtException', error => unhandled('Uncaught exception', error));

function received(head: Incoming, body: Buffer): void {
  if (head.is === 'load') {
    settings = head;
    ownResources = process.getActiveResourcesInfo().length;
    load(head, body).then(ready, failToLoad);
  } else if (head.is === 'job') {
    arriving.push(readJob(head, body));
    if (!head.more) start(declared.get(head.task) as Definition, arriving.splice(0));
  } else {
    connection.send([{ is: 'cancelling', id: head.id }]);
    for (const call of running) if (call.attempts.some(it => it.id === head.id)) abort(call);
  }
}

async function ready(message: Outgoing): Promise<void> {
  await setImmediate(); // Node.js reports unhandled rejections before this.
  if (state !== 'loading') return;
  state = 'serving';
  workingDirectory = process.cwd();
  writeToPipe(settings.marker);
  connection.send(message);
}

function failToLoad(error: unknown): void {
  if (state !== 'loading') return;
  writeToPipe(traceOf(error) + settings.marker);
  connection.send(notLoaded(error));
  stop();
}

function start(task: Definition, attempts: SlotAttempt[]): void {
  const progress = new ProgressThrottle((percent, message) => connection.send([{ is: 'progress', id: attempts[0].id, percent, message }]));
  const log = (text: string) => connection.send([{ is: 'log', id: attempts[0].id, text }]);
  const call = { task, attempts, aborter: new AbortController(), progress, log: attempts.length === 1 ? log : undefined };
  jobsStarted += attempts.length;
  running.add(call);
  const controls = {
    get signal() {
      return call.aborter.signal; // Node.js creates it on demand, which saves most jobs its cost.
    },
    progress: progress.report.bind(progress),
  };
  void current.run(call, async () => {
    const outcomes = await perform(task, attempts, controls);
    await setImmediate(); // A rejection that the function has left unhandled must still fail its job.
    answer(call, outcomes);
  });
}

function answer(call: Call, outcomes: (Value | Failure)[]): void {
  if (!running.delete(call)) return;
  call.progress.flush();
  if (running.size === 0 && hasLeftoverWork()) connection.send([{ is: 'lingering' }]);
  connection.send(...call.attempts.map((it, index) => writeOutcome(it, outcomes[index], settings.maxBody)));
  if (state === 'stopping') stop();
  // The task may have changed into its job's folder, which is about to be deleted.
  else if (running.size === 0 && existsSync(workingDirectory)) process.chdir(workingDirectory);
}

/** Whether anything besides the slot's own handles would keep Node.js from exiting. */
function hasLeftoverWork(): boolean {
  return process.getActiveResourcesInfo().filter(it => it !== 'Immediate').length > ownResources;
}

function abort(call: Call): void {
  current.run(call, () => call.aborter.abort(new DOMException('The job was cancelled or has timed out.', 'AbortError')));
}

/**
 * Ends all calls, since Node.js would exit now, and any of them may be waiting for the callback that threw. The callbacks of a
 * connection run in the context of the job that opened it, so the error's message is shown only to a process's sole job.
 */
function unhandled(kind: string, error: unknown): void {
  if (state === 'loading') {
    failToLoad(error);
    return;
  }
  connection.send([{ is: 'spoiled' }]);
  const origin = current.getStore();
  const isOwn = jobsStarted === 1 && origin && running.has(origin);
  if (!isOwn) {
    const context = origin ? `the job ${origin.attempts[0].job} of ${origin.task.name}` : 'no job';
    writeToPipe(`${kind} in the context of ${context}, so the process is replaced: ${traceOf(error)}`);
  }
  const hidden = `${kind} in this job's process. The worker's output has the message, since it may be about another job.`;
  const failure = isOwn ? failureOf(error, 'exception', `${kind}: `) : new Failure('exception', hidden, framesOf(error));
  for (const call of running) {
    abort(call);
    answer(call, Array(call.attempts.length).fill(failure));
  }
}

/** Exits once no call is running. An application that handles SIGTERM gets that first, to close what it has opened. */
function stop(): void {
  if (state === 'exiting') return;
  state = running.size > 0 ? 'stopping' : 'exiting';
  for (const call of running) abort(call);
  if (state === 'stopping') return;
  connection.close();
  setTimeout(process.exit, SHUTDOWN_MILLIS).unref();
  if (!current.exit(() => process.emit('SIGTERM', 'SIGTERM'))) process.exit();
}
