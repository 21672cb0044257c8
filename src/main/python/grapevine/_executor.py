"""The executor: a queue of calls, and a thread for each run that is under way."""

from __future__ import annotations

import atexit
import collections
import concurrent.futures
import io
import marshal
import math
import os
import pickle
import re
import shlex
import sys
import threading
import types
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import CancelledError, Future

import cloudpickle

from ._files import OWN, Project, upload
from ._peer import GrapevineError, Peer, PeerError
from ._run import NoMachineError, Run

#: A run costs a fraction of a second. So short calls share one, and are spread only if each gets enough work.
_RUN_SECONDS_MIN = 0.3
_RUN_SECONDS_MAX = 3
_RUN_CALLS_MAX = 2000
_RUN_BYTES_MAX = 32 << 20

#: More runs are submitted only as these find a machine. So their number follows the room that there is.
_WAITING_MAX = 4


class Executor(concurrent.futures.Executor):
    """Runs calls on the machines that lend to this one.

    The modules in the current folder and beside the script go along. A call whose machine is lost starts again on
    another one. Results are unpickled here, so these machines can run code in this process.

    Args:
        max_workers: Most calls at once. By default as many as the machines have room for, up to 256.
        cpus: Processors for each call.
        gpu: GPUs for each call.
        memory: Most memory for each call, such as "500M" or "16G". By default the share of its processors.
        files: Further files and folders that go along. One outside the current folder appears under its name.
        env: Variables of the calls.
        python: The command that starts Python there, such as "uv run python". By default the program with this
            version in its name, such as python3.13.
        image: Runs the calls in a container of this image.
        local: For debugging: `submit` makes the call itself, in this thread. No peer is needed.

    Raises:
        GrapevineError: The peer is not running, or the key lacks the right `run`.
    """

    __module__ = "grapevine"

    def __init__(
        self,
        max_workers: int | None = None,
        *,
        cpus: int = 1,
        gpu: int = 0,
        memory: str | None = None,
        files: Iterable[str | os.PathLike] = (),
        env: Mapping[str, str] | None = None,
        python: str | Sequence[str] | None = None,
        image: str | None = None,
        local: bool = False,
    ) -> None:
        if cpus < 1 or (max_workers is not None and max_workers < 1):
            raise ValueError("cpus and max_workers must be at least 1.")
        python = python or ("python3" if image else "python{}.{}".format(*sys.version_info))
        payload = {
            "command": [
                *(shlex.split(python) if isinstance(python, str) else python),
                OWN + "/lib/grapevine/_worker.py",
            ],
            "out": [OWN + "/outcomes"],
            "cpus": cpus,
            "gpus": int(gpu),
            "memoryMb": memory and _megabytes(memory),
            "env": env and dict(env),
            "image": image,
        }
        self._payload = {name: value for name, value in payload.items() if value}
        self._is_local = local
        self._lock = threading.Condition()
        self._queue: collections.deque[_Call] = collections.deque()
        self._threads = 0
        self._running: set[Run] = set()
        self._seconds: dict[object, float] = {}
        self._is_shut_down = self._is_terminated = self._has_explained = False
        self._max_workers = max_workers or 256
        if not local:
            self._peer = Peer()
            if "run" not in self._peer.json("GET", "session", patience=0)["rights"]:
                raise GrapevineError("Your key lacks the right run. A peer that asks for no key runs no commands.")
            self._project = Project(self._peer, files)
            self._payload["files"] = upload(self._peer, self._project.files)

    def submit(self, fn, /, *args, **kwargs) -> Future:
        """Queues `fn(*args, **kwargs)`. The arguments are pickled later, so do not change them."""
        call = _Call(fn, args, kwargs)
        with self._lock:
            if self._is_shut_down:
                raise RuntimeError("cannot schedule new futures after shutdown")
            if not self._is_local:
                self._queue.append(call)
                self._grow()
                return call.future
        try:
            call.finish(fn(*args, **kwargs), None)
        except Exception as error:
            call.finish(None, error)
        return call.future

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Takes no more calls. Ctrl+C during the wait ends those that run."""
        with self._lock:
            self._is_shut_down = True
            cancelled = list(self._queue) if cancel_futures else []
        for call in cancelled:
            call.future.cancel()
        if wait:
            try:
                self._join()
            except KeyboardInterrupt:
                self.terminate_workers()
                raise

    def terminate_workers(self) -> None:
        """Shuts down, and ends the calls that run, too. Their futures raise `CancelledError`."""
        self._is_terminated = True
        self.shutdown(wait=False, cancel_futures=True)
        self._join()

    def __exit__(self, kind, error, trace) -> None:
        """After an exception the results have no reader, so the machines are freed at once."""
        if kind is None:
            self.shutdown()
        else:
            self.terminate_workers()

    def _join(self) -> None:
        with self._lock:
            self._lock.wait_for(lambda: self._threads == 0)

    def _grow(self) -> None:
        """Starts a thread if one more run can help. The caller has the lock."""
        if self._queue and self._threads < min(self._max_workers, len(self._running) + _WAITING_MAX):
            try:
                threading.Thread(target=self._work, name="grapevine", daemon=True).start()
            except RuntimeError:
                # Python 3.12 starts none while it exits.
                if self._threads == 0:
                    raise
            else:
                self._threads += 1
                _busy.add(self)

    def _work(self) -> None:
        while calls := self._take():
            try:
                self._run(calls)
            except BaseException as error:
                with self._lock:
                    while isinstance(error, (NoMachineError, PeerError)) and self._queue:
                        calls.append(self._queue.popleft())
                for call in calls:
                    call.finish(None, error)
            with self._lock:
                self._queue.extendleft(call for call in reversed(calls) if not call.is_finished)

    def _take(self) -> list[_Call]:
        """The calls of the next run. Without any, the thread counts as ended."""
        with self._lock:
            share = len(self._queue) / self._threads
            calls, seconds = [], 0.0
            while self._queue and len(calls) < _RUN_CALLS_MAX:
                seconds += self._seconds.get(self._queue[0].kind, math.inf)
                if calls and seconds > (_RUN_SECONDS_MAX if len(calls) < share else _RUN_SECONDS_MIN):
                    break
                calls.append(self._queue.popleft())
            if calls:
                self._grow()
            else:
                self._threads -= 1
                if self._threads == 0:
                    _busy.discard(self)
                    self._lock.notify_all()
            return calls

    def _run(self, calls: list[_Call]) -> None:
        """Finishes at least one of the calls."""
        if self._is_terminated:
            raise CancelledError()
        calls, pickled = _pickle(calls)
        if not calls:
            return
        run = self._submit(pickle.dumps((sys.version_info[:2], self._project.roots, pickled), protocol=4))
        try:
            if not self._await(run, calls):
                return
        finally:
            with self._lock:
                self._running.discard(run)
            run.cancel()
        outcomes, crash = run.collect()
        for call, outcome in zip(calls, outcomes):
            self._seconds[call.kind] = (self._seconds.get(call.kind, outcome.seconds) + outcome.seconds) / 2
            try:
                call.finish(*outcome.unpack(run.machine))
            except Exception as unreadable:
                call.finish(None, unreadable)
        if crash and len(outcomes) < len(calls):
            calls[len(outcomes)].finish(None, crash)

    def _submit(self, calls: bytes) -> Run:
        own = upload(self._peer, {OWN + "/calls": calls})
        try:
            return Run(self._peer, {**self._payload, "own": own})
        except PeerError as refused:
            if refused.status != 422:
                raise
        # The peer may drop files that no job has named for an hour.
        self._payload["files"] = upload(self._peer, self._project.files)
        return Run(self._peer, {**self._payload, "own": own})

    def _await(self, run: Run, calls: list[_Call]) -> bool:
        """False if a call was cancelled while the run waited for a machine."""
        while run.is_open:
            if self._is_terminated:
                raise CancelledError()
            if not run.has_begun and any(call.future.cancelled() for call in calls):
                return False
            reason = run.poll()
            if run.has_begun:
                self._has_explained = True
                with self._lock:
                    if run.is_open:
                        self._running.add(run)
                    self._grow()
                for call in calls:
                    call.begin()
            elif reason and not self._has_explained:
                self._has_explained = True
                print(f"grapevine: the calls wait. {reason}", file=sys.stderr)
        return True


class _Call:
    """A call and its future. Only the thread that has taken it from the queue changes it."""

    def __init__(self, function, args, kwargs) -> None:
        self.function = function
        self.arguments = (args, kwargs)
        self.future: Future = Future()
        self.is_finished = False
        self._has_begun = False
        inner = getattr(function, "func", function)
        #: Calls of one kind are expected to take equally long.
        self.kind = getattr(inner, "__code__", None) or getattr(inner, "__qualname__", type(inner))

    def begin(self) -> None:
        if not self._has_begun:
            self._has_begun = True
            self.is_finished = not self.future.set_running_or_notify_cancel()

    def finish(self, value, error: BaseException | None) -> None:
        if isinstance(error, CancelledError):
            self.future.cancel()
        self.begin()
        if not self.is_finished:
            self.is_finished = True
            if error is None:
                self.future.set_result(value)
            else:
                self.future.set_exception(error)


class _Pickler(cloudpickle.CloudPickler):
    """Keeps the file names in code, which cloudpickle drops and tracebacks need."""

    def reducer_override(self, value):
        if isinstance(value, types.CodeType):
            return marshal.loads, (marshal.dumps(value),)
        return super().reducer_override(value)

    @classmethod
    def dumps(cls, value) -> bytes:
        stream = io.BytesIO()
        cls(stream).dump(value)
        return stream.getvalue()


def _pickle(calls: list[_Call]):
    """The first calls that fit a run, and their bytes. It finishes those that are cancelled or cannot travel."""
    functions: dict[int, bytes] = {}
    fitting, pickled, size = [], [], 0
    for call in calls:
        if size > _RUN_BYTES_MAX:
            break
        try:
            if call.future.cancelled():
                raise CancelledError()
            if id(call.function) not in functions:
                functions[id(call.function)] = _Pickler.dumps(call.function)
            pickled.append((functions[id(call.function)], _Pickler.dumps(call.arguments)))
        except Exception as error:
            call.finish(None, error)
        else:
            fitting.append(call)
            size += len(pickled[-1][1]) + (len(pickled[-1][0]) if len(functions) > 1 else 0)
    return fitting, pickled


def _megabytes(text: str) -> int:
    size = re.fullmatch(r"(\d+(?:\.\d+)?) ?([MGT])(?:I?B)?", str(text).upper())
    if not size:
        raise ValueError('memory needs a size with its unit: "500M" or "16G"')
    return math.ceil(float(size[1]) * 1024 ** "MGT".index(size[2]))


_busy: set[Executor] = set()


@atexit.register
def _finish_at_exit() -> None:
    """A program waits for its calls, as with other executors. One that has failed ends them."""
    for executor in list(_busy):
        if hasattr(sys, "last_value"):
            executor.terminate_workers()
        else:
            executor.shutdown()
