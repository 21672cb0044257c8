"""The living workers of an executor, and the threads that feed them.

The manager thread owns the scheduler and all state. Other threads only post tasks to it, so Ctrl+C in `submit` cannot
leave anything half done. The delivery thread does all that may run the user's code: it unpickles results, repeats
prints, and completes futures, which runs their callbacks. So a callback may cancel, submit or shut down.
"""

from __future__ import annotations

import contextlib
import functools
import logging
import os
import queue
import signal
import sys
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import BrokenExecutor, CancelledError
from typing import Any

from . import _buffers
from . import _protocol as protocol
from ._call import Call, CallFuture, log_levels, remote_error, show
from ._code import Code
from ._peer import GrapevineError
from ._protocol import Message, Setup
from ._remote import Cause, Ended, Event, Placed, RemoteWorker, Waiting
from ._run import Launcher
from ._scheduler import Scheduler, Worker

#: While the pool has a worker, calls must wait this long before it asks for more. A short burst is over by then.
_GROWTH_DELAY_SECONDS = 0.25
#: The longest time for which calls wait for the machine that has their large buffer, and how often that is reviewed.
_RESERVATION_SECONDS_MAX = 2
_REVIEW_SECONDS = 0.05
_LOSSES_MAX = 3
_EVENTS_PER_PLAN = 200

#: With this many deliveries outstanding, further prints are not read.
_DELIVERIES_MAX = 1000

_log = logging.getLogger("grapevine")


class Pool:
    """Runs calls on workers that it starts and stops.

    Args:
        setup: What each worker does first.
    """

    def __init__(self, launcher: Launcher, max_workers: int, setup: Setup) -> None:
        self.pid = os.getpid()
        self._launcher = launcher
        self.setup = setup
        self._inbox: queue.SimpleQueue[Callable[[], object]] = queue.SimpleQueue()
        self._deliveries: queue.SimpleQueue[Callable[[], object] | None] = queue.SimpleQueue()
        self._calls: dict[int, Call] = {}
        self._lock = threading.RLock()
        self._is_shut_down = False
        self._broken: BaseException | None = None
        self._closed = threading.Event()

        # Only the manager thread uses these.
        self._scheduler: Scheduler[Call] = Scheduler(max_workers)
        self._remotes: dict[Worker[Call], RemoteWorker] = {}
        #: The code of the last call that each worker was sent.
        self._codes: dict[Worker[Call], Code] = {}
        #: The threads that wait until no worker is left.
        self._dismissals: list[threading.Event] = []
        self._names: dict[str | None, str] = {}
        self._noted: set[str] = set()
        self._reserved_at: dict[str, float] = {}
        self._backlog_since = 0.0
        self._start_failure: BaseException | None = None
        self._is_draining = self._has_explained = False

        self._deliverer = threading.Thread(target=self._deliver_all, name="grapevine-delivery", daemon=True)
        self._deliverer.start()
        threading.Thread(target=self._manage, name="grapevine-manager", daemon=True).start()
        open_pools.add(self)

    def submit(self, call: Call) -> None:
        """Queues a call. Raises `BrokenExecutor`, or `RuntimeError` after `shutdown`."""
        with self._lock:
            if self._broken:
                raise BrokenExecutor(*self._broken.args) from self._broken.__cause__
            if self._is_shut_down:
                raise RuntimeError("cannot schedule new futures after shutdown")
            self._calls[call.number] = call
            self._post(self._enqueue, call)

    def withdraw(self, number: int) -> None:
        """Takes a call out of the queue, or asks its worker to give it back."""
        self._post(self._withdraw, number)

    def interrupt(self, future: CallFuture) -> None:
        """Cancels a call, and interrupts it if it has started. It does not wait."""
        if not future._cancel():
            self._post(self._interrupt, future)

    def await_plan(self) -> None:
        """Returns when the calls that were submitted so far have gone to the idle workers, or after a second."""
        planned = threading.Event()
        if self._calls:
            self._post(self._carry_out_plan)
            self._post(planned.set)
            planned.wait(1)

    @property
    def has_open_calls(self) -> bool:
        return bool(self._calls)

    def dismiss_workers(self) -> None:
        """Waits until no call is open, all workers have ended, and their files are here. Later calls get new ones."""
        done = threading.Event()
        self._post(self._dismissals.append, done)
        while not done.wait(1) and not self._closed.is_set():
            pass

    def shutdown(self, *, cancel_futures: bool = False) -> None:
        """Takes no more calls, and stops the workers when the calls are done."""
        with self._lock:
            self._is_shut_down = True
        if cancel_futures:
            for call in reversed(self._calls.copy().values()):
                call.future._cancel()
        self._post(self._drain)

    def terminate(self) -> None:
        """Takes no more calls, and ends all calls and workers."""
        self.shutdown(cancel_futures=True)
        self._post(self._abort, CancelledError())

    def join(self) -> None:
        """Waits until all futures are done and all jobs are over, except in a callback, which would block that."""
        if threading.current_thread() is not self._deliverer:
            self._closed.wait()

    def _post(self, task: Callable[..., object], *arguments: Any) -> None:
        self._inbox.put(functools.partial(task, *arguments))

    def _deliver(self, task: Callable[..., object], *arguments: Any) -> None:
        self._deliveries.put(functools.partial(task, *arguments))

    def _deliver_all(self) -> None:
        while task := self._deliveries.get():
            try:
                task()
            except BaseException:
                _log.exception("The output or the result of a call could not be delivered.")
            del task  # It may hold a large result.
        open_pools.discard(self)
        self._closed.set()

    def _manage(self) -> None:
        while not self._is_draining or self._remotes or self._scheduler.has_work:
            try:
                with contextlib.suppress(queue.Empty):
                    self._inbox.get(timeout=_REVIEW_SECONDS if self._scheduler.reserved else None)()
                for _ in range(min(self._inbox.qsize(), _EVENTS_PER_PLAN)):
                    self._inbox.get()()
                self._end_reservations()
                self._carry_out_plan()
            except Exception as error:
                self._break("The pool has failed.", error)
        self._launcher.close()
        self._deliveries.put(None)

    def _carry_out_plan(self) -> None:
        levels = b""
        for action in self._scheduler.plan():
            if action.verb == "start":
                self._start(action.worker)
            elif action.verb == "stop":
                self._remotes[action.worker].stop()
            else:
                levels = levels or log_levels()
                self._begin_first(action.worker)
                previous = [self._codes.get(action.worker), *(call.code for call in action.tasks)]
                self._codes[action.worker] = action.tasks[-1].code
                self._remotes[action.worker].send(
                    [it.message(levels, code) for it, code in zip(action.tasks, previous)]
                )
                self._send_aborts(action.worker, action.tasks)
        if (self._is_draining or self._dismissals) and not self._scheduler.has_work:
            for worker in list(self._scheduler.workers):
                self._dismiss(worker)
            while self._dismissals and not self._remotes:
                self._dismissals.pop().set()

    def _end_reservations(self) -> None:
        """After a buffer has arrived, its calls wait for that machine about as long as a second transfer would take."""
        now = time.monotonic()
        for buffer, machine in list(self._scheduler.reserved.items()):
            began = self._reserved_at.setdefault(buffer, now)
            asked = [remote.transfers.asked_at for it, remote in self._remotes.items() if it.machine == machine]
            transfer_seconds = max([began, *asked]) - began
            if now - began > min(2 * transfer_seconds + _GROWTH_DELAY_SECONDS, _RESERVATION_SECONDS_MAX):
                del self._reserved_at[buffer]
                self._scheduler.spread(buffer)

    def _start(self, worker: Worker[Call]) -> None:
        is_growth = self._scheduler.has_ready_worker
        delay = self._backlog_since + _GROWTH_DELAY_SECONDS - time.monotonic() if is_growth else 0
        remote = RemoteWorker(self._launcher, worker.avoided, max(delay, 0), functools.partial(self._report, worker))
        self._remotes[worker] = remote
        remote.send([Message(protocol.SETUP, (self.setup, log_levels()))])

    def _enqueue(self, call: Call) -> None:
        if not self._scheduler.has_work:
            self._backlog_since = time.monotonic()
        if call.number in self._calls:
            self._scheduler.submit(call)

    def _withdraw(self, number: int) -> None:
        if call := self._calls.get(number):
            if holder := next((it for it in self._scheduler.workers if call in it.tasks), None):
                self._remotes[holder].send([Message(protocol.RECALL)])
            elif call.future._release():
                self._drop(call)

    def _interrupt(self, future: CallFuture) -> None:
        if (call := self._calls.get(future._number)) and call.future is future:
            call.is_aborted = True
            for worker in self._scheduler.workers:
                self._send_aborts(worker, [call] if call in worker.tasks else [])

    def _send_aborts(self, worker: Worker[Call], calls: Sequence[Call]) -> None:
        if aborts := [Message(protocol.ABORT, (call.number,)) for call in calls if call.is_aborted]:
            self._remotes[worker].send(aborts)

    def _drop(self, call: Call) -> None:
        self._scheduler.withdraw(call)
        del self._calls[call.number]
        self._deliver(call.future._cancel)

    def _drain(self) -> None:
        self._is_draining = True

    def _abort(self, error: BaseException) -> None:
        self._is_draining = True
        for worker in list(self._scheduler.workers):
            for call in worker.tasks:
                call.future._begin()
            self._scheduler.ended(worker)
        for remote in self._remotes.values():
            remote.stop(at_once=True)
        for call in self._calls.copy().values():
            self._scheduler.withdraw(call)
            self._fail(call, error)

    def _break(self, text: str, cause: BaseException | None) -> None:
        error = BrokenExecutor(text)
        error.__cause__ = cause
        with self._lock:
            self._broken = error
        self._abort(error)

    def _fail(self, call: Call, error: BaseException) -> None:
        del self._calls[call.number]
        self._deliver(call.future._fail, error)

    def _report(self, worker: Worker[Call], event: Event) -> None:
        """Runs on the thread that reads from the worker, and pauses it while this process lags behind the prints."""
        self._post(self._handle, worker, event)
        if isinstance(event, list) and event[-1].kind in protocol.OUTPUT:
            while self._deliveries.qsize() > _DELIVERIES_MAX:
                time.sleep(0.05)

    def _handle(self, worker: Worker[Call], event: Event) -> None:
        if isinstance(event, Ended):
            if (machine := self._remotes.pop(worker).finished_on) and event.loss:
                text = f"Files that finished calls may have written on {machine} did not come back. {event.loss}"
                lost_files.setdefault(self, text)
                self._deliver(lambda: print(f"grapevine: {text}", file=sys.stderr))
            self._codes.pop(worker, None)
            if not self._remotes:
                _buffers.store.forget_recent()
        if isinstance(event, list):
            for message in event:
                self._receive(worker, message)
        elif worker not in self._scheduler.workers:
            return
        elif isinstance(event, Placed):
            self._has_explained = True
            self._names[event.machine_id] = event.machine
            self._scheduler.placed(worker, event.machine_id)
        elif isinstance(event, Waiting):
            if not self._has_explained:
                self._has_explained = True
                self._deliver(lambda: print(f"grapevine: the calls wait. {event.reason}", file=sys.stderr))
        else:
            self._end(worker, event)

    def _receive(self, worker: Worker[Call], message: Message) -> None:
        if message.kind in protocol.OUTPUT:
            running = next(iter(worker.tasks), None)
            self._deliver(show, message, running and running.future)
        elif worker not in self._scheduler.workers:
            return
        elif message.kind in (protocol.RETURNED, protocol.RAISED):
            self._finish(worker, self._calls[message.fields[0]], message)
        elif message.kind == protocol.READY:
            self._scheduler.ready(worker)
            self._note(self._names[worker.machine], message.fields[0])
        elif message.kind == protocol.RELEASED:
            calls = [self._calls[number] for number in message.fields[0]]
            self._scheduler.released(worker, calls)
            self._requeued(calls)
        elif message.kind == protocol.LEAVING:
            self._dismiss(worker)
        elif message.kind == protocol.CRASHED:
            self._crashed(worker, *message.fields)
        elif message.kind == protocol.BROKEN:
            self._initializer_failed(worker, message)

    def _note(self, machine: str, text: str) -> None:
        """Says once for each machine how its environment differs from the caller's."""
        if text and machine not in self._noted:
            self._noted.add(machine)
            self._deliver(lambda: print(f"grapevine: {machine}: {text}", file=sys.stderr))

    def _finish(self, worker: Worker[Call], call: Call, outcome: Message) -> None:
        machine = self._names[worker.machine]
        call.future._begin()
        if outcome.kind == protocol.RAISED and outcome.fields[-1]:
            call.missing_module = (outcome, machine)
            self._scheduler.unsuited(worker, call)
        else:
            self._scheduler.finished(worker, call, outcome.fields[1] if outcome.kind == protocol.RETURNED else None)
            del self._calls[call.number]
            self._remotes[worker].finished_on = machine
            self._deliver(call.future._complete, outcome, machine)
        self._begin_first(worker)

    @staticmethod
    def _begin_first(worker: Worker[Call]) -> None:
        if worker.tasks:
            next(iter(worker.tasks)).future._begin()

    def _requeued(self, calls: list[Call]) -> None:
        for call in calls:
            if call.future._release():
                self._drop(call)

    def _dismiss(self, worker: Worker[Call]) -> None:
        """Stops a worker that has started none of the calls that it still holds."""
        calls = list(worker.tasks)
        self._scheduler.ended(worker)
        self._requeued(calls)
        self._remotes[worker].stop()

    def _crashed(self, worker: Worker[Call], number: int | None, code: int, errors: str) -> None:
        error = GrapevineError(f"{_describe_exit(code, self._names[worker.machine])}\n{errors}".rstrip())
        if number is None:
            self._break("The initializer of a worker has crashed.", error)
        else:
            self._scheduler.finished(worker, self._calls[number], None)
            self._fail(self._calls[number], CancelledError() if self._calls[number].is_aborted else error)
            self._begin_first(worker)

    def _initializer_failed(self, worker: Worker[Call], failure: Message) -> None:
        machine = self._names[worker.machine]
        error = BrokenExecutor(f"The initializer has failed on {machine}.")
        error.__cause__ = remote_error(failure, machine)
        if failure.fields[-1] and not worker.is_ready:
            self._start_failure = error
            self._scheduler.unfit(worker)
            self._remotes[worker].stop()
        else:
            # The standard executors log this too, since no future may be left to raise it.
            log = functools.partial(logging.getLogger("concurrent.futures").critical, exc_info=error.__cause__)
            self._deliver(log, str(error))
            self._break(str(error), error.__cause__)

    def _end(self, worker: Worker[Call], ended: Ended) -> None:
        error = ended.error or GrapevineError("The worker was lost.")
        if ended.cause is Cause.CANCELLED:
            self._break("The job of a worker was cancelled, as by grapevine cancel.", error)
        elif ended.cause is Cause.REFUSED:
            self._give_up(self._scheduler.refused(worker), (worker.avoided and self._start_failure) or error)
        elif ended.cause is Cause.UNFIT or (ended.cause is Cause.KILLED and not worker.is_ready):
            self._start_failure = error
            self._scheduler.unfit(worker)
        else:
            calls = list(worker.tasks)
            # Results may have been lost with the worker, so any of these calls may have run.
            for call in calls:
                call.future._begin()
            self._scheduler.ended(worker)
            if calls:
                self._interrupted(calls[0], ended.cause, error)

    def _interrupted(self, call: Call, cause: Cause, error: BaseException) -> None:
        call.losses += 1
        if cause is Cause.KILLED or call.losses >= _LOSSES_MAX:
            if cause is not Cause.KILLED:
                error = GrapevineError(f"The call has lost its worker {call.losses} times. {error}")
            self._scheduler.withdraw(call)
            self._fail(call, error)

    def _give_up(self, calls: list[Call], error: BaseException) -> None:
        if calls and isinstance(error, BrokenExecutor) and not self._scheduler.has_ready_worker:
            self._break(str(error), error.__cause__)
            return
        for call in calls:
            if call.missing_module:
                del self._calls[call.number]
                self._deliver(call.future._complete, *call.missing_module)
            else:
                self._fail(call, error)


def _describe_exit(code: int, machine: str) -> str:
    if code >= 0:
        return f"Python ended with exit code {code} on {machine}."
    name = next((it.name for it in signal.Signals if it == -code), f"signal {-code}")
    advice = " If it ran out of memory, ask for more: memory=" if name == "SIGKILL" else ""
    return f"Python was ended by {name} on {machine}.{advice}"


#: The pools that the interpreter waits for when it exits.
open_pools: set[Pool] = set()

#: The first loss of files of each pool, until `shutdown` has raised it.
lost_files: dict[Pool, str] = {}
