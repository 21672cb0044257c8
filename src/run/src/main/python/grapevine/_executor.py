"""The public face of a pool: its options, `submit`, `map`, and its end."""

from __future__ import annotations

import collections
import concurrent.futures
import contextlib
import functools
import itertools
import math
import os
import re
import sys
import threading
import time
import weakref
from collections.abc import Callable, Generator, Hashable, Iterable, Iterator, Mapping, Sequence, Sized
from concurrent.futures import BrokenExecutor, Future
from typing import TYPE_CHECKING, Any, TypeVar, cast

from ._buffers import store
from ._call import Call, CallFuture
from ._code import Function
from ._environment import IN_CALL_VARIABLE, Environment
from ._peer import GrapevineError, Peer
from ._pickling import by_name
from ._pool import Pool, lost_files, open_pools
from ._progress import Progress
from ._project import Project
from ._protocol import Setup
from ._run import Launcher

if TYPE_CHECKING:
    from typing_extensions import ParamSpec

    _P = ParamSpec("_P")

_T = TypeVar("_T")

_WORKERS_MAX = 256


class Executor(concurrent.futures.Executor):
    """Runs calls in living workers on the machines that lend to this one.

    Workers start as calls need them, and keep their imports from call to call. One ends after 30 idle
    seconds, or between two calls when other jobs wait for its slot. A call whose machine is lost starts again on
    another one, so it must be safe to repeat. Results are unpickled here, so the machines can run code in this process.

    Workers import modules from a copy of the project as it is now, until `restart`. The functions and globals of a
    script or a notebook travel with each call. Only what a module or the initializer has made stays in a worker. The
    files that calls write come back when their worker ends.

    Args:
        max_workers: Most workers, and so most calls at once. By default as many as there is room for, up to 256.
        initializer: Each worker calls it before its first call. If it fails, the executor is broken: its futures and
            `submit` raise `BrokenExecutor`.
        initargs: The arguments of the initializer.
        max_tasks_per_child: After this many calls a worker starts a new Python, which frees all that calls have leaked.
        on: The name of the only machine to use, or several names.
        cpus: Processors for each worker.
        gpu: GPUs for each worker.
        memory: Most memory for each worker, such as "500M" or "16G". By default the share of its processors.
        files: Paths that go along besides the project, as with `grapevine run --with`: a secret, a cache, or a path
            from elsewhere, which appears under its last name. Calls cannot write to them.
        env: Environment variables of the workers.
        python: The command that starts Python there, such as "uv run python". By default uv builds this process's
            version of Python and its libraries on each machine; a machine without uv uses its own.
        image: Runs the workers in containers of this image.
        local: For debugging: `submit` makes the call itself, in this thread. No peer is needed.

    Raises:
        GrapevineError: The peer is not running, the key lacks the right `run`, `on` names an unknown machine, or
            this is itself a call in a worker.
        FileNotFoundError: `files` names a path that does not exist.
        ValueError: A number or `memory` is not valid.
    """

    __module__ = "grapevine"

    def __init__(
        self,
        max_workers: int | None = None,
        *,
        initializer: Callable[..., object] | None = None,
        initargs: Iterable[Any] = (),
        max_tasks_per_child: int | None = None,
        on: str | Iterable[str] = (),
        cpus: int = 1,
        gpu: int = 0,
        memory: str | None = None,
        files: Iterable[str | os.PathLike[str]] = (),
        env: Mapping[str, str] | None = None,
        python: str | Sequence[str] | None = None,
        image: str | None = None,
        local: bool = False,
    ) -> None:
        if max_workers is not None and max_workers < 1:
            raise ValueError("max_workers must be greater than 0")
        if max_tasks_per_child is not None and not isinstance(max_tasks_per_child, int):
            raise TypeError("max_tasks_per_child must be an integer")
        if max_tasks_per_child is not None and max_tasks_per_child < 1:
            raise ValueError("max_tasks_per_child must be >= 1")
        if cpus < 1 or gpu < 0:
            raise ValueError("cpus must be at least 1, and gpu at least 0")
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        needs = {"cpus": cpus, "gpus": int(gpu), "memoryMb": memory and _megabytes(memory), "image": image}
        # Libraries such as dask read this attribute of the standard executors.
        self._max_workers = max_workers or _WORKERS_MAX
        self._initializer = initializer and functools.partial(by_name(initializer), *initargs)
        self._is_shut_down = False
        self._pool: Pool | None = None
        if local:
            return
        if IN_CALL_VARIABLE in os.environ:
            raise GrapevineError(
                "An Executor inside a call is not supported, since a worker has no peer. Submit all calls from your own"
                " program, or use a ThreadPoolExecutor or a ProcessPoolExecutor in the call."
            )
        self._calls_max = max_tasks_per_child
        seed = {name: it for name, it in os.environ.items() if name == "PYTHONHASHSEED"}
        self._payload = {name: it for name, it in {"env": {**seed, **(env or {})}, **needs}.items() if it}
        self._on = [on] if isinstance(on, str) else list(on)
        self._peer = Peer()
        if "run" not in self._peer.json("GET", "session", patience=0)["rights"]:
            raise GrapevineError("Your key lacks the right run. A peer that asks for no key runs no commands.")
        self._project = Project(self._peer, files, functools.partial(Environment, python, image, env))
        self._open_pool()

    def _setup(self) -> Setup:
        initializer = Function(self._initializer, self._project.layout())
        imported = frozenset(name for name in list(sys.modules) if "." not in name)
        return Setup(initializer.code, initializer.pickle_arguments((), {}), imported, self._calls_max)

    def _open_pool(self) -> Pool:
        setup = self._setup()
        self._pool = Pool(Launcher(self._peer, self._project, self._payload, self._on), self._max_workers, setup)
        # Calls of an executor that is garbage collected still finish, and then its workers end.
        weakref.finalize(self, _shut_down_own, self._pool).atexit = False
        return self._pool

    def submit(self, fn: Callable[_P, _T], /, *args: _P.args, **kwargs: _P.kwargs) -> Future[_T]:
        """Queues `fn(*args, **kwargs)`. The function and the arguments are pickled now, so later changes do not count.

        The future raises what the call or the pickling raised, or `GrapevineError` if no machine can run the call or
        if it crashed Python. If its `cancel` returns True, the call never runs.

        Raises:
            RuntimeError: The executor is shut down.
            BrokenExecutor: The initializer has failed.
        """
        return self._submitter(fn)(args, kwargs)

    def map(
        self,
        fn: Callable[..., _T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int = 1,
        buffersize: int | None = None,
        progress: bool = False,
    ) -> Iterator[_T]:
        """Returns the results of `fn` for the items, in their order. Closing the iterator cancels the queued calls.

        Args:
            timeout: Seconds from now, after which the iterator raises `TimeoutError` rather than wait for a result.
            chunksize: Items for each call. Short calls are pipelined anyway, so this only pays for very many tiny ones.
            buffersize: Most calls whose results were not yet read. By default all items are submitted at once.
            progress: Shows on stderr how many calls are done; as a bar if tqdm is installed.

        Raises:
            ValueError: `chunksize` or `buffersize` is below 1.
        """
        if chunksize < 1:
            raise ValueError("chunksize must be >= 1.")
        if buffersize is not None and not isinstance(buffersize, int):
            raise TypeError("buffersize must be an integer or None")
        if buffersize is not None and buffersize < 1:
            raise ValueError("buffersize must be None or > 0")
        deadline = None if timeout is None else time.monotonic() + timeout
        sizes = [len(it) for it in iterables if isinstance(it, Sized)]
        display = Progress(min(sizes) if sizes and len(sizes) == len(iterables) else None) if progress else None
        submit = self._submitter(fn if chunksize == 1 else functools.partial(_call_each, fn))
        futures = _submit_each(submit, zip(*iterables), chunksize, display)
        # Other iterables, and local calls, run code between two items that may change an array.
        is_fixed = self._pool and all(type(it) in (list, tuple, range, itertools.repeat) for it in iterables)
        with store.at_one_moment() if is_fixed else contextlib.nullcontext():
            submitted = collections.deque(itertools.islice(futures, buffersize))
        results = _results(submitted, futures, deadline, display)
        return cast("Iterator[_T]", results if chunksize == 1 else _flatten(results))

    def restart(self) -> None:
        """Replaces the workers by new ones, which get the project and the libraries as they are now.

        It first waits for the open calls, and for the files that the workers have written.

        Raises:
            RuntimeError: The executor is shut down.
        """
        if pool := self._usable_pool():
            pool.dismiss_workers()
            self._project.take()
            pool.setup = self._setup()
            # Another thread may have submitted a call meanwhile, whose worker has the old files.
            pool.dismiss_workers()

    def abort(self, future: Future[Any]) -> None:
        """Cancels a call of this executor, even if it is running. It does not wait.

        A running call is interrupted as by Ctrl+C, so its `finally` blocks run and its worker stays warm. If it has not
        ended after 3 seconds, its Python is killed and started again. The future raises `CancelledError`, unless the
        call ends first.
        """
        if self._pool and self._pool.pid == os.getpid() and isinstance(future, CallFuture):
            self._pool.interrupt(future)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Takes no more calls, and ends the workers when the calls are done.

        Args:
            wait: Returns only then, except in a done-callback. Ctrl+C during the wait ends the calls.
            cancel_futures: Cancels the calls that have not started.

        Raises:
            GrapevineError: A worker has finished calls, and has ended without its files coming back.
        """
        self._is_shut_down = True
        if self._pool and self._pool.pid == os.getpid():
            if cancel_futures:
                # As in the standard executors, a call that found an idle worker has started by now.
                self._pool.await_plan()
            self._pool.shutdown(cancel_futures=cancel_futures)
            if wait:
                _join(self._pool)

    def terminate_workers(self) -> None:
        """Shuts down, and also ends the calls that run. Their futures raise `CancelledError`."""
        self._is_shut_down = True
        if self._pool and self._pool.pid == os.getpid():
            self._pool.terminate()
            self._pool.join()

    #: The other name that `ProcessPoolExecutor` has for it since Python 3.14.
    kill_workers = terminate_workers

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        """After an exception the results have no reader, so the machines are freed at once."""
        if kind is None:
            self.shutdown()
        else:
            self.terminate_workers()

    def _submitter(self, fn: Callable[..., _T]) -> Callable[[tuple[Any, ...], dict[str, Any]], Future[_T]]:
        """Returns a function that submits calls of `fn`, which it pickles only once."""
        kind = _kind(fn)
        function: Function | None = None
        if self._usable_pool():
            self._restart_if(self._project.newer_module)
            self._project.warn_of_changes()

        def submit(args: tuple[Any, ...], kwargs: dict[str, Any]) -> Future[_T]:
            nonlocal function
            pool = self._usable_pool()
            if pool is None:
                return self._call_here(fn, args, kwargs)
            try:
                function = function or Function(fn, self._project.layout())
                call = Call(kind, function.code, function.pickle_arguments(args, kwargs), pool.withdraw)
            except Exception as unpicklable:
                failed: Future[_T] = Future()
                failed.set_exception(unpicklable)
                return failed
            pool.submit(call)
            return call.future

        return submit

    def _restart_if(self, find_reason: Callable[[], str | None]) -> None:
        """Does nothing while a call is open, since calls that were submitted together should run the same code."""
        if self._pool and not self._pool.has_open_calls and (reason := find_reason()):
            print(f"grapevine: {reason}, so new workers get the project as it is now", file=sys.stderr)
            self.restart()

    def _usable_pool(self) -> Pool | None:
        if self._is_shut_down:
            raise RuntimeError("cannot schedule new futures after shutdown")
        if self._pool and _exiting_pid == os.getpid():
            raise RuntimeError("cannot schedule new futures after interpreter shutdown")
        if self._pool and self._pool.pid != os.getpid():
            # A forked process has none of the pool's threads, so it gets workers of its own.
            return self._open_pool()
        return self._pool

    def _call_here(self, fn: Callable[..., _T], args: tuple[Any, ...], kwargs: dict[str, Any]) -> Future[_T]:
        if self._initializer:
            try:
                self._initializer()
            except Exception as error:
                raise BrokenExecutor("The initializer has failed.") from error
            self._initializer = None
        future: Future[_T] = Future()
        try:
            future.set_result(fn(*args, **kwargs))
        except Exception as error:
            future.set_exception(error)
        return future


def _submit_each(
    submit: Callable[[tuple[Any, ...], dict[str, Any]], Future[Any]],
    items: Iterator[tuple[Any, ...]],
    chunksize: int,
    display: Progress | None,
) -> Iterator[Future[Any]]:
    while chunk := list(itertools.islice(items, chunksize)):
        future = submit(chunk[0] if chunksize == 1 else (chunk,), {})
        if display:
            display.track(future, len(chunk))
        yield future


def _results(
    submitted: collections.deque[Future[Any]],
    further: Iterator[Future[Any]],
    deadline: float | None,
    display: Progress | None,
) -> Generator[Any, None, None]:
    """Yields the results in order, and keeps no reference to them."""
    try:
        while submitted:
            submitted[0].exception(None if deadline is None else deadline - time.monotonic())
            submitted.extend(itertools.islice(further, 1))
            yield submitted.popleft().result()
        if display:
            display.complete()
    finally:
        for future in reversed(submitted):
            if isinstance(future, CallFuture):
                future._cancel()
        if display:
            display.close()


def _flatten(chunks: Generator[list[_T], None, None]) -> Iterator[_T]:
    with contextlib.closing(chunks):
        for chunk in chunks:
            chunk.reverse()
            while chunk:
                yield chunk.pop()


def _call_each(fn: Callable[..., _T], chunk: list[tuple[Any, ...]]) -> list[_T]:
    return [fn(*arguments) for arguments in chunk]


def _kind(function: object) -> Hashable:
    while isinstance(function, functools.partial):
        function = function.args[0] if function.func is _call_each else function.func
    return getattr(function, "__code__", None) or str(getattr(function, "__qualname__", type(function)))


def _megabytes(text: str) -> int:
    size = re.fullmatch(r"(\d+(?:\.\d+)?) ?([MGT])(?:I?B)?", str(text).upper())
    if not size:
        raise ValueError('memory needs a size with its unit: "500M" or "16G"')
    return math.ceil(float(size[1]) * (1 << 10 * "MGT".index(size[2])))


def _shut_down_own(pool: Pool) -> None:
    if pool.pid == os.getpid():
        pool.shutdown()


def _join(pool: Pool) -> None:
    try:
        pool.join()
    except KeyboardInterrupt:
        pool.terminate()
        pool.join()
        raise
    # In a callback the pool is still open, and an error would only be logged.
    if pool not in open_pools and (loss := lost_files.pop(pool, None)):
        raise GrapevineError(loss)


def _finish_at_exit() -> None:
    """A program waits for its calls, as with other executors. One that has failed or is interrupted ends them."""
    global _exiting_pid
    _exiting_pid = os.getpid()
    pools = [pool for pool in open_pools.copy() if pool.pid == os.getpid()]
    try:
        if not hasattr(sys, "last_value"):
            for pool in pools:
                pool.shutdown()
            for pool in pools:
                pool.join()
    finally:
        for pool in pools:
            pool.terminate()
            pool.join()
        if any(pool.pid == os.getpid() for pool in lost_files):
            _fail_at_exit()


def _fail_at_exit() -> None:
    """Python ignores what an exit handler raises, and `os._exit` would skip its flushes. A handler of C runs last."""
    import ctypes

    print("grapevine: the exit code is 1, since files of a pool did not come back", file=sys.stderr)
    libc = ctypes.CDLL(None)
    libc["__cxa_atexit"](libc["_exit"], ctypes.c_void_p(1), None)


_exiting_pid: int | None = None

# The standard executors use this hook too. In `atexit`, Python 3.12 starts no thread, and so no further worker.
with contextlib.suppress(RuntimeError):
    threading._register_atexit(_finish_at_exit)  # type: ignore[attr-defined]
